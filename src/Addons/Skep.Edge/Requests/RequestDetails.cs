using System.Net;
using Microsoft.AspNetCore.Http;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <param name="separators">Traefik splits a query at semicolons too, unlike most applications.</param>
internal sealed class RequestDetails(HttpContext http, string query, TrustedProxies proxies, string separators = "&;") : IRequestDetails
{
    public IPAddress? Client => ForwardedHeaders.ClientOf(http) is var client && !proxies.IsUnknown(client) ? client : null;

    public IRequestDetails? OtherReading =>
        separators.Length > 1 && query.Contains(';', StringComparison.Ordinal) ? new RequestDetails(http, query, proxies, "&") : null;

    public IReadOnlyList<string?> Header(string name) =>
        [.. http.Request.Headers[name].Select(value => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(value ?? "")))];

    public IReadOnlyList<string?> Query(string name) =>
    [
        .. from pair in query[Math.Min(1, query.Length)..].Split(separators.ToCharArray())
           let parts = pair.Split('=', 2)
           where WebUtility.UrlDecode(parts[0]) == name
           select WebUtility.UrlDecode(parts.ElementAtOrDefault(1) ?? ""),
    ];
}
