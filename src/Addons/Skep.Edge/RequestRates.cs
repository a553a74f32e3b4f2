using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Skep.View;

namespace Skep.Edge;

/// <summary>Adds up the requests of all edges for the services that are scaled by them, and writes them to the log, where the leader reads them. Without such a service no edge is asked.</summary>
public static partial class RequestRates
{
    private const int AtOnce = 64;

    public static async Task RunAsync(DockerApi api, TextWriter log, CancellationToken cancellation)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false }) { Timeout = TimeSpan.FromSeconds(3), MaxResponseContentBufferSize = 1 << 20 };
        using var timer = new PeriodicTimer(RequestNotes.Interval);
        var before = new Dictionary<IPAddress, Counts>();
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            try
            {
                var services = await api.Services.ListAsync(cancellation, Filter.Label("skep.scale.requests"));
                var now = new List<Counts>();
                foreach (var edges in (services.Count == 0 ? [] : await Dns.GetHostAddressesAsync($"tasks.{EdgeStack.Name}_edge", AddressFamily.InterNetwork, cancellation)).Chunk(AtOnce))
                    now.AddRange((await Task.WhenAll(edges.Select(edge => ReadAsync(http, edge, cancellation)))).OfType<Counts>());
                var known = now.FindAll(counts => before.ContainsKey(counts.Edge));
                var names = services.Select(service => service.Spec.Name).Where(name => known.Count > 0 && known.TrueForAll(counts => counts.Tells(name)));
                foreach (var line in RequestNotes.Write(names.Select(name => (name, known.Sum(counts => counts.RateOf(name, before[counts.Edge]))))))
                    log.WriteLine(line);
                before = now.DistinctBy(counts => counts.Edge).ToDictionary(counts => counts.Edge);
            }
            catch (Exception e) when (e is CommandException or SocketException)
            {
                // The leader misses the lines, says so, and keeps the replicas.
            }
        }
    }

    private static async Task<Counts?> ReadAsync(HttpClient http, IPAddress edge, CancellationToken cancellation)
    {
        try
        {
            var series = Series().Matches(await http.GetStringAsync(new Uri($"http://{edge}:{RequestMetrics.Port}/metrics"), cancellation));
            return new(edge, Stopwatch.GetTimestamp(), series.AggregateBy(one => one.Groups[1].Value, 0.0, (sum, one) => sum + double.Parse(one.Groups[2].Value, CultureInfo.InvariantCulture)).ToDictionary());
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    [GeneratedRegex("""^skep_edge_requests_total\{service="([^"]+)"[^}]*\} ([0-9]+)$""", RegexOptions.Multiline)]
    private static partial Regex Series();

    private sealed record Counts(IPAddress Edge, long At, Dictionary<string, double> Requests)
    {
        /// <summary>An edge counts only so many services by their names. The others must not seem idle.</summary>
        public bool Tells(string service) => Requests.ContainsKey(service) || !Requests.ContainsKey("(others)");

        public double RateOf(string service, Counts before) => Math.Max(0, Requests.GetValueOrDefault(service) - before.Requests.GetValueOrDefault(service)) / Stopwatch.GetElapsedTime(before.At, At).TotalSeconds;
    }
}
