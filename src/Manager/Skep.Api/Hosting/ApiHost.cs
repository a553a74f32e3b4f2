using System.Net;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Skep.Api.Access;
using Skep.Api.Endpoints;
using Skep.Api.Engine;
using Skep.Api.Middleware;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Api.Hosting;

/// <summary>Serves the Docker Engine API on unix sockets and TCP. The local engine answers what skepd does not claim. A host is started only once.</summary>
public sealed class ApiHost : IAsyncDisposable
{
    /// <summary>The longest request line with headers, as in Go's servers. It may have registry credentials and build arguments.</summary>
    private const int MaxHeadBytes = 1 << 20;

    /// <summary>How much of an answer is buffered for a slow client. With the usual 64 KB, a list of 5,000 nodes (8 MB) would wait for the client 120 times.</summary>
    private const int MaxResponseBufferBytes = 1 << 20;

    private readonly ApiHostOptions _options;
    private readonly WebApplication _app;
    private readonly EngineClient _engine;
    private readonly EngineForwarder _forwarder;
    private readonly ILogger<ApiHost> _log;
    private bool _started;

    public ApiHost(ApiHostOptions options, ILoggerFactory logs)
    {
        if (options.Listen.Count == 0) throw new ArgumentException("There is no address to listen on.", nameof(options));
        _options = options;
        _log = logs.CreateLogger<ApiHost>();
        _engine = new EngineClient(options.Engine, options.Time);

        var builder = WebServer.CreateBuilder(logs, options.DrainTime, Configure, options.Listen);
        builder.Services.AddHttpForwarder();
        _app = builder.Build();
        _forwarder = new EngineForwarder(options.Engine, _app.Services.GetRequiredService<IHttpForwarder>(), logs);

        new SystemEndpoints(_engine, options.Swarm, ProductVersion).Map(options.Routes);
        var dispatcher = new ApiDispatcher(options.Routes, new Askers(options.Tls, options.Swarm), options.Swarm, _engine, _forwarder, ProductVersion)
        {
            Execs = options.Containers is null ? null : new(options.Containers, engine => new(engine, _app.Services.GetRequiredService<IHttpForwarder>(), logs)),
        };
        _app.Use(next => new CallMetrics(next, options.Time, logs.CreateLogger<CallMetrics>()).InvokeAsync);
        _app.Use(next => new ErrorAnswers(next, logs.CreateLogger<ErrorAnswers>()).InvokeAsync);
        _app.Run(dispatcher.InvokeAsync);
    }

    /// <summary>Skep's version, without build metadata.</summary>
    public static string ProductVersion { get; } =
        typeof(ApiHost).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "unknown";

    /// <summary>The TCP addresses on which the API is served, with the ports that the kernel chose. They are known after <see cref="StartAsync"/>.</summary>
    public IReadOnlyList<IPEndPoint> TcpEndPoints =>
        [.. (_app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()?.Addresses ?? [])
            .Select(a => new Uri(a)).Where(u => IPAddress.TryParse(u.Host.Trim('[', ']'), out _))
            .Select(u => new IPEndPoint(IPAddress.Parse(u.Host.Trim('[', ']')), u.Port))];

    /// <summary>Starts to serve all addresses.</summary>
    /// <exception cref="ListenException">An address cannot be served. Then none is.</exception>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        _started = true;
        try
        {
            await _app.StartAsync(cancellationToken);
        }
        catch (IOException e)
        {
            throw new ListenException(e.Message.ReplaceLineEndings(" "), e);
        }
        foreach (var address in _options.Listen) _log.ApiListens(address.ToString());
    }

    /// <summary>
    /// Accepts no more calls, and waits up to <see cref="ApiHostOptions.DrainTime"/> for the open ones. Then closes the rest (streams, hijacked connections) and
    /// removes the socket files. This takes at most two seconds more.
    /// </summary>
    public async Task StopAsync()
    {
        if (!_started) return;
        _started = false;
        using var drain = new CancellationTokenSource(_options.DrainTime, _options.Time);
        try
        {
            await _app.StopAsync(drain.Token);
        }
        catch (OperationCanceledException)
        {
            // The time is over, and the open calls have been aborted.
        }
        foreach (var unix in _options.Listen.OfType<ListenAddress.Unix>()) UnixSocketFile.Remove(unix.Path);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _app.DisposeAsync();
        _forwarder.Dispose();
        _engine.Dispose();
    }

    private void Configure(KestrelServerOptions kestrel)
    {
        // Images may have gigabytes, and a client may not read its logs for hours.
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.MaxResponseBufferSize = MaxResponseBufferBytes;
        kestrel.Limits.MaxRequestBufferSize = 2 * MaxHeadBytes;
        kestrel.Limits.MaxRequestLineSize = MaxHeadBytes;
        kestrel.Limits.MaxRequestHeadersTotalSize = MaxHeadBytes;
        kestrel.Limits.MaxRequestHeaderCount = 500;

        foreach (var address in _options.Listen)
        {
            switch (address)
            {
                case ListenAddress.Unix unix:
                    kestrel.ListenUnixSocket(unix.Path, o =>
                    {
                        o.Use(next => connection =>
                        {
                            connection.Features.Set(unix);
                            return next(connection);
                        });
                        Plain(o);
                    });
                    break;
                case ListenAddress.Tcp tcp:
                    kestrel.Listen(tcp.Address, tcp.Port, o =>
                    {
                        _options.Tls?.Configure(o);
                        Plain(o);
                    });
                    break;
            }
        }

        static void Plain(ListenOptions o)
        {
            o.Protocols = HttpProtocols.Http1;
            o.Use(HijackableConnection.Middleware);
        }
    }
}
