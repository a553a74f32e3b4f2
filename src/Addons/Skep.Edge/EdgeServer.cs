using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.ResponseCompression;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Skep.Edge.Certificates;
using Skep.Edge.Probes;
using Skep.Edge.Requests;
using Skep.Web;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Edge;

/// <summary>Takes requests on a node, and passes them on to the tasks of the services that they are for.</summary>
public sealed class EdgeServer : IAsyncDisposable
{
    public const string HealthPath = "/.well-known/skep-health";

    /// <summary>Of the request line, and of all headers. It is Traefik's limit.</summary>
    private const int MaxHeadBytes = 1 << 20;

    private const int MaxHeaders = 5_000;

    /// <summary>Lets answers of tasks go on where their bytes arrive, too. .NET has no other way to say so, and reads it with the first socket.</summary>
    private const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <summary>Together less than the 10 s after which the engine kills the container.</summary>
    private static readonly (TimeSpan Accepting, TimeSpan Closed) s_shutdown = (TimeSpan.FromSeconds(7.5), TimeSpan.FromSeconds(1.5));

    private static readonly TimeSpan s_refreshInterval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _closing = new();
    private readonly TaskConnections _connections = new(TimeProvider.System);
    private readonly Drain _drain = new();
    private readonly MemoryGuard _memory = new();
    private readonly KnownRoutes _known;
    private readonly TaskAddresses _tasks;
    private readonly TaskForwarder _forwarder;
    private readonly RouteSteps _steps;
    private readonly WebApplication _app;

    /// <param name="key">Opens certificates.</param>
    /// <param name="control">See <see cref="EdgeControl"/>.</param>
    /// <param name="resolve">See <see cref="TaskAddresses"/>; null for the engine's DNS.</param>
    /// <param name="metrics">Counts requests; null if nobody wants to know.</param>
    /// <param name="openFiles">The limit on the process's open files, from which that on connections follows.</param>
    public EdgeServer(
        int httpPort, int httpsPort, byte[] key, Uri control, Action<string> say,
        Func<string, Task<IPAddress[]>>? resolve = null, RequestMetrics? metrics = null, int openFiles = int.MaxValue)
    {
        _known = new KnownRoutes(key, control, say) { OnSettings = settings => metrics?.Configure(settings) };
        var outcomes = metrics?.Outcomes ?? new();
        var builder = WebServer.CreateBuilder(s_shutdown.Closed, kestrel =>
        {
            SetLimits(kestrel);
            Listen(kestrel, httpPort, httpsPort, new(_known, outcomes), new(openFiles, say, TimeProvider.System));
        });
        // Nothing here blocks, so requests go on where their bytes arrive.
        builder.WebHost.UseSockets(sockets => (sockets.UnsafePreferInlineScheduling, sockets.MaxReadBufferSize) = (true, 2 * MaxHeadBytes));
        builder.Services.AddHttpForwarder();
        builder.Services.AddResponseCompression(options => options.EnableForHttps = true);
        _app = builder.Build();
        _app.Services.GetRequiredService<DiagnosticListener>().Subscribe(new RejectedRequests(say), name => name == RejectedRequests.EventName);
        _tasks = new(resolve ?? TaskAddresses.ResolveAsync, TimeProvider.System)
        {
            Sites = new(_known.PlacesAsync, _known.IsShadowed, TimeProvider.System),
            OnGone = _connections.NoteGone,
            OnBack = _connections.NoteBack,
        };
        var errors = new UpstreamMetrics(say, TimeProvider.System);
        metrics?.Errors = errors;
        var answers = new RouteAnswers(TimeProvider.System);
        _forwarder = new TaskForwarder(
            _app.Services.GetRequiredService<IHttpForwarder>(), _tasks, _connections, errors, answers, _closing.Token);
        _steps = new(_app.Services.GetRequiredService<IResponseCompressionProvider>(), new(_tasks, _connections), () => _known.Proxies);
        Checks = new(key, _known, _tasks, _connections, outcomes, answers);
        _app.Run(new RequestRouter(_known, _steps, _forwarder, _drain, answers, metrics).AnswerAsync);
    }

