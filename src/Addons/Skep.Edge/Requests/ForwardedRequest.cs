using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Skep.Routes;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Edge.Requests;

/// <summary>A request as the application gets it. It is told who asks; what the caller says of that itself counts for nothing.</summary>
internal sealed class ForwardedRequest(Route route) : HttpTransformer
{
    private static readonly object s_changes = new();

    private static readonly FrozenSet<string> s_own = FrozenSet.Create(StringComparer.OrdinalIgnoreCase, "Forwarded", "X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Forwarded-Port", "X-Forwarded-Prefix", "X-Real-IP");

    /// <summary>Lets the application get another header than the client has sent.</summary>
    /// <param name="value">Empty for none.</param>
    public static void Change(HttpContext http, string name, string value)
    {
        if (http.Items[s_changes] is not List<(string, string)> changes)
            http.Items[s_changes] = changes = [];
        changes.Add((name, value));
    }

    public override async ValueTask TransformRequestAsync(HttpContext http, HttpRequestMessage request, string destinationPrefix, CancellationToken cancellationToken)
    {
        var changes = route.Steps.Count > 0 ? http.Items[s_changes] as List<(string Name, string Value)> : null;
        RemoveLies(http.Request.Headers, changes);
        await base.TransformRequestAsync(http, request, destinationPrefix, cancellationToken);
        var client = ClientOf(http)?.ToString();
        request.Headers.TryAddWithoutValidation("X-Forwarded-For", client);
        request.Headers.TryAddWithoutValidation("X-Real-IP", client);
        request.Headers.TryAddWithoutValidation("X-Forwarded-Proto", http.Request.Scheme);
        request.Headers.TryAddWithoutValidation("X-Forwarded-Host", http.Request.Host.Value);
        // YARP would escape %2F once more.
        if (http.Request.Path.Value!.Contains('%', StringComparison.Ordinal))
            request.RequestUri = new Uri(destinationPrefix + EscapedPath.Of(http.Request) + http.Request.QueryString.ToUriComponent());
        changes?.ForEach(change => Apply(request, change.Name, change.Value));
    }

    public override async ValueTask<bool> TransformResponseAsync(HttpContext http, HttpResponseMessage? response, CancellationToken cancellationToken)
    {
        var goesOn = await base.TransformResponseAsync(http, response, cancellationToken);
        if (route.Session is { } session && response?.RequestMessage?.RequestUri is { } task)
            TaskSession.Remember(http, session, task.Host);
        return goesOn;
    }

    public static System.Net.IPAddress? ClientOf(HttpContext http) => http.Connection.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : http.Connection.RemoteIpAddress;

    /// <summary>Removes what only the edge may say. Many applications take X_Forwarded-For for X-Forwarded-For, and Remote_User for Remote-User.</summary>
    private static void RemoveLies(IHeaderDictionary headers, List<(string Name, string Value)>? changes)
    {
        List<string>? lies = null;
        foreach (var (name, _) in headers)
        {
            var hasUnderscore = name.Contains('_', StringComparison.Ordinal);
            var meant = hasUnderscore ? name.Replace('_', '-') : name;
            if (s_own.Contains(meant) || (hasUnderscore && changes?.Exists(change => change.Name.Replace('_', '-').Equals(meant, StringComparison.OrdinalIgnoreCase)) == true))
                (lies ??= []).Add(name);
        }
        lies?.ForEach(name => headers.Remove(name));
    }

    private static void Apply(HttpRequestMessage request, string name, string value)
    {
        if (name.Equals("Host", StringComparison.OrdinalIgnoreCase))
        {
            request.Headers.Host = value.Length > 0 ? value : null;
            return;
        }
        // .NET has headers such as Content-Type apart.
        foreach (var headers in (System.Net.Http.Headers.HttpHeaders?[])[request.Headers, request.Content?.Headers])
        {
            if (headers?.TryGetValues(name, out _) == true)
                headers.Remove(name);
        }
        if (value.Length > 0 && !request.Headers.TryAddWithoutValidation(name, value))
            request.Content?.Headers.TryAddWithoutValidation(name, value);
    }
}
