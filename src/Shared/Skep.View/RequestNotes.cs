using System.Globalization;
using Skep.Routes;

namespace Skep.View;

/// <summary>The lines in which the edges' control tells the requests of services that are scaled by them.</summary>
public static class RequestNotes
{
    public const string Service = EdgeNames.Control;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private const string Begin = "requests a second: ";

    /// <summary>Engines cut lines at 16 KB.</summary>
    private const int PerLine = 100;

    public static IEnumerable<string> Write(IEnumerable<(string Service, double Rate)> rates) =>
        rates.Select(rate => string.Create(CultureInfo.InvariantCulture, $"{rate.Service}={rate.Rate:0.##}")).Chunk(PerLine).Select(some => Begin + string.Join(' ', some));

    public static IEnumerable<(string Service, double Rate)> Read(string line)
    {
        foreach (var word in line.StartsWith(Begin, StringComparison.Ordinal) ? line[Begin.Length..].Split(' ') : [])
        {
            if (word.Split('=') is [var service, var number] && double.TryParse(number, CultureInfo.InvariantCulture, out var rate) && double.IsFinite(rate))
                yield return (service, rate);
        }
    }
}
