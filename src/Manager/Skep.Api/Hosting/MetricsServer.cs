using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Skep.Api.Hosting;

/// <summary>Serves GET /metrics on its own address: in OpenMetrics to those who accept it, and in Prometheus' text format to all others.</summary>
public sealed class MetricsServer : IAsyncDisposable
{
    private const string Text = "text/plain; version=0.0.4; charset=utf-8";

    private const string OpenMetrics = "application/openmetrics-text";

    /// <summary>The meter is shared by all servers of the process, like all meters.</summary>
    private static readonly Lazy<ProcessMetrics> s_process = new(() => new ProcessMetrics());

    private readonly MetricsExporter _exporter = new();
    private readonly WebApplication _app;
    private readonly IPEndPoint _endPoint;
    private readonly ILogger<MetricsServer> _log;

    public MetricsServer(IPEndPoint endPoint, ILoggerFactory logs)
    {
        _endPoint = endPoint;
        _log = logs.CreateLogger<MetricsServer>();
        _ = s_process.Value;
        _app = WebServer.CreateBuilder(logs, TimeSpan.FromSeconds(1), k => k.Listen(endPoint, o => o.Protocols = HttpProtocols.Http1)).Build();
        _app.Run(AnswerAsync);
    }

    /// <exception cref="ListenException">The address cannot be served.</exception>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        await _app.StartAsync(cancellationToken);
        _log.MetricsListen($"http://{_endPoint}/metrics");
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _exporter.Dispose();
    }

    private async Task AnswerAsync(HttpContext http)
    {
        if (http.Request.Path != "/metrics" || !HttpMethods.IsGet(http.Request.Method))
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }
        var openMetrics = http.Request.GetTypedHeaders().Accept.Any(accepted => accepted.MediaType.Equals(OpenMetrics, StringComparison.OrdinalIgnoreCase) && accepted.Quality != 0);
        http.Response.ContentType = openMetrics ? OpenMetrics + "; version=1.0.0; charset=utf-8" : Text;
        await http.Response.WriteAsync(_exporter.Export(openMetrics), http.RequestAborted);
    }
}
