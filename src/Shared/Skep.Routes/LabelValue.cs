using System.Text.RegularExpressions;
using Skep.Docker;

namespace Skep.Routes;

/// <summary>Reads what stands in labels. What has another form ends with a sentence.</summary>
internal static partial class LabelValue
{
    public static string[] List(string text) => text.Split([' ', ',', '\n', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);

    public static int Port(string text) => ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0 ? port : throw new FormatException(
        $"invalid port '{text}': use the port that the application listens on in its container");

    public static long Number(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw new FormatException(
        $"invalid number '{text}'");

    public static bool Flag(string text) => text.ToUpperInvariant() switch
    {
        "TRUE" or "1" or "T" or "YES" or "ON" => true,
        "FALSE" or "0" or "F" or "NO" or "OFF" => false,
        _ => throw new FormatException($"'{text}' is neither true nor false"),
    };

    /// <param name="text">Such as 1m30s; a number alone means seconds.</param>
    public static TimeSpan Duration(string text) =>
        GoDuration.TryParse(text, out var nanoseconds) || GoDuration.TryParse($"{text}s", out nanoseconds) ? nanoseconds > 0 ? TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick) : throw new FormatException(
            "a duration must be greater than 0")
        : throw new FormatException($"invalid duration '{text}': use a value such as 30s or 1m30s");

    public static long Size(string text) => DockerSize.TryParse(text, out var bytes) ? bytes : throw new FormatException(
        $"invalid size '{text}': use a value such as 10m");

    /// <summary>Checks a header, which would fail each request otherwise.</summary>
    public static T Header<T>(string name, string value, Func<string, string, T> make) =>
        HeaderName().IsMatch(name) && !value.AsSpan().ContainsAnyExceptInRange(' ', '~') ? make(name, value) : throw new FormatException(
            $"invalid header '{name}: {value}': names may have letters and hyphens, and values only printable ASCII");

    /// <summary>The words that a browser shows when it asks for a password.</summary>
    public static string Realm(string text) => Header("realm", text.Replace('"', '\''), (_, value) => value);

    [GeneratedRegex(@"^[A-Za-z0-9_-]+$", RegexOptions.CultureInvariant)]
    private static partial Regex HeaderName();
}
