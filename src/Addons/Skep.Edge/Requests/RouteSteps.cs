using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.ResponseCompression;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Does what a route wants with a request before a task gets it, and with the answer.</summary>
internal sealed class RouteSteps(IResponseCompressionProvider compression, LoginServices services, Func<TrustedProxies> proxies) : IDisposable
{
    private readonly LoginCheck _logins = new();
    private readonly ClientRates _rates = new();
    private readonly OpenRequests _open = new();

    /// <param name="forward">Asks the service.</param>
    public async Task RunAsync(HttpContext http, RequestHead head, RequestTarget target, Route route, Func<HttpContext, Route, RequestTarget, Task> forward)
    {
        ForwardedHeaders.Ensure(http);
        Compression? compress = null;
        foreach (var step in route.Steps)
        {
            if (!step.AppliesTo(head))
                continue;
            if (step is PathChange change)
                target = Rewrite(http.Request.Headers, target, change);
            else if (step is Compression wanted)
                compress = wanted;
            else if (!await PassAsync(http, step, head, target))
                return;
        }
        // With /api../x, a client would leave the folder that a rewrite has given it.
        if (RequestTarget.HasDotSegments(target.Path))
            await http.Response.SendAsync(StatusCodes.Status400BadRequest, "The rewritten path has dot segments.\n");
        else if (compress is null)
            await forward(http, route, target);
        else
            await new ResponseCompressor(compression, compress).RunAsync(http, http => forward(http, route, target));
    }

    public void Dispose()
    {
        _logins.Dispose();
        services.Dispose();
    }

    private static RequestTarget Rewrite(IHeaderDictionary headers, RequestTarget target, PathChange change)
    {
        var (path, prefix) = change.Change(target.Path);
        if (prefix is not null)
            headers["X-Forwarded-Prefix"] = prefix;
        if (change.IsReported && path != target.Path)
            ForwardedHeaders.Set(headers, "X-Replaced-Path", target.Path);
        // If /api is stripped from /api, a prefix that is added next gets no slash.
        return target with { Path = prefix is not null && path == "/" && !target.Path.EndsWith('/') ? "" : path };
    }

    /// <returns>False if the request has its answer.</returns>
    private async ValueTask<bool> PassAsync(HttpContext http, RouteStep step, RequestHead head, RequestTarget target)
    {
        var (request, response) = (http.Request, http.Response);
        switch (step)
        {
            case Login login:
                return await LogInAsync(http, login);
            case AskedLogin login:
                return await services.PassAsync(http, login, head.Method, target) switch
                {
                    { } passes => passes,
                    null => await RefuseAsync(response, StatusCodes.Status503ServiceUnavailable,
                        "The authentication service is unavailable."),
                };
            case AllowedClients clients:
                return (CheckedAddress(http, clients.Depth) is { } client && proxies().IsIn(clients.Ranges, client))
                    || await RefuseAsync(response, clients.Refusal, "Requests from your address are not allowed here.");
            case RateLimit limit when _rates.WaitOf(limit, ForwardedHeaders.ClientOf(http)) is { Ticks: > 0 } wait:
                response.Headers.RetryAfter = Math.Ceiling(wait.TotalSeconds).ToString(CultureInfo.InvariantCulture);
                return await RefuseAsync(response, StatusCodes.Status429TooManyRequests, "Too many requests.");
            case ConcurrencyLimit limit:
                return _open.TryEnter(http, limit, head.Host)
                    || await RefuseAsync(response, StatusCodes.Status429TooManyRequests, "Too many requests at a time.");
            case BodyLimit limit when request.ContentLength > limit.Bytes:
                return await RefuseAsync(response, StatusCodes.Status413PayloadTooLarge,
                    $"The request body exceeds {limit.Bytes} bytes.");
            case BodyLimit limit when request.ContentLength is null:
                request.Body = new LimitedBody(request.Body, limit.Bytes);
                return true;
            case FixedResponse own:
                await response.SendAsync(own.Status, own.Body);
                return false;
            case Redirect redirect:
                return Lead(request, response, redirect, target);
            case RequestHeader header:
                ForwardedHeaders.Set(request.Headers, header.Name, header.Value);
                return true;
            case ResponseHeader header when request.IsHttps || !header.IsHttpsOnly:
                response.OnStarting(() =>
                {
                    response.Headers[header.Name] = header.Value.Length > 0 ? header.Value : default;
                    return Task.CompletedTask;
                });
                return true;
            case CrossOrigin origins:
                return CrossOrigins.Pass(http, origins);
            default:
                return true;
        }
    }

    /// <summary>The last address in X-Forwarded-For is the peer's own, which a depth does not count.</summary>
    private static IPAddress? CheckedAddress(HttpContext http, int depth) => depth == 0
        ? ForwardedHeaders.ClientOf(http)
        : ForwardedHeaders.ValuesOf(http.Request.Headers[ForwardedHeaders.For]) is var chain && depth < chain.Length
            ? TrustedProxies.Parse(chain[^(depth + 1)])
            : null;

    private async ValueTask<bool> LogInAsync(HttpContext http, Login login)
    {
        try
        {
            if (await _logins.FindAsync(login, http.Request.Headers.Authorization, http.RequestAborted) is { } name)
            {
                if (login.IsHidden)
                    http.Request.Headers.Remove("Authorization");
                if (login.NameHeader is { } header)
                    ForwardedHeaders.Set(http.Request.Headers, header, Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(name)));
                return true;
            }
            http.Response.Headers.WWWAuthenticate = $"Basic realm=\"{login.Realm}\", charset=\"UTF-8\"";
            return await RefuseAsync(http.Response, StatusCodes.Status401Unauthorized, "Authentication required.");
        }
        catch (TimeoutException)
        {
            return await RefuseAsync(http.Response, StatusCodes.Status429TooManyRequests,
                "Too many login attempts. Try again in a minute.");
        }
    }

    private static bool Lead(HttpRequest request, HttpResponse response, Redirect redirect, RequestTarget from)
    {
        var asked = new RequestAddress(request.Scheme, request.Headers.Host.ToString(), from.Path, from.Query);
        if (redirect.Target(asked) is not { } target || target == asked.ToString())
            return true;
        response.StatusCode = redirect.Status ?? (HttpMethods.IsGet(request.Method), redirect.IsPermanent) switch { (true, true) => 301, (true, false) => 302, (false, true) => 308, (false, false) => 307 };
        response.Headers.Location = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(target));
        return false;
    }

    private static async ValueTask<bool> RefuseAsync(HttpResponse response, int status, string text)
    {
        await response.SendAsync(status, $"{text}\n");
        return false;
    }
}
