using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Skep.Client;

namespace Skep.Operations.Monitoring;

/// <summary>Metrics in Prometheus' text format as points: the metric's name, its labels as tags, and the field "value". So InfluxDB has them as Prometheus' remote write gives them.</summary>
public static partial class MetricsPoints
{
    private const int MaxBytes = 64 << 20;

    /// <summary>Swarm's DNS has one name for all tasks of a service, such as tasks.skep-monitor_agent. Each of them has metrics of its own.</summary>
    public static async Task<IReadOnlyList<Uri>> EachOfAsync(Uri address, CancellationToken cancellation)
    {
        if (!address.Host.StartsWith("tasks.", StringComparison.Ordinal))
            return [address];
        try
        {
            return [.. (await Dns.GetHostAddressesAsync(address.Host, cancellation)).Select(task => new UriBuilder(address) { Host = $"{task}" }.Uri)];
        }
        catch (SocketException e)
        {
            throw new CommandException(
                $"cannot resolve {address.Host} ({e.Message}). Service names resolve only in containers on the "
                + "service's network");
        }
    }

    public static async Task<IReadOnlyList<string>> ReadAsync(HttpClient client, Uri address, DateTimeOffset time, CancellationToken cancellation)
    {
        try
        {
            return [.. Make(await client.GetStringAsync(address, cancellation), address.Authority, time)];
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new CommandException($"cannot scrape {address} ({e.Message})");
        }
    }

    public static HttpClient NewClient() => new() { Timeout = TimeSpan.FromSeconds(10), MaxResponseContentBufferSize = MaxBytes };

    /// <param name="instance">The value of the tag "instance".</param>
    internal static IEnumerable<string> Make(string metrics, string instance, DateTimeOffset time) =>
        from line in metrics.Split('\n')
        let sample = Sample().Match(line)
        // InfluxDB cannot make quantiles of buckets, and they are most of the series.
        where sample.Success && !sample.Groups["name"].Value.EndsWith("_bucket", StringComparison.Ordinal)
        let value = double.TryParse(sample.Groups["value"].Value, CultureInfo.InvariantCulture, out var number) ? number : double.NaN
        where double.IsFinite(value)
        let labels = Label().Matches(sample.Groups["labels"].Value).Select(label => (label.Groups["name"].Value, Unescaped(label.Groups["value"].Value)))
        select LineProtocol.Line(sample.Groups["name"].Value, labels.Prepend(("instance", instance)), [("value", value)], time);

    private static string Unescaped(string value) =>
        value.Contains('\\', StringComparison.Ordinal) ? Escape().Replace(value, escape => escape.ValueSpan[1] == 'n' ? "\n" : escape.Value[1..]) : value;

    [GeneratedRegex("""^(?<name>[a-zA-Z_:][\w:]*)(\{(?<labels>([^"}]|"([^"\\]|\\.)*")*)\})? (?<value>\S+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Sample();

    [GeneratedRegex(@"(?<name>\w+)=""(?<value>([^""\\]|\\.)*)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Label();

    [GeneratedRegex(@"\\.")]
    private static partial Regex Escape();
}
