using System.Buffers;
using System.Globalization;

namespace Skep.Docker;

/// <summary>Durations as Go and the docker command write them, such as 1h30m or 1.5h.</summary>
public static class GoDuration
{
    private const string Day = "d";

    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789.");

    private static readonly Dictionary<string, long>.AlternateLookup<ReadOnlySpan<char>> Units = new Dictionary<string, long>
    {
        ["ns"] = 1,
        ["us"] = 1_000,
        ["µs"] = 1_000,
        ["μs"] = 1_000, // the Greek letter, which looks the same
        ["ms"] = 1_000_000,
        ["s"] = 1_000_000_000,
        ["m"] = 60_000_000_000,
        ["h"] = 3_600_000_000_000,
        [Day] = 86_400_000_000_000,
    }.GetAlternateLookup<ReadOnlySpan<char>>();

    /// <param name="nanoseconds">As the API has all durations.</param>
    /// <param name="hasDays">Whether it may have days too, such as 1d12h. Go does not know them.</param>
    /// <returns>False if the text has another form, or means more than 292 years.</returns>
    public static bool TryParse(ReadOnlySpan<char> text, out long nanoseconds, bool hasDays = false)
    {
        var sum = 0m;
        nanoseconds = 0;
        for (var rest = text; !rest.IsEmpty;)
        {
            var digits = Math.Max(0, rest.IndexOfAnyExcept(Digits));
            var letters = rest[digits..].IndexOfAnyInRange('0', '9') is var next and >= 0 ? next : rest.Length - digits;
            var name = rest.Slice(digits, letters);
            if (!decimal.TryParse(rest[..digits], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
                || !Units.TryGetValue(name, out var unit) || (name is Day && !hasDays) || number > long.MaxValue / unit || (sum += number * unit) > long.MaxValue)
                return false;
            rest = rest[(digits + letters)..];
        }
        nanoseconds = (long)sum;
        return !text.IsEmpty;
    }
}
