using System.Diagnostics;
using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.ResponseCompression;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Skep.Edge.Certificates;
using Skep.Edge.Requests;
using Skep.Routes;
using Skep.Web;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Edge;

/// <summary>Takes requests on a node, and passes them on to the tasks of the services that they are for.</summary>
public sealed class EdgeServer : IAsyncDisposable
{
    internal const int MostConnections = 16_000;

    private const string NoService = "No route matches this request.\n";
    private const string ClosedRoute = "This route is closed because its configuration is invalid.\n";

    /// <summary>Lets answers of tasks go on where their bytes arrive, too. .NET has no other way to say so, and reads it with the first socket.</summary>
    private const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    private readonly KnownRoutes _known;
    private readonly TaskForwarder _forwarder;
    private readonly RouteSteps _steps;
    private readonly RequestMetrics? _metrics;
    private readonly WebApplication _app;

    /// <param name="key">Opens certificates.</param>
    /// <param name="control">See <see cref="EdgeControl"/>.</param>
    /// <param name="resolve">See <see cref="TaskAddresses"/>; null for the engine's DNS.</param>
    /// <param name="metrics">Counts requests; null if nobody wants to know.</param>
    public EdgeServer(int httpPort, int httpsPort, byte[] key, Uri control, Action<string> say, Func<string, Task<IPAddress[]>>? resolve = null, RequestMetrics? metrics = null)
    {
        (_metrics, _known) = (metrics, new KnownRoutes(key, control, say));
        var shares = new ConnectionShares(MostConnections);
        // Open requests may end before the service kills the container.
        var builder = WebServer.CreateBuilder(TimeSpan.FromSeconds(8), kestrel =>
        {
            kestrel.Limits.MaxConcurrentConnections = MostConnections;
            // What is too large or too slow is the application's own affair.
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
            kestrel.ListenAnyIP(httpPort, listen =>
            {
                listen.Protocols = HttpProtocols.Http1;
                listen.Use(shares.Limit);
            });
            kestrel.ListenAnyIP(httpsPort, listen =>
            {
                listen.Protocols = HttpProtocols.Http1AndHttp2;
                listen.Use(shares.Limit);
                listen.Use(ProofCertificate.Notice);
                listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = ChooseCertificate });
            });
        });
        // Nothing here blocks, so requests go on where their bytes arrive.
        builder.WebHost.UseSockets(sockets => sockets.UnsafePreferInlineScheduling = true);
        builder.Services.AddHttpForwarder();
        builder.Services.AddResponseCompression(options => options.EnableForHttps = true);
        _app = builder.Build();
        var tasks = new TaskAddresses(resolve ?? TaskAddresses.ResolveAsync, TimeProvider.System);
        _forwarder = new TaskForwarder(_app.Services.GetRequiredService<IHttpForwarder>(), tasks);
        _steps = new RouteSteps(_app.Services.GetRequiredService<IResponseCompressionProvider>(), tasks);
        _app.Run(AnswerAsync);
    }

    /// <summary>Makes a process that does nothing else answer more requests with the same CPU. For its very beginning.</summary>
    public static void PrepareProcess() => Environment.SetEnvironmentVariable(InlineCompletions, "1");

    public async Task RunAsync(CancellationToken cancellation)
    {
        var following = _known.FollowAsync(cancellation);
        // Whoever comes before the routes are known would be sent away.
        await await Task.WhenAny(_known.First, following);
        await _app.StartAsync(cancellation);
        await following;
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
        _forwarder.Dispose();
        _steps.Dispose();
        _known.Dispose();
    }

    private ValueTask<SslServerAuthenticationOptions> ChooseCertificate(TlsHandshakeCallbackContext connection) => ProofCertificate.IsAskedFor(connection.Connection) ? ProveAsync(connection)
        : _known.CertificateOf(connection.ClientHelloInfo.ServerName) is { } certificate
            ? ValueTask.FromResult(new SslServerAuthenticationOptions { ServerCertificateContext = certificate, ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11] })
            : throw new AuthenticationFailure($"there is no certificate for '{connection.ClientHelloInfo.ServerName}' yet");

    private async ValueTask<SslServerAuthenticationOptions> ProveAsync(TlsHandshakeCallbackContext connection) =>
        await _known.ProofAsync(connection.ClientHelloInfo.ServerName, connection.CancellationToken) is { } proof ? ProofCertificate.Of(connection.ClientHelloInfo.ServerName, proof)
            : throw new AuthenticationFailure(
                $"no certificate was requested for '{connection.ClientHelloInfo.ServerName}'");

    private async Task AnswerAsync(HttpContext http)
    {
        var (request, response, began) = (http.Request, http.Response, Stopwatch.GetTimestamp());
        if (!request.IsHttps && request.Path.StartsWithSegments(EdgeControl.ProofPath.TrimEnd('/'), out var token))
        {
            await SayAsync(response, await _known.ProofAsync(token.Value!.Trim('/'), http.RequestAborted) is { } proof ? (StatusCodes.Status200OK, proof) : (StatusCodes.Status404NotFound, ""));
            return;
        }
        var routes = _known.Routes;
        var head = new RequestHead(request.Host.Host, request.Path.Value!, request.Method) { IsHttps = request.IsHttps, Details = routes.AsksDetails ? new RequestDetails(http) : null };
        if (routes.Find(head) is not { } route)
        {
            await SayAsync(response, (StatusCodes.Status404NotFound, NoService));
            return;
        }
        if (!route.IsHttp && !request.IsHttps)
        {
            response.StatusCode = StatusCodes.Status308PermanentRedirect;
            response.Headers.Location = UriHelper.BuildAbsolute("https", new HostString(request.Host.Host), default, request.Path, request.QueryString);
            return;
        }
        if (route.Steps.Count == 0)
            await ForwardAsync(http, route);
        else
            await _steps.RunAsync(http, head, route, ForwardAsync);
        _metrics?.Add(http, route.Service, began);
    }

    private async Task ForwardAsync(HttpContext http, Route route)
    {
        if (route.IsClosed)
            await SayAsync(http.Response, (StatusCodes.Status503ServiceUnavailable, ClosedRoute));
        else if (route.Port == 0)
            await SayAsync(http.Response, (StatusCodes.Status404NotFound, NoService));
        else if (!await _forwarder.SendAsync(http, route))
            await SayAsync(http.Response, (StatusCodes.Status503ServiceUnavailable, "The service is unavailable.\n"));
    }

    private static Task SayAsync(HttpResponse response, (int Status, string Text) answer)
    {
        response.StatusCode = answer.Status;
        response.ContentType = "text/plain; charset=utf-8";
        return response.WriteAsync(answer.Text);
    }
}

/// <summary>A TLS handshake ends, since nobody has asked for a name that is served here.</summary>
internal sealed class AuthenticationFailure(string message) : System.Security.Authentication.AuthenticationException(message);
