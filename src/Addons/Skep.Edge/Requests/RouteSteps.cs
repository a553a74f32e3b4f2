using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.ResponseCompression;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Does what a route wants with a request before a task gets it, and with the answer.</summary>
internal sealed class RouteSteps(IResponseCompressionProvider compression, TaskAddresses tasks) : IDisposable
{
    private readonly LoginCheck _logins = new();
    private readonly LoginServices _services = new(tasks);
    private readonly ClientRates _rates = new();

    /// <param name="forward">Asks the service.</param>
    public async Task RunAsync(HttpContext http, RequestHead head, Route route, Func<HttpContext, Route, Task> forward)
    {
        RequestDelegate next = http => forward(http, route);
        foreach (var step in route.Steps)
        {
            if (step.Only?.Matches(head) == false)
                continue;
            if (step is Compression)
                next = new ResponseCompressionMiddleware(next, compression).Invoke;
            else if (!await PassAsync(http, step))
                return;
        }
        await next(http);
    }

    public void Dispose()
    {
        _logins.Dispose();
        _services.Dispose();
    }

    /// <returns>False if the request has its answer.</returns>
    private async ValueTask<bool> PassAsync(HttpContext http, RouteStep step)
    {
        var (request, response) = (http.Request, http.Response);
        switch (step)
        {
            case Login login:
                return await LogInAsync(http, login);
            case AskedLogin login:
                return await _services.PassAsync(http, login) switch
                {
                    { } passes => passes,
                    null => await RefuseAsync(response, StatusCodes.Status503ServiceUnavailable,
                        "The authentication service is unavailable."),
                };
            case AllowedClients clients:
                return ForwardedRequest.ClientOf(http) is { } client && clients.Contain(client) ? true : await RefuseAsync(response, clients.Refusal, "Requests from your address are not allowed here.");
            case RateLimit limit when _rates.WaitOf(limit, ForwardedRequest.ClientOf(http) ?? System.Net.IPAddress.None) is { Ticks: > 0 } wait:
                response.Headers.RetryAfter = Math.Ceiling(wait.TotalSeconds).ToString(CultureInfo.InvariantCulture);
                return await RefuseAsync(response, StatusCodes.Status429TooManyRequests, "Too many requests.");
            case BodyLimit limit when request.ContentLength > limit.Bytes:
                return await RefuseAsync(response, StatusCodes.Status413PayloadTooLarge,
                    $"The request body exceeds {limit.Bytes} bytes.");
            case BodyLimit limit when http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size:
                size.MaxRequestBodySize = limit.Bytes;
                return true;
            case Redirect redirect:
                return Lead(request, response, redirect);
            case PathChange path:
                (var changed, var taken) = path.Change(request.Path.Value!);
                request.Path = new PathString(changed);
                if (taken is not null)
                    ForwardedRequest.Change(http, "X-Forwarded-Prefix", taken);
                return true;
            case RequestHeader header:
                ForwardedRequest.Change(http, header.Name, header.Value);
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

    private async ValueTask<bool> LogInAsync(HttpContext http, Login login)
    {
        try
        {
            if (await _logins.FindAsync(login, http.Request.Headers.Authorization, http.RequestAborted) is { } name)
            {
                if (login.IsHidden)
                    ForwardedRequest.Change(http, "Authorization", "");
                if (login.NameHeader is { } header)
                    ForwardedRequest.Change(http, header, name);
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

    private static bool Lead(HttpRequest request, HttpResponse response, Redirect redirect)
    {
        var asked = new RequestAddress(request.Scheme, request.Host.Value ?? "", EscapedPath.Of(request), request.QueryString.ToUriComponent());
        if (redirect.Target(asked) is not { } target || target == asked.ToString())
            return true;
        response.StatusCode = redirect.Status ?? (HttpMethods.IsGet(request.Method), redirect.IsPermanent) switch { (true, true) => 301, (true, false) => 302, (false, true) => 308, (false, false) => 307 };
        response.Headers.Location = target;
        return false;
    }

    private static async ValueTask<bool> RefuseAsync(HttpResponse response, int status, string text)
    {
        response.StatusCode = status;
        response.ContentType = "text/plain; charset=utf-8";
        await response.WriteAsync($"{text}\n");
        return false;
    }
}
