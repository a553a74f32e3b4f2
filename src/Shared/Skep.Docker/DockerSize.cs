using System.Globalization;

namespace Skep.Docker;

/// <summary>Sizes as people write them for docker, such as 16m, 1.5GB or 268435456.</summary>
public static class DockerSize
{
    public static bool TryParse(string text, out long bytes)
    {
        ArgumentNullException.ThrowIfNull(text);
        var number = text.TrimEnd('b', 'B', 'i', 'I');
        var shift = char.ToLowerInvariant(number.LastOrDefault()) switch { 'k' => 10, 'm' => 20, 'g' => 30, 't' => 40, _ => 0 };
        var isNumber = double.TryParse(shift > 0 ? number[..^1] : number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var amount);
        bytes = (long)(amount * (1L << shift));
        return isNumber;
    }
}
