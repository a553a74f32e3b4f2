using System.Globalization;

namespace Skep.EdgeParity.Lab;

/// <summary>An HTTP/1 request or response as it was on the wire. Each character is one byte.</summary>
public sealed record Message(string StartLine, IReadOnlyList<(string Name, string Value)> Headers)
{
    public string Body { get; init; } = "";

    public IReadOnlyList<(string Name, string Value)> Trailers { get; init; } = [];

    public string Method => StartLine.Split(' ')[0];

    public string Target => StartLine.Split(' ')[1];

    public int Status => int.Parse(Target, CultureInfo.InvariantCulture);

    /// <returns>All values, joined; null if there is none.</returns>
    public string? this[string name] =>
        Headers.Where(header => header.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).ToList() is [_, ..] found
            ? string.Join(", ", found.Select(header => header.Value))
            : null;

    /// <summary>The bytes of a text in UTF-8.</summary>
    public static string Utf8(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    public static (string Name, string Value) ParseHeader(string line) =>
        line.Split(':', 2) is [var name, var value] ? (name, value.Trim(' ', '\t')) : (line, "");
}
