using System.Collections.Frozen;
using System.Net;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Skep.Edge.Requests;

/// <summary>Sets the headers that say who the client is, and removes those that it made up.</summary>
internal static class ForwardedHeaders
{
    public const string For = "X-Forwarded-For";
    public const string Proto = "X-Forwarded-Proto";
    public const string Host = "X-Forwarded-Host";
    private const string Port = "X-Forwarded-Port";
    private const string Server = "X-Forwarded-Server";
    private const string RealIp = "X-Real-IP";

    private static readonly string s_server = Dns.GetHostName();

    private static readonly FrozenSet<string> s_own = FrozenSet.Create(StringComparer.OrdinalIgnoreCase,
        For, Proto, Host, Port, Server, RealIp, "Forwarded", "X-Forwarded-Prefix", "X-Forwarded-Uri", "X-Forwarded-Method",
        "X-Forwarded-Tls-Client-Cert", "X-Forwarded-Tls-Client-Cert-Info");

    /// <summary>Removes what the peer may not say. Afterwards, the request's remote address and scheme are the client's.</summary>
    public static void Apply(HttpContext http, TrustedProxies proxies)
    {
        var (request, headers) = (http.Request, http.Request.Headers);
        var peer = ClientOf(http);
        var isTrusted = proxies.Trusts(peer);
        RemoveHopByHop(headers);
        RemoveForged(headers, isTrusted);
        if (!isTrusted)
            return;
        var chain = ValuesOf(headers[For]);
        http.Connection.RemoteIpAddress = proxies.ClientOf(chain, peer) ?? IPAddress.None;
        if (ValuesOf(headers[Proto]) is [.., var scheme])
            request.Scheme = scheme.ToUpperInvariant() is "HTTPS" or "WSS" ? "https" : "http";
        (headers[RealIp], headers[Proto], headers[Server]) = (default, default, default);
        Write(http, headers, static (headers, name, value) => headers.TryAdd(name, value));
        headers[For] = string.Join(", ", [.. chain, peer.ToString()]);
    }

    /// <summary>Adds them to the client's request, for the rules and steps that read or change them.</summary>
    public static void Ensure(HttpContext http)
    {
        if (!http.Request.Headers.ContainsKey(For))
            Write(http, http.Request.Headers, static (headers, name, value) => headers[name] = value);
    }

    /// <summary>Adds them to the backend's request, which costs less than copying them there from the client's.</summary>
    public static void Ensure(HttpContext http, HttpRequestHeaders forwarded)
    {
        if (!http.Request.Headers.ContainsKey(For))
            Write(http, forwarded, static (headers, name, value) => headers.TryAddWithoutValidation(name, value));
    }

    public static IPAddress ClientOf(HttpContext http) => TrustedProxies.Unmapped(http.Connection.RemoteIpAddress ?? IPAddress.None);

    /// <summary>Replaces a header, and its spellings with underscores: many applications take Remote_User for Remote-User.</summary>
    /// <param name="value">Empty to remove it.</param>
    public static void Set(IHeaderDictionary headers, string name, StringValues value)
    {
        var meant = name.Replace('_', '-');
        RemoveAll(headers, other => other.Equals(meant, StringComparison.OrdinalIgnoreCase));
        if (!StringValues.IsNullOrEmpty(value))
            headers[name] = value;
    }

    /// <param name="matches">Gets each name with hyphens for its underscores.</param>
    public static void RemoveAll(IHeaderDictionary headers, Func<string, bool> matches)
    {
        foreach (var name in headers.Keys.Where(name => matches(name.Replace('_', '-'))).ToList())
            headers.Remove(name);
    }

    public static string[] ValuesOf(StringValues header) =>
        header.ToString().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static void Write<T>(HttpContext http, T headers, Action<T, string, string> add)
    {
        var (request, client) = (http.Request, ClientOf(http).ToString());
        var host = request.Headers.Host.ToString();
        add(headers, For, client);
        add(headers, RealIp, client);
        add(headers, Proto, request.Scheme);
        add(headers, Server, s_server);
        if (host.Length > 0)
            add(headers, Host, host);
        add(headers, Port, new HostString(host).Port?.ToString(CultureInfo.InvariantCulture) ?? (request.IsHttps ? "443" : "80"));
    }

    private static void RemoveHopByHop(IHeaderDictionary headers)
    {
        if (headers.Connection is [] or ["keep-alive"])
            return;
        // Without its length or host, the application would read another request than the one that was routed.
        foreach (var name in ValuesOf(headers.Connection).Where(name => !s_own.Contains(name)))
        {
            if (name.ToUpperInvariant() is not ("UPGRADE" or "CONNECTION" or "HOST" or "CONTENT-LENGTH" or "TRANSFER-ENCODING" or "TE"))
                headers.Remove(name);
        }
    }

    private static void RemoveForged(IHeaderDictionary headers, bool isTrusted)
    {
        List<string>? forged = null;
        foreach (var (name, _) in headers)
        {
            var hasUnderscore = name.Contains('_', StringComparison.Ordinal);
            if (hasUnderscore ? s_own.Contains(name.Replace('_', '-')) : !isTrusted && s_own.Contains(name))
                (forged ??= []).Add(name);
        }
        forged?.ForEach(name => headers.Remove(name));
    }
}
