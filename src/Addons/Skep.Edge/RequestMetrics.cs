using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Skep.Edge.Probes;
using Skep.Edge.Requests;
using Skep.Web;

namespace Skep.Edge;

/// <summary>Counts requests by their service: what was answered, and how fast. It costs a request far less than a microsecond.</summary>
/// <param name="log">Gets a line for each request, if the settings say so.</param>
public sealed class RequestMetrics(AccessLog? log)
{
    public const int Port = 9329;

    /// <summary>So many services are counted one by one, so that the figures do not grow with the cluster.</summary>
    private const int MostServices = 200;

    private const string Others = "(others)";

    private static readonly double[] Bounds = [0.005, 0.025, 0.1, 0.5, 2.5, 10];

    private readonly ConcurrentDictionary<string, Counts> _services = new();
    private volatile bool _isLogged;

    /// <summary>Whether requests are logged whatever the settings say.</summary>
    public bool AlwaysLogs { get; init; }

    internal UpstreamMetrics? Errors { get; set; }

    internal RequestOutcomes Outcomes { get; } = new();

    /// <summary>Serves the figures to Prometheus, and the probes of routes to the controller.</summary>
    public Task ServeAsync(int port, EdgeServer edge, CancellationToken cancellation) => MetricsServer.ServeAsync(port, async path =>
    {
        var text = path.Split('/') switch
        {
            ["", "metrics"] => Export(),
            ["", "probe", var token, var service, var number] when int.TryParse(number, CultureInfo.InvariantCulture, out var taskPort) =>
                await edge.Checks.ProbeAsync(token, service, taskPort, cancellation),
            ["", "port", var token, var node, var number] when ushort.TryParse(number, CultureInfo.InvariantCulture, out var published) =>
                await edge.Checks.ProbePortAsync(token, node, published, cancellation),
            ["", "report", var token, var peer, var node] => await edge.Checks.ReportAsync(token, peer, node, cancellation),
            ["", "answers", var token] => edge.Checks.TakeAnswers(token),
            ["", "ping", var size] => size == "large" ? EdgeChecks.LargeResponse : "",
            _ => null,
        };
        return text is null ? null : (MetricsText.Type, Encoding.UTF8.GetBytes(text));
    }, cancellation);

    internal void Configure(ProxySettings settings) => _isLogged = settings.HasAccessLog;

    internal void AddUnrouted(HttpContext http, long began)
    {
        Outcomes.AddUnrouted(http, began);
        Log(http, began, "-");
    }

    /// <param name="began">The timestamp of its begin.</param>
    internal void Add(HttpContext http, string service, long began, bool isGuarded = false)
    {
        var time = Stopwatch.GetElapsedTime(began);
        if (!_services.TryGetValue(service, out var counts))
            counts = _services.GetOrAdd(_services.Count < MostServices ? service : Others, _ => new Counts());
        counts.Add(http.Response.StatusCode, time);
        Outcomes.Add(http, service, began, isGuarded);
        Log(http, began, service);
    }

    internal string Export()
    {
        var (text, all) = (new MetricsText(), _services.OrderBy(service => service.Key, StringComparer.Ordinal).ToList());
        text.Add("skep_edge_requests_total", "counter", "Requests that this proxy has served.", all.SelectMany(service => service.Value.Codes.Select((count, code) => (Labels: ((string, string)[])[("service", service.Key), ("code", $"{code}xx")], Count: (double?)count)))
            .Where(series => series.Count > 0));
        text.Add("skep_edge_request_seconds", "histogram", "Request duration, to the end of the response.", all.SelectMany(service => service.Value.Buckets(service.Key)));
        Errors?.Export(text);
        return text.ToString();
    }

    private void Log(HttpContext http, long began, string service)
    {
        if (_isLogged || AlwaysLogs)
            log?.Write(http, service, Stopwatch.GetElapsedTime(began));
    }

    private sealed class Counts
    {
        /// <summary>By the first digit of the status.</summary>
        public readonly long[] Codes = new long[6];

        private readonly long[] _times = new long[Bounds.Length + 1];
        private long _ticks;

        public void Add(int status, TimeSpan time)
        {
            Interlocked.Increment(ref Codes[Math.Clamp(status / 100, 0, 5)]);
            // A connection that is passed on takes as long as both sides like.
            if (status == StatusCodes.Status101SwitchingProtocols)
                return;
            var place = 0;
            while (place < Bounds.Length && time.TotalSeconds > Bounds[place])
                place++;
            Interlocked.Increment(ref _times[place]);
            Interlocked.Add(ref _ticks, time.Ticks);
        }

        public IEnumerable<(string Suffix, (string, string)[] Labels, double? Value)> Buckets(string service)
        {
            var sum = 0L;
            for (var i = 0; i < _times.Length; i++)
            {
                sum += Interlocked.Read(ref _times[i]);
                yield return ("_bucket", [("service", service), ("le", i < Bounds.Length ? Bounds[i].ToString(CultureInfo.InvariantCulture) : "+Inf")], sum);
            }
            yield return ("_sum", [("service", service)], TimeSpan.FromTicks(Interlocked.Read(ref _ticks)).TotalSeconds);
            yield return ("_count", [("service", service)], sum);
        }
    }
}
