namespace Skep.Hosts;

/// <summary>Compares versions of programs. Distributions add signs of their own behind them, as in 26.1.5+dfsg1.</summary>
public static class Versions
{
    /// <summary>Returns the numbers of a version; null if it has none.</summary>
    public static Version? Parse(string text)
    {
        var numbers = string.Concat(text.TakeWhile(letter => char.IsAsciiDigit(letter) || letter == '.'));
        return Version.TryParse(numbers.Contains('.', StringComparison.Ordinal) ? numbers : numbers + ".0", out var version) ? version : null;
    }

    public static bool IsOlder(string version, string than) => Parse(version) is { } one && Parse(than) is { } other && one < other;

    /// <summary>Whether a version is the wanted one, of which the user may name the beginning: 20.1 is not the beginning of 20.10.</summary>
    public static bool Fits(string version, string wanted)
    {
        ArgumentNullException.ThrowIfNull(version);
        ArgumentNullException.ThrowIfNull(wanted);
        return version.StartsWith(wanted, StringComparison.Ordinal) && (version.Length == wanted.Length || !char.IsAsciiDigit(version[wanted.Length]));
    }
}
