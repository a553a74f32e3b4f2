using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Skep.Routes;
using Skep.Web;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Edge.Requests;

/// <summary>Counts the failures of tasks by route and cause, and logs each kind every few seconds.</summary>
internal sealed class UpstreamMetrics(Action<string> log, TimeProvider time)
{
    public const string ConnectionClosed = "connection_closed";

    private const int MaxSeries = 1_000;
    private const string Others = "(others)";

    private static readonly TimeSpan s_logInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<(string Service, string Route, string Cause), Counter> _counters = new();

    /// <summary>Whether no byte of the request can have reached the task.</summary>
    public static bool IsConnectFailure(Exception? failure) => failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };

    /// <returns>Null if the client is to blame.</returns>
    public static string? CauseOf(ForwarderError error, Exception? failure) => error switch
    {
        ForwarderError.RequestTimedOut or ForwarderError.ResponseBodyCanceled => "response_timeout",
        ForwarderError.ResponseHeaders => "invalid_response",
        ForwarderError.ResponseBodyDestination => "response_incomplete",
        ForwarderError.Request or ForwarderError.RequestBodyDestination => failure switch
        {
            // One HTTP/2 connection can need a connection to a task for each of its streams.
            { InnerException: SocketException { SocketErrorCode: SocketError.TooManyOpenSockets } } => "too_many_open_files",
            _ when IsConnectFailure(failure) => CauseOf(failure!.InnerException as SocketException),
            HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } => "tls_error",
            HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse or HttpRequestError.HttpProtocolError } => "invalid_response",
            HttpRequestException { HttpRequestError: HttpRequestError.ConfigurationLimitExceeded } => "invalid_response",
            _ => ConnectionClosed,
        },
        _ => null,
    };

    public static string CauseOf(SocketException? failure) => failure?.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => ProbeFailure.Refused,
        SocketError.TimedOut => ProbeFailure.Timeout,
        _ => "host_unreachable",
    };

    /// <param name="task">Null if there is none.</param>
    public void Add(Route route, IPAddress? task, string cause)
    {
        var key = (route.Service, route.Rule.Text, cause);
        var counter = _counters.GetOrAdd(_counters.ContainsKey(key) || _counters.Count < MaxSeries ? key : (Others, Others, cause), _ => new());
        long count;
        lock (counter)
        {
            count = ++counter.Count;
            if (counter.LoggedAt is { } last && time.GetElapsedTime(last) < s_logInterval)
                return;
            counter.LoggedAt = time.GetTimestamp();
        }
        var where = task is null ? "" : $" at {task}:{route.Port}";
        log($"upstream error: {cause}, service {route.Service}{where}, route {route.Rule.Text.ReplaceLineEndings(" ")} ({count} so far)");
    }

    public void Export(MetricsText text) => text.Add(
        "skep_edge_upstream_errors_total", "counter", "Failed attempts to get a response from a task.",
        _counters.OrderBy(series => series.Key.ToString(), StringComparer.Ordinal).Select(series => (
            ((string, string)[])[("service", series.Key.Service), ("route", series.Key.Route), ("cause", series.Key.Cause)],
            (double?)series.Value.Count)));

    private sealed class Counter
    {
        public long Count { get; set; }

        public long? LoggedAt { get; set; }
    }
}
