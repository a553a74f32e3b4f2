using System.Globalization;

namespace Skep.Operations.Monitoring;

/// <summary>Writes points in InfluxDB's line protocol.</summary>
internal static class LineProtocol
{
    /// <param name="tags">Empty ones are left out, because InfluxDB has no empty tags.</param>
    /// <param name="fields">A long is written as an integer, a double as a float.</param>
    public static string Line(string measurement, IEnumerable<(string Name, string Value)> tags, IEnumerable<(string Name, object Value)> fields, DateTimeOffset time) => string.Concat(
        measurement,
        string.Concat(tags.Where(tag => tag.Value.Length > 0).Select(tag => $",{tag.Name}={Escaped(tag.Value)}")),
        " ",
        string.Join(',', fields.Select(field => string.Create(CultureInfo.InvariantCulture, $"{field.Name}={field.Value}{(field.Value is long ? "i" : "")}"))),
        " ",
        time.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
        // InfluxDB and Telegraf read nanoseconds, unless they are told otherwise.
        "000000000");

    /// <summary>The protocol has no way to write backslashes and line ends in tags.</summary>
    private static string Escaped(string value) => string.Concat(value.Select(letter => letter switch
    {
        ',' or '=' or ' ' => $"\\{letter}",
        '\\' => "/",
        < ' ' => "\\ ",
        _ => letter.ToString(),
    }));
}
