using System.Globalization;
using Skep.Docker;

namespace Skep.Client;

/// <summary>Durations as the options of skep take them: 90s, 5m, 1h30m, 7d, or a bare number.</summary>
public static class Durations
{
    /// <param name="bareUnit">The unit of a number that has none.</param>
    public static bool TryParse(string text, out TimeSpan duration, string bareUnit = "s")
    {
        var isBare = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number);
        var withUnit = isBare ? number.ToString("0.#########", CultureInfo.InvariantCulture) + bareUnit : text;
        var isValid = GoDuration.TryParse(withUnit, out var nanoseconds, hasDays: true);
        duration = TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
        return isValid;
    }

    /// <summary>The error message for a value that <see cref="TryParse"/> rejects.</summary>
    public static string Invalid(string option, string text) =>
        $"invalid duration '{text}' for {option}: use a value such as 90s, 5m or 1h30m";

    /// <summary>Formats seconds the way an option takes them.</summary>
    public static string Format(double seconds) => seconds > 0 && seconds % 60 == 0
        ? string.Create(CultureInfo.InvariantCulture, $"{seconds / 60}m")
        : string.Create(CultureInfo.InvariantCulture, $"{seconds}s");
}
