using System.Buffers;
using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Skep.Api.Hosting;

/// <summary>
/// The target of a request line, read once and in the same way as in stock engines. skepd decides by <see cref="Path"/>. The engine gets <see cref="PathAndQuery"/>,
/// from which the path was read, so both see the same call.
/// </summary>
internal sealed record RequestTarget
{
    private static readonly SearchValues<char> VersionCharacters = SearchValues.Create("0123456789.");

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>The path and query as the client sent them.</summary>
    public required string PathAndQuery { get; init; }

    /// <summary>The decoded path without the version.</summary>
    public required string Path { get; init; }

    /// <summary>The API version in the path; null when there is none.</summary>
    public ApiVersion? Version { get; private init; }

    /// <summary>The same call in another version of the API.</summary>
    public string InVersion(ApiVersion other) =>
        Version is { } version && $"/v{version}/" is var prefix && PathAndQuery.StartsWith(prefix, StringComparison.Ordinal) ? $"/v{other}/{PathAndQuery[prefix.Length..]}" : PathAndQuery;

    /// <summary>The same target without "//", "/./" and "/../" in its path; null when the path has none of them.</summary>
    public string? CleanPathAndQuery { get; private init; }

    /// <exception cref="ApiException">400: the target is ambiguous.</exception>
    public static RequestTarget Of(HttpContext http)
    {
        if (http.Features.Get<RequestTarget>() is { } known) return known;
        var target = Parse(http.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "");
        http.Features.Set(target);
        return target;
    }

    private static RequestTarget Parse(string line)
    {
        var whole = WithoutHost(line);
        // '#' begins a fragment, which clients never send. A target with '#' is therefore ambiguous.
        if (!whole.StartsWith('/') || whole.Contains('#', StringComparison.Ordinal)) throw Malformed();
        var end = whole.IndexOf('?', StringComparison.Ordinal);
        var query = end < 0 ? "" : whole[end..];
        var path = Decode(end < 0 ? whole : whole[..end]);
        var clean = Clean(path);
        var version = TakeVersion(path, out var rest);
        return new RequestTarget
        {
            PathAndQuery = whole,
            Path = rest,
            Version = version,
            CleanPathAndQuery = clean == path ? null : string.Join('/', clean.Split('/').Select(Uri.EscapeDataString)) + query,
        };
    }

    /// <summary>Removes the host from the form that clients send to proxies: "http://host/path" becomes "/path".</summary>
    private static string WithoutHost(string line)
    {
        var host = line.StartsWith('/') ? -1 : line.IndexOf("://", StringComparison.Ordinal);
        if (host < 0) return line;
        var path = line.AsSpan(host + 3).IndexOfAny('/', '?');
        return path < 0 ? "/" : line[(host + 3 + path)..];
    }

    private static string Decode(string path)
    {
        if (!path.Contains('%', StringComparison.Ordinal)) return path;
        var bytes = new byte[path.Length];
        var length = 0;
        for (var i = 0; i < path.Length; i++)
        {
            if (path[i] != '%')
            {
                bytes[length++] = (byte)path[i]; // the web server accepts only ASCII
                continue;
            }
            if (i + 2 >= path.Length || !byte.TryParse(path.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out bytes[length++]))
                throw Malformed();
            i += 2;
        }
        try
        {
            return StrictUtf8.GetString(bytes, 0, length);
        }
        catch (DecoderFallbackException)
        {
            throw Malformed();
        }
    }

    private static string Clean(string path)
    {
        List<string> parts = [];
        foreach (var part in path.Split('/'))
        {
            if (part == "..") parts.RemoveRange(Math.Max(0, parts.Count - 1), Math.Min(1, parts.Count));
            else if (part is not ("" or ".")) parts.Add(part);
        }
        return "/" + string.Join('/', parts) + (parts.Count > 0 && path.EndsWith('/') ? "/" : "");
    }

    /// <summary>Splits "/info" into version 1.41 and "/info". Engines take any digits and dots for a version, so other versions of that form are refused.</summary>
    private static ApiVersion? TakeVersion(string path, out string rest)
    {
        rest = path;
        if (!path.StartsWith("/v", StringComparison.Ordinal)) return null;
        var end = path.IndexOf('/', 2);
        if (end <= 2 || path.AsSpan(2, end - 2).ContainsAnyExcept(VersionCharacters)) return null;
        rest = path[end..];
        return ApiVersion.TryParse(path.AsSpan(2, end - 2), out var version)
            ? version
            : throw new ApiException(400,
                $"invalid API version '{path[1..end]}': use one such as v{ApiVersionRange.OfSwarm.Max}");
    }

    private static ApiException Malformed() => new(400, "the request path is malformed");
}
