using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Skep.Edge;
using Skep.Routes;
using Skep.Web;
using Xunit;

namespace Skep.UnitTests.Routes;

/// <summary>A real edge for one service, whose two tasks tell what they are asked.</summary>
/// <param name="labels">Those of the service. PORT stands for the port of its tasks.</param>
internal sealed class SampleEdge(string[] labels) : IAsyncDisposable
{
    private readonly (int Http, int Https, int Control, int Task) _ports = (TestPort.Take(), TestPort.Take(), TestPort.Take(), TestPort.Take());
    private readonly CancellationTokenSource _end = new();
    private readonly HttpClient _client = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false });
    private readonly List<WebApplication> _apps = [];
    private EdgeServer? _server;
    private Task _running = Task.CompletedTask;

    public int TaskPort => _ports.Task;

    /// <summary>Whether some of the labels are meant to be rejected.</summary>
    public bool HasFaults { get; init; }

    public IPAddress[] Tasks { get; set; } = [IPAddress.Parse("127.0.0.2"), IPAddress.Parse("127.0.0.3")];

    public async Task StartAsync(CancellationToken cancellation)
    {
        var service = new RoutedService("web", labels.Select(label => label.Replace("PORT", $"{_ports.Task}", StringComparison.Ordinal)).Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]));
        var faults = new RouteTable([service]).Faults;
        if (HasFaults)
            Assert.NotEmpty(faults);
        else
            Assert.Empty(faults);
        await ServeAsync(IPAddress.Loopback, _ports.Control, async http =>
        {
            if (http.Request.Query["after"] == "1")
                await Task.Delay(Timeout.Infinite, http.RequestAborted);
            await http.Response.WriteAsJsonAsync(new EdgeNews("1", [service], []), cancellation);
        });
        foreach (var task in Tasks)
            await ServeAsync(task, _ports.Task, http => TellAsync(http, task));
        _server = new EdgeServer(_ports.Http, _ports.Https, RandomNumberGenerator.GetBytes(32), new Uri($"http://127.0.0.1:{_ports.Control}"), _ => { }, _ => Task.FromResult(Tasks));
        _running = _server.RunAsync(_end.Token);
        await Eventually.SeeAsync("the edge", 20, async () =>
        {
            try
            {
                using var answer = await _client.GetAsync($"http://127.0.0.1:{_ports.Http}/", cancellation);
                return (int)answer.StatusCode;
            }
            catch (HttpRequestException)
            {
                return 0;
            }
        }, status => status == 404);
    }

    public Task<HttpResponseMessage> SendAsync(string path, Action<HttpRequestMessage>? change = null)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{_ports.Http}{path}") { Headers = { Host = "a.example" } };
        change?.Invoke(request);
        return _client.SendAsync(request);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _running.ContinueWith(_ => { }, TaskScheduler.Default);
        if (_server is not null)
            await _server.DisposeAsync();
        foreach (var app in _apps)
            await app.DisposeAsync();
        _client.Dispose();
        _end.Dispose();
    }

    private static async Task TellAsync(HttpContext http, IPAddress task)
    {
        if (http.Request.Path == "/login")
        {
            LogIn(http);
            return;
        }
        if (http.Request.Path == "/slow")
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted);
        http.Response.Headers["X-Powered-By"] = "Sample";
        await http.Response.WriteAsJsonAsync(new SeenRequest($"{task}", http.Features.Get<Microsoft.AspNetCore.Http.Features.IHttpRequestFeature>()!.RawTarget, http.Request.Headers.ToDictionary(header => header.Key, header => header.Value.ToString())), http.RequestAborted);
    }

    /// <summary>Knows everybody who has a cookie, and sends the others to a page.</summary>
    private static void LogIn(HttpContext http)
    {
        if (http.Request.Cookies["user"] is { } user)
            http.Response.Headers["Remote-User"] = user;
        else
            http.Response.Redirect($"https://login.example/?to={http.Request.Headers["X-Forwarded-Proto"]}://{http.Request.Headers["X-Forwarded-Host"]}{http.Request.Headers["X-Forwarded-Uri"]}");
    }

    private async Task ServeAsync(IPAddress address, int port, RequestDelegate answer)
    {
        var app = WebServer.CreateBuilder(TimeSpan.FromMilliseconds(100), kestrel => kestrel.Listen(address, port)).Build();
        app.Run(answer);
        _apps.Add(app);
        await app.StartAsync();
    }
}

/// <summary>What an application was asked.</summary>
internal sealed record SeenRequest(string Task, string Target, Dictionary<string, string> Headers)
{
    public string Header(string name) => Headers.GetValueOrDefault(name, "");
}