    /// <summary>Where the last routes and certificates are kept; null for nowhere.</summary>
    public string? StateFolder { init => _known.StateFolder = value; }

    /// <summary>The addresses from which Docker relays clients.</summary>
    public IReadOnlyList<IPAddress> Gateways { init => _known.Gateways = value; }

    /// <summary>The ID of this edge's node, by which the controller finds its site.</summary>
    public string? Node { init => _known.Node = value; }

    internal EdgeChecks Checks { get; }

    /// <inheritdoc cref="MemoryGuard.MaxHeapBytes"/>
    internal long MaxHeapBytes { set => _memory.MaxHeapBytes = value; }

    /// <summary>Makes a process that does nothing else answer more requests with the same CPU. For its very beginning.</summary>
    public static void PrepareProcess() => Environment.SetEnvironmentVariable(InlineCompletions, "1");

    public async Task RunAsync(CancellationToken cancellation)
    {
        var following = _known.FollowAsync(cancellation);
        // Whoever comes before the routes are known would be sent away.
        await await Task.WhenAny(_known.First, following);
        await _app.StartAsync(cancellation);
        await await Task.WhenAny(following, RefreshTasksAsync(cancellation));
    }

    public async ValueTask DisposeAsync()
    {
        await _drain.RunAsync(s_shutdown.Accepting);
        await _closing.CancelAsync();
        await _app.StopAsync();
        await _app.DisposeAsync();
        _forwarder.Dispose();
        _steps.Dispose();
        _known.Dispose();
        _closing.Dispose();
    }

    private static void SetLimits(KestrelServerOptions kestrel)
    {
        // One character for each byte, so that headers pass unchanged.
        kestrel.RequestHeaderEncodingSelector = kestrel.ResponseHeaderEncodingSelector = _ => Encoding.Latin1;
        var limits = kestrel.Limits;
        limits.MaxRequestBufferSize = 2 * MaxHeadBytes;
        limits.MaxRequestLineSize = limits.MaxRequestHeadersTotalSize = limits.Http2.MaxRequestHeaderFieldSize = MaxHeadBytes;
        limits.MaxRequestHeaderCount = MaxHeaders;
        limits.Http2.MaxStreamsPerConnection = 250;
        limits.KeepAliveTimeout = TimeSpan.FromMinutes(3);
        limits.RequestHeadersTimeout = TimeSpan.FromMinutes(1);
        // What is too large or too slow is the application's own affair.
        limits.MaxRequestBodySize = null;
        limits.MinRequestBodyDataRate = limits.MinResponseDataRate = null;
    }

    private void Listen(
        KestrelServerOptions kestrel, int httpPort, int httpsPort, FailedHandshakes handshakes, ConnectionLimit limit)
    {
        var shares = new ConnectionShares(limit.Max)
        {
            IsExempt = peer => _known.Proxies.Trusts(peer),
            Refuse = limit.Refuse,
        };
        void Admit(ListenOptions listen, HttpProtocols protocols)
        {
            listen.Protocols = protocols;
            listen.Use(limit.Enforce);
            listen.Use(next => ProxyProtocol.Accept(next, () => _known.Proxies));
            listen.Use(shares.Limit);
            listen.Use(_memory.Watch);
            listen.Use(HalfClose.Watch);
        }
        kestrel.ListenAnyIP(httpPort, listen => Admit(listen, HttpProtocols.Http1));
        kestrel.ListenAnyIP(httpsPort, listen =>
        {
            Admit(listen, HttpProtocols.Http1AndHttp2);
            listen.Use(ProofCertificate.Notice);
            listen.Use(handshakes.Count);
            listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = new CertificateChoice(_known).ChooseAsync });
            listen.Use(handshakes.Complete);
        });
    }

    private async Task RefreshTasksAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(s_refreshInterval);
        while (await timer.WaitForNextTickAsync(cancellation))
            await _tasks.RefreshAsync(_connections.Connected());
    }
}
