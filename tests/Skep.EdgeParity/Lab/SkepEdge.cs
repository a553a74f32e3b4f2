using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Skep.Edge;
using Skep.Edge.Certificates;
using Skep.Routes;
using Skep.Web;

namespace Skep.EdgeParity.Lab;

/// <summary>A real edge in this process, with stand-ins for its controller and for the engine's DNS.</summary>
public sealed class SkepEdge(Backend backend, IReadOnlyList<Service> services) : Proxy(backend)
{
    private readonly CancellationTokenSource _stop = new();
    private readonly int _controllerPort = TestPort.Take();
    private WebApplication? _controller;
    private EdgeServer? _server;
    private Task _running = Task.CompletedTask;

    public byte[] Key { get; init; } = SealedCertificate.NewKey();

    public ConcurrentQueue<string> Log { get; } = [];

    public RequestMetrics Metrics { get; init; } = new(log: null);

    /// <summary>What the controller sends. A change needs a new version.</summary>
    public EdgeNews News { get; set; } = new("1", [.. services.Select(service => new RoutedService(service.Name, service.LabelsFor(backend.Port)))], []);

    /// <summary>The controller's other answers, by path.</summary>
    public ConcurrentDictionary<string, string> Answers { get; } = [];

    public string? StateFolder { get; init; }

    public IPAddress[] Gateways { get; init; } = [];

    public bool HasController { get; init; } = true;

    public async Task StartAsync()
    {
        _controller = WebServer.CreateBuilder(TimeSpan.Zero, kestrel => kestrel.Listen(IPAddress.Loopback, _controllerPort)).Build();
        _controller.Run(AnswerAsync);
        if (HasController)
            await _controller.StartAsync();
        _server = new EdgeServer(HttpPort, HttpsPort, Key, new($"http://127.0.0.1:{_controllerPort}"), Log.Enqueue,
            name => Task.FromResult(services.First(service => service.Name == name).Tasks), Metrics)
        {
            StateFolder = StateFolder,
            Gateways = Gateways,
        };
        _running = _server.RunAsync(_stop.Token);
        await AwaitRoutesAsync();
    }

    /// <summary>Does what SIGTERM does.</summary>
    public async Task ShutDownAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Interlocked.Exchange(ref _server, null) is { } server)
            await server.DisposeAsync();
    }

    protected override async Task StopAsync()
    {
        await ShutDownAsync();
        if (_controller is not null)
            await _controller.DisposeAsync();
        _stop.Dispose();
    }

    private async Task AnswerAsync(HttpContext http)
    {
        if (http.Request.Path == "/news")
        {
            while (http.Request.Query["after"] == News.Version)
                await Task.Delay(20, http.RequestAborted);
            await http.Response.WriteAsJsonAsync(News);
        }
        else if (Answers.TryGetValue(http.Request.Path.Value!, out var answer))
        {
            await http.Response.WriteAsync(answer);
        }
        else
        {
            http.Response.StatusCode = 404;
        }
    }
}
