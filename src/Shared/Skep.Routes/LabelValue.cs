using System.Text.RegularExpressions;
using Skep.Docker;

namespace Skep.Routes;

/// <summary>Reads what stands in labels. What has another form ends with a sentence.</summary>
internal static partial class LabelValue
{
    public static string[] List(string text) => text.Split([' ', ',', '\n', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);

    public static int Port(string text) => ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0 ? port : throw new FormatException($"'{text}' is no port: give the number that the application listens on in its container");

    public static long Number(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw new FormatException($"'{text}' is no number");

    public static bool Flag(string text) => text.ToUpperInvariant() switch
    {
        "TRUE" or "1" or "T" or "YES" or "ON" => true,
        "FALSE" or "0" or "F" or "NO" or "OFF" => false,
        _ => throw new FormatException($"'{text}' is neither true nor false"),
    };

    /// <param name="text">Such as 1m30s; a number alone means seconds.</param>
    public static TimeSpan Duration(string text) =>
        GoDuration.TryParse(text, out var nanoseconds) || GoDuration.TryParse($"{text}s", out nanoseconds) ? nanoseconds > 0 ? TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick) : throw new FormatException("a time must be longer than 0")
        : throw new FormatException($"'{text}' is no time such as 30s or 1m30s");

    public static long Size(string text) => DockerSize.TryParse(text, out var bytes) ? bytes : throw new FormatException($"'{text}' is no size such as 10m");

    /// <summary>Checks a header, which would fail each request otherwise.</summary>
    public static T Header<T>(string name, string value, Func<string, string, T> make) =>
        HeaderName().IsMatch(name) && !value.AsSpan().ContainsAnyExceptInRange(' ', '~') ? make(name, value) : throw new FormatException($"'{name}: {value}' is no header: names have letters and hyphens, and values no line breaks and no letters beyond ASCII");

    /// <summary>The words that a browser shows when it asks for a password.</summary>
    public static string Realm(string text) => Header("realm", text.Replace('"', '\''), (_, value) => value);

    [GeneratedRegex(@"^[A-Za-z0-9_-]+$", RegexOptions.CultureInvariant)]
    private static partial Regex HeaderName();
}
