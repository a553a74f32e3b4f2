using System.Net;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;
using Skep.Routes;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Edge.Requests;

/// <summary>Copies a request and its response without the changes that YARP and Kestrel would make.</summary>
internal sealed class ForwardedRequest(Route route, RequestTarget target) : HttpTransformer
{
    private static readonly UriCreationOptions s_unchanged = new() { DangerousDisablePathAndQueryCanonicalization = true };

    /// <summary>Any but h2c, behind which a client could send requests that no route has seen.</summary>
    public static bool IsUpgrade(HttpContext http) =>
        http.Request.Headers.Upgrade is [{ Length: > 0 } protocol] && !protocol.Contains("h2c", StringComparison.OrdinalIgnoreCase)
        && http.Features.Get<IHttpUpgradeFeature>()?.IsUpgradableRequest == true;

    /// <summary>Whether it opens a WebSocket over HTTP/2.</summary>
    public static bool IsExtendedConnect(HttpContext http) =>
        HttpMethods.IsConnect(http.Request.Method) && http.Features.Get<IHttpExtendedConnectFeature>()?.IsExtendedConnect == true;

    public override async ValueTask TransformRequestAsync(
        HttpContext http, HttpRequestMessage request, string destinationPrefix, CancellationToken cancellationToken)
    {
        await base.TransformRequestAsync(http, request, destinationPrefix, cancellationToken);
        request.RequestUri = new Uri(destinationPrefix + target.ToString(), s_unchanged);
        if (route.Steps.Count == 0)
            ForwardedHeaders.Ensure(http, request.Headers);
        var headers = http.Request.Headers;
        if (headers.UpgradeInsecureRequests is [var wish])
            request.Headers.TryAddWithoutValidation(HeaderNames.UpgradeInsecureRequests, wish);
        if (headers.TE is ["trailers"] && HttpProtocol.IsHttp11(http.Request.Protocol))
            request.Headers.TryAddWithoutValidation(HeaderNames.TE, "trailers");
        if (IsUpgrade(http) && !IsUpgradedByYarp(headers.Upgrade.ToString()))
        {
            request.Headers.TryAddWithoutValidation(HeaderNames.Connection, HeaderNames.Upgrade);
            request.Headers.TryAddWithoutValidation(HeaderNames.Upgrade, headers.Upgrade.ToString());
            request.Version = HttpVersion.Version11;
        }
    }

    public override async ValueTask<bool> TransformResponseAsync(HttpContext http, HttpResponseMessage? response, CancellationToken cancellationToken)
    {
        if (response is null)
            return false;
        var hasNoBody = response.StatusCode is HttpStatusCode.NoContent or HttpStatusCode.ResetContent;
        RepairLength(response.Content.Headers, hasNoBody);
        await base.TransformResponseAsync(http, response, cancellationToken);
        var headers = response.Headers.NonValidated;
        if (headers.TryGetValues(HeaderNames.AltSvc, out var alternatives))
            http.Response.Headers.AltSvc = alternatives.ToString();
        if (headers.TryGetValues(HeaderNames.Connection, out var connection) && connection.ToString() is not "keep-alive" and var names)
            Array.ForEach(ForwardedHeaders.ValuesOf(names), name => http.Response.Headers.Remove(name));
        if (route.Session is { } session && response.RequestMessage?.RequestUri is { } task)
            TaskSession.Remember(http, session, task.Host);
        if (hasNoBody)
            return false;
        return response.StatusCode == HttpStatusCode.SwitchingProtocols || IsExtendedConnect(http)
            || await AwaitBodyAsync(http, response, cancellationToken);
    }

    private static bool IsUpgradedByYarp(string protocol) =>
        protocol.Equals("websocket", StringComparison.OrdinalIgnoreCase) || protocol.StartsWith("SPDY/", StringComparison.OrdinalIgnoreCase);

    /// <summary>Kestrel rejects a repeated length, and any length of a response without a body.</summary>
    private static void RepairLength(HttpContentHeaders headers, bool hasNoBody)
    {
        if (hasNoBody)
            headers.Remove(HeaderNames.ContentLength);
        else if (headers.NonValidated.TryGetValues(HeaderNames.ContentLength, out var lengths) && lengths.Count > 1
            && lengths.Distinct().ToList() is [var only] && headers.Remove(HeaderNames.ContentLength))
            headers.TryAddWithoutValidation(HeaderNames.ContentLength, only);
    }

    /// <summary>Sends the headers ahead if the body has not arrived with them.</summary>
    /// <returns>False if the response broke off.</returns>
    private static async ValueTask<bool> AwaitBodyAsync(HttpContext http, HttpResponseMessage response, CancellationToken cancellation)
    {
        var body = await response.Content.ReadAsStreamAsync(cancellation);
        if (http.Response.ContentLength >= WatchedBody.MinLength)
        {
            var watched = new WatchedBody(body);
            http.Features.Set(watched);
            (body, response.Content) = (watched, new StreamContent(watched) { Headers = { ContentLength = http.Response.ContentLength } });
        }
        var ready = body.ReadAsync(Memory<byte>.Empty, cancellation);
        try
        {
            if (!ready.IsCompleted)
                await http.Response.Body.FlushAsync(cancellation);
            _ = await ready;
            return true;
        }
        catch (Exception e) when (http.Response.HasStarted && e is IOException or OperationCanceledException)
        {
            http.Abort();
            return false;
        }
    }
}
