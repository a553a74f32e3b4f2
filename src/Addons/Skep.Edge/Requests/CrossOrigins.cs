using Microsoft.AspNetCore.Http;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Tells browsers which pages of other origins may ask a service (CORS).</summary>
internal static class CrossOrigins
{
    /// <returns>False if the browser only asks whether it may ask.</returns>
    public static bool Pass(HttpContext http, CrossOrigin rules)
    {
        var (request, response) = (http.Request, http.Response);
        var (origin, method) = (request.Headers.Origin.ToString(), request.Headers.AccessControlRequestMethod.ToString());
        if (origin.Length == 0 || method.Length == 0 || !HttpMethods.IsOptions(request.Method))
        {
            response.OnStarting(() =>
            {
                Tell(response, rules, origin);
                return Task.CompletedTask;
            });
            return true;
        }
        Tell(response, rules, origin);
        // With cookies, browsers take * as a name.
        Set(response, "Access-Control-Allow-Headers", rules.HasCredentials && rules.Headers.Contains("*") ? request.Headers.AccessControlRequestHeaders.ToString() : string.Join(',', rules.Headers));
        Set(response, "Access-Control-Allow-Methods", rules.HasCredentials && rules.Methods.Contains("*") ? method : string.Join(',', rules.Methods));
        Set(response, "Access-Control-Max-Age", $"{rules.MaxAge}");
        return false;
    }

    private static void Tell(HttpResponse response, CrossOrigin rules, string origin)
    {
        Set(response, "Access-Control-Allow-Origin", origin.Length > 0 ? rules.Allowed(origin) : null);
        Set(response, "Access-Control-Allow-Credentials", rules.HasCredentials ? "true" : null);
        Set(response, "Access-Control-Expose-Headers", string.Join(',', rules.ExposedHeaders));
        if (rules.HasVary)
            response.Headers.Append("Vary", "Origin");
    }

    private static void Set(HttpResponse response, string name, string? value)
    {
        if (!string.IsNullOrEmpty(value))
            response.Headers[name] = value;
    }
}
