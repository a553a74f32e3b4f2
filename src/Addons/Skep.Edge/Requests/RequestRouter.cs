using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Skep.Edge.Probes;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Decides what happens to a request: the edge answers it, or a route takes it.</summary>
internal sealed class RequestRouter(
    KnownRoutes known, RouteSteps steps, TaskForwarder forwarder, Drain drain, RouteAnswers answers, RequestMetrics? metrics)
{
    public async Task AnswerAsync(HttpContext http)
    {
        var began = Stopwatch.GetTimestamp();
        UpgradeAfterBody.Offer(http);
        using var open = drain.Enter(http);
        using var active = MemoryGuard.Enter(http);
        ForwardedHeaders.Apply(http, known.Proxies);
        var target = RequestTarget.Parse(http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);
        if (IsHealthCheck(http.Request, target))
        {
            await (drain.HasBegun ? http.Response.SendAsync(StatusCodes.Status503ServiceUnavailable, "Shutting down.\n")
                : http.Response.SendAsync(StatusCodes.Status200OK, "OK\n"));
            return;
        }
        Route? route = null;
        if (target is not { } valid)
            await http.Response.SendAsync(StatusCodes.Status400BadRequest, "The request target is invalid.\n");
        else if (valid.Path.StartsWith(EdgeControl.ProofPath, StringComparison.Ordinal)
            && await known.ProofAsync(valid.Path[EdgeControl.ProofPath.Length..], http.RequestAborted) is { } proof)
            await http.Response.SendAsync(StatusCodes.Status200OK, proof);
        else
            await RouteAsync(http, valid, out route);
        if (route is not { Service.Length: > 0 })
        {
            metrics?.AddUnrouted(http, began);
            return;
        }
        metrics?.Add(http, route.Service, began, route.IsGuarded);
        if (IsAnswered(http))
            answers.Add(route, http.Response.StatusCode, began);
    }

    /// <summary>False if the client has left before the response, or if the forwarder has counted the request.</summary>
    private static bool IsAnswered(HttpContext http) =>
        (http.Response.HasStarted || !http.RequestAborted.IsCancellationRequested)
        && (http.Response.StatusCode != StatusCodes.Status503ServiceUnavailable || http.Features.Get<Unconnected>() is null);

    /// <summary>HAProxy's default check is OPTIONS without a Host header.</summary>
    private static bool IsHealthCheck(HttpRequest request, RequestTarget? target) => target?.Path == EdgeServer.HealthPath
        || (HttpMethods.IsOptions(request.Method) && (target is null || request.Headers.Host.Count == 0));

    /// <param name="route">Null if the request was not given to a route.</param>
    private Task RouteAsync(HttpContext http, RequestTarget target, out Route? route)
    {
        var (request, routes) = (http.Request, known.Routes);
        if (routes.AsksDetails)
            ForwardedHeaders.Ensure(http);
        // HttpRequest.Host would decode xn-- names.
        var host = new HostString(request.Headers.Host.ToString()).Host;
        var head = new RequestHead(host, target.Path, ForwardedRequest.IsExtendedConnect(http) ? HttpMethods.Get : request.Method)
        {
            IsHttps = request.IsHttps,
            Details = routes.AsksDetails ? new RequestDetails(http, target.Query, known.Proxies) : null,
        };
        route = routes.Find(head);
        if (!head.IsHttps && (route is { IsHttp: false } || (known.Settings.RedirectsHttp && routes.Find(head with { IsHttps = true }) is not null)))
        {
            route = null;
            http.Response.StatusCode = StatusCodes.Status308PermanentRedirect;
            http.Response.Headers.Location = $"https://{host}{target}";
            return Task.CompletedTask;
        }
        return route is null ? http.Response.SendAsync(StatusCodes.Status404NotFound, PlainResponse.NoRoute)
            : route.Steps.Count == 0 ? ForwardAsync(http, route, target)
            : steps.RunAsync(http, head, target, route, ForwardAsync);
    }

    private Task ForwardAsync(HttpContext http, Route route, RequestTarget target) => route switch
    {
        { IsClosed: true } =>
            http.Response.SendAsync(StatusCodes.Status503ServiceUnavailable, "This route is closed because its configuration is invalid.\n"),
        { Port: 0 } => http.Response.SendAsync(StatusCodes.Status404NotFound, PlainResponse.NoRoute),
        _ => forwarder.SendAsync(http, route, target),
    };
}
