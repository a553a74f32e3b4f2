using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Skep.EdgeParity.Lab;

/// <summary>What the client and the backend saw of one request.</summary>
public sealed partial record Outcome(Message Response, IReadOnlyList<Message> Requests)
{
    /// <summary>Each proxy chooses these by itself.</summary>
    private static readonly string[] s_ownHeaders = ["date", "transfer-encoding", "connection", "keep-alive", "x-case"];

    /// <summary>The proxy's own error pages may differ in everything else.</summary>
    private static readonly string[] s_ownResponseHeaders = ["location", "access-control-", "retry-after", "set-cookie"];

    /// <summary>The request that reached the application.</summary>
    public Message? Served => Requests.LastOrDefault(request => request.Target != Backend.LoginPath);

    /// <summary>One line for each fact that must be the same with both proxies.</summary>
    public IReadOnlyList<string> Facts(Case sent) =>
    [
        $"status {Response.Status}",
        .. Lines("response", Response.Headers.Where(header => IsCompared(header.Name.ToLowerInvariant(), sent))),
        .. Lines("trailer", Response.Trailers),
        $"response body {(Served is null || Response.Status is 502 or 504 ? "" : Shorten(Decoded()))}",
        .. Requests.Select(request => request.Target == Backend.LoginPath ? FactsOf("login", request) : FactsOf("request", request))
            .Select(facts => string.Join('\n', facts)).Distinct().SelectMany(facts => facts.Split('\n')),
    ];

    public static string Shorten(string text) => (text.Length <= 150
        ? text
        : $"{text[..60]}… ({text.Length}, {Convert.ToHexString(SHA256.HashData(Encoding.Latin1.GetBytes(text)))[..8]})").ReplaceLineEndings("\\n");

    /// <summary>The target as Traefik rewrites it. Skep keeps the client's spelling, which other tests check.</summary>
    public static string Normalize(string target)
    {
        var parts = target.Split('?', 2);
        var path = Escape().Replace(parts[0], match => (char)Convert.ToByte(match.Value[1..], 16) is var decoded
            && (char.IsAsciiLetterOrDigit(decoded) || "-._~".Contains(decoded, StringComparison.Ordinal))
                ? $"{decoded}"
                : match.Value.ToUpperInvariant());
        path = Slashes().Replace(Unsafe().Replace(path, match => $"%{(int)match.Value[0]:X2}"), "/");
        return parts is [_, var query] ? $"{path}?{query.Replace(';', '&')}" : path;
    }

    private static IEnumerable<string> FactsOf(string kind, Message request) =>
    [
        $"{kind} {request.Method} {Shorten(Normalize(request.Target))}",
        .. Lines(kind, request.Headers.Where(header => header is not (("Content-Length", "0") or ("User-Agent", "Go-http-client/1.1")))),
        $"{kind} body {Shorten(request.Body)}",
    ];

    private static IEnumerable<string> Lines(string kind, IEnumerable<(string Name, string Value)> headers) =>
        from header in headers
        let name = header.Name.ToLowerInvariant()
        where !s_ownHeaders.Contains(name)
        group name is "x-forwarded-uri" or "x-replaced-path" ? Normalize(header.Value) : header.Value by name into values
        orderby values.Key
        select $"{kind} {values.Key}: {Shorten(string.Join(values.Key switch { "set-cookie" => " & ", "cookie" => "; ", _ => ", " }, values))}";

    private bool IsCompared(string name, Case sent) => Served is null || Response.Status is 502 or 504
        ? Array.Exists(s_ownResponseHeaders, own => name.StartsWith(own, StringComparison.Ordinal))
        : name != "content-length"
            || (sent.Response.Contains("Content-Length", StringComparison.Ordinal) && Response is { Status: not 204 } && Response["Content-Encoding"] is null);

    private string Decoded()
    {
        if (Response["Content-Encoding"] != "gzip" || !Response.Body.StartsWith('\x1f'))
            return Response.Body;
        using var packed = new GZipStream(new MemoryStream(Encoding.Latin1.GetBytes(Response.Body)), CompressionMode.Decompress);
        using var reader = new StreamReader(packed, Encoding.Latin1);
        return reader.ReadToEnd();
    }

    [GeneratedRegex("%[0-9a-fA-F]{2}")]
    private static partial Regex Escape();

    [GeneratedRegex("""["<>\\^`{|}]""")]
    private static partial Regex Unsafe();

    [GeneratedRegex("//+")]
    private static partial Regex Slashes();
}
