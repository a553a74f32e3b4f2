using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Skep.Edge.Requests;
using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>The checks that an edge makes for the controller. Without the right token, each returns null.</summary>
internal sealed class EdgeChecks(
    byte[] key, KnownRoutes known, TaskAddresses tasks, TaskConnections connections, RequestOutcomes outcomes, RouteAnswers answers)
{
    /// <summary>Several packets, even with jumbo frames.</summary>
    public static readonly string LargeResponse = new('.', 10_000);

    private const int MaxProbedTasks = 10;
    private const int TcpInfo = 11;
    private const int TcpQuickAck = 12;

    /// <summary>The offsets of tcpi_rtt and tcpi_total_retrans in Linux's struct tcp_info.</summary>
    private const int RoundTrip = 68, TotalRetransmits = 100;

    /// <summary>More than it takes around the world, so packets wait in a queue.</summary>
    private const int LateMicroseconds = 400_000;

    /// <summary>Long enough for one lost packet.</summary>
    private static readonly TimeSpan s_peerTimeout = TimeSpan.FromSeconds(2);

    private static readonly HttpClient s_http = new(new SocketsHttpHandler { UseProxy = false, ConnectTimeout = s_peerTimeout })
    {
        Timeout = s_peerTimeout,
        MaxResponseContentBufferSize = LargeResponse.Length,
    };

    /// <summary>Connects to some tasks of a route.</summary>
    /// <returns>The cause of a failure; empty if all accept; null if there is no such route.</returns>
    public async Task<string?> ProbeAsync(string token, string service, int port, CancellationToken cancellation)
    {
        if (!ProbeToken.IsValid(key, token) || !known.Routes.Routes.Any(route => route.Service == service && route.Port == port))
            return null;
        var causes = await Task.WhenAll((await tasks.OfAsync(service)).Take(MaxProbedTasks).Select(async task =>
        {
            try
            {
                await (await connections.OpenAsync(new(task, port), cancellation)).DisposeAsync();
                return "";
            }
            catch (SocketException e)
            {
                return UpstreamMetrics.CauseOf(e);
            }
        }));
        return causes.Length == 0 ? ProbeFailure.NoTasks
            : Array.Find(causes, cause => cause.Length > 0) is not { } first ? ""
            : causes.Contains("") ? ProbeFailure.Partial + first : first;
    }

    /// <param name="peer">The overlay address of another edge.</param>
    /// <param name="node">The address of its node.</param>
    /// <returns>An <see cref="EdgeReport"/> as JSON.</returns>
    public async Task<string?> ReportAsync(string token, string peer, string node, CancellationToken cancellation)
    {
        if (!ProbeToken.IsValid(key, token))
            return null;
        var routes = known.Version;
        var probing = Task.WhenAll(Enumerable.Range(0, EdgeReport.Probes).Select(_ => HandshakeAsync(peer, RequestMetrics.Port, cancellation)));
        var (small, large) = (FetchAsync(peer, "small", cancellation), FetchAsync(peer, "large", cancellation));
        var ports = await Task.WhenAll(EdgeReport.Ports.Select(port => ConnectAsync(node, port, cancellation)));
        var answered = (await probing).Where(probe => probe.Result is SocketError.Success or SocketError.ConnectionRefused).ToList();
        var report = new EdgeReport(routes, outcomes.Take(), answered.Count > 0,
            [.. EdgeReport.Ports.Where((_, index) => ports[index] == SocketError.Success)])
        {
            LostProbes = answered.Count(probe => probe.WasLate),
            LosesLargePackets = await Task.WhenAll(small, large) is [true, false],
        };
        return JsonSerializer.Serialize(report, EdgeJson.Default.EdgeReport);
    }

    /// <returns>A list of <see cref="AnswerCounts"/> as JSON.</returns>
    public string? TakeAnswers(string token) =>
        ProbeToken.IsValid(key, token) ? JsonSerializer.Serialize(answers.Take(), EdgeJson.Default.ListAnswerCounts) : null;

    /// <summary>Connects to a published port of a node.</summary>
    /// <returns>The cause of a failure; empty if it is open.</returns>
    public async Task<string?> ProbePortAsync(string token, string node, ushort port, CancellationToken cancellation) =>
        !ProbeToken.IsValid(key, token) ? null : await ConnectAsync(node, port, cancellation) switch
        {
            SocketError.Success => "",
            SocketError.ConnectionRefused => ProbeFailure.Refused,
            _ => ProbeFailure.Timeout,
        };

    public static async Task<SocketError> ConnectAsync(string address, int port, CancellationToken cancellation) =>
        (await HandshakeAsync(address, port, cancellation)).Result;

    /// <summary>
    /// Resets the connection before the handshake's last ACK, so the server never accepts it. MySQL and fail2ban would block
    /// an address whose connections keep ending without a login.
    /// </summary>
    /// <remarks>The kernel measures the delay and counts the retransmissions, so a busy CPU does not look like packet loss.</remarks>
    private static async Task<(SocketError Result, bool WasLate)> HandshakeAsync(string address, int port, CancellationToken cancellation)
    {
        if (!IPAddress.TryParse(address, out var parsed))
            return (SocketError.AddressNotAvailable, false);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_peerTimeout);
        try
        {
            using var socket = new Socket(parsed.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { LingerState = new(true, 0) };
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption((int)ProtocolType.Tcp, TcpQuickAck, BitConverter.GetBytes(0));
            await socket.ConnectAsync(parsed, port, limit.Token);
            var info = new byte[TotalRetransmits + sizeof(uint)];
            if (OperatingSystem.IsLinux())
                socket.GetRawSocketOption((int)ProtocolType.Tcp, TcpInfo, info);
            return (SocketError.Success, BitConverter.ToUInt32(info, TotalRetransmits) > 0 || BitConverter.ToUInt32(info, RoundTrip) > LateMicroseconds);
        }
        catch (Exception e) when (e is SocketException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return ((e as SocketException)?.SocketErrorCode ?? SocketError.TimedOut, false);
        }
    }

    private static async Task<bool> FetchAsync(string peer, string size, CancellationToken cancellation)
    {
        if (!IPAddress.TryParse(peer, out var address))
            return false;
        try
        {
            await s_http.GetByteArrayAsync(new Uri($"http://{new IPEndPoint(address, RequestMetrics.Port)}/ping/{size}"), cancellation);
            return true;
        }
        catch (Exception e) when (e is HttpRequestException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return false;
        }
    }
}
