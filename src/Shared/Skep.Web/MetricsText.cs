using System.Globalization;
using System.Text;

namespace Skep.Web;

/// <summary>Writes Prometheus' text format.</summary>
public sealed class MetricsText
{
    public const string Type = "text/plain; version=0.0.4; charset=utf-8";

    private readonly StringBuilder _text = new();

    /// <summary>Writes all series of one metric.</summary>
    /// <param name="series">A series without value is left out.</param>
    public void Add(string name, string kind, string description, IEnumerable<((string Name, string Value)[] Labels, double? Value)> series) => Add(name, kind, description, series.Select(one => ("", one.Labels, one.Value)));

    /// <summary>The same for a metric whose series have names of their own, such as the _bucket of a histogram.</summary>
    public void Add(string name, string kind, string description, IEnumerable<(string Suffix, (string Name, string Value)[] Labels, double? Value)> series)
    {
        _text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {description}\n# TYPE {name} {kind}\n");
        foreach (var (suffix, labels, value) in series.Where(one => one.Value is not null))
            _text.Append(CultureInfo.InvariantCulture, $"{name}{suffix}{{{string.Join(',', labels.Select(label => $"{label.Name}=\"{Escape(label.Value)}\""))}}} {value}\n");
    }

    public override string ToString() => _text.ToString();

    private static string Escape(string value) => value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal);
}
