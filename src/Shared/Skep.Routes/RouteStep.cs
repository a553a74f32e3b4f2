using System.Net;
using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>Something that happens to requests between the client and the service.</summary>
public abstract record RouteStep
{
    /// <summary>Only these requests; null for all of the route.</summary>
    public RequestRule? Only { get; init; }

    /// <summary>Whether it keeps clients from the application.</summary>
    internal bool IsGuard => this is Login or AskedLogin or AllowedClients or FixedResponse;

    /// <summary>A guard applies if any reading of the request matches.</summary>
    public bool AppliesTo(in RequestHead head) => Only is not { } only || only.Matches(head)
        || (IsGuard && head.IsAmbiguous && head.Readings().Any(reading => only.Matches(reading)));
}

/// <summary>Only those pass who have one of these names and its password.</summary>
/// <param name="Users">Hashes of passwords by names. See <see cref="PasswordHashes"/>.</param>
public sealed record Login(IReadOnlyDictionary<string, string> Users, string Realm) : RouteStep
{
    /// <summary>The application does not see the password.</summary>
    public bool IsHidden { get; init; }

    /// <summary>The header in which the application gets the name; null for none.</summary>
    public string? NameHeader { get; init; }
}

/// <summary>Another service says who passes, as Authelia, authentik and oauth2-proxy do. If it lets nobody pass, the client gets its answer.</summary>
/// <param name="Host">By which it is asked.</param>
/// <param name="Path">With the query.</param>
/// <param name="Headers">What the application gets of its answer.</param>
public sealed record AskedLogin(string Service, TaskProtocol Protocol, string Host, int Port, string Path, IReadOnlyList<string> Headers) : RouteStep
{
    /// <summary>Further headers that the application gets of its answer.</summary>
    public Regex? HeaderPattern { get; init; }

    /// <summary>The cookies that the client gets of its answer.</summary>
    public IReadOnlyList<string> Cookies { get; init; } = [];

    /// <summary>The headers that it gets of the request; none for all.</summary>
    public IReadOnlyList<string> RequestHeaders { get; init; } = [];

    /// <param name="find">Finds the service by its name.</param>
    /// <exception cref="FormatException">It is no address of a service.</exception>
    public static AskedLogin Of(string address, IReadOnlyList<string> headers, Func<string, string> find) =>
        Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
            ? new(find(uri.Host), uri.Scheme == "https" ? TaskProtocol.Https : TaskProtocol.Http, uri.Authority, uri.Port, uri.PathAndQuery, headers)
            : throw new FormatException(
                $"invalid service URL '{address}': use one such as http://authelia:9091/api/verify");
}

/// <summary>Only clients with these addresses pass.</summary>
public sealed record AllowedClients(IReadOnlyList<IPNetwork> Ranges, int Refusal = 403) : RouteStep
{
    /// <summary>Which address of X-Forwarded-For is checked, from the right; 0 for the client's.</summary>
    public int Depth { get; init; }
}

/// <summary>Sends clients to another address.</summary>
/// <param name="Target">The new address; null or the same one if the request goes on.</param>
/// <param name="Status">Null for the usual ones: GET may be remembered as such, and other methods stay what they are.</param>
public sealed record Redirect(Func<RequestAddress, string?> Target, bool IsPermanent, int? Status = null) : RouteStep;

/// <summary>What the client has asked for.</summary>
/// <param name="Host">With its port, if it has one.</param>
/// <param name="Path">With the escapes of addresses.</param>
/// <param name="Query">Empty, or with its question mark.</param>
public sealed record RequestAddress(string Scheme, string Host, string Path, string Query)
{
    /// <summary>Without the port.</summary>
    public string Name => Host.LastIndexOf(':') is var colon and > 0 && !Host.EndsWith(']') ? Host[..colon] : Host;

    public override string ToString() => $"{Scheme}://{Host}{Path}{Query}";
}

/// <summary>The application sees another path.</summary>
/// <param name="Change">Gives the path, and the prefix that was stripped. Paths are percent-encoded.</param>
public sealed record PathChange(Func<string, (string Path, string? Taken)> Change) : RouteStep
{
    /// <summary>Whether the application gets the former path in X-Replaced-Path.</summary>
    public bool IsReported { get; init; }

    /// <summary>Strips the first of these that fits.</summary>
    public static PathChange Without(IReadOnlyList<string> prefixes, StringComparison comparison = StringComparison.Ordinal) =>
        Without(path => prefixes.FirstOrDefault(prefix => path.StartsWith(prefix, comparison)) is { } found ? path[..found.Length] : null);

    /// <param name="findPrefix">Gets the decoded path, and returns its part to strip or null.</param>
    public static PathChange Without(Func<string, string?> findPrefix) => new(path =>
    {
        foreach (var spelling in (string[])[path, RequestTarget.MergeSlashes(path)])
        {
            if (findPrefix(RequestTarget.Decode(spelling)) is { } prefix)
                return (Rooted(RequestTarget.After(spelling, prefix)), RequestTarget.Encode(prefix));
        }
        return (path, null);
    });

    public static PathChange To(Func<string, string> change) => new(path => (Rooted(RequestTarget.Encode(change(path))), null));

    private static string Rooted(string path) => path.StartsWith('/') ? path : $"/{path}";
}

/// <summary>The edge answers by itself.</summary>
public sealed record FixedResponse(int Status, string Body) : RouteStep;

/// <summary>A header that the application gets.</summary>
/// <param name="Value">Empty if it does not get it.</param>
public sealed record RequestHeader(string Name, string Value) : RouteStep;

/// <summary>A header that the client gets.</summary>
/// <param name="Value">Empty if it does not get it.</param>
public sealed record ResponseHeader(string Name, string Value) : RouteStep
{
    public bool IsHttpsOnly { get; init; }
}

/// <summary>Which pages of other names may ask this one. Browsers heed it.</summary>
public sealed record CrossOrigin : RouteStep
{
    public bool HasCredentials { get; init; }

    public IReadOnlyList<string> Headers { get; init; } = [];

    public IReadOnlyList<string> Methods { get; init; } = [];

    public IReadOnlyList<string> ExposedHeaders { get; init; } = [];

    public int? MaxAge { get; init; }

    public bool HasVary { get; init; }

    /// <summary>What a page of this origin is told; null if it may not.</summary>
    public required Func<string, string?> Allowed { get; init; }
}

/// <summary>Larger requests are refused.</summary>
public sealed record BodyLimit(long Bytes) : RouteStep;

/// <summary>How many requests each client may send.</summary>
/// <param name="Name">Those of one name are counted together.</param>
/// <param name="Burst">So many at once.</param>
public sealed record RateLimit(string Name, double PerSecond, int Burst) : RouteStep;

/// <summary>How many requests for one hostname may be open at a time.</summary>
/// <param name="Name">Those of one name are counted together.</param>
public sealed record ConcurrencyLimit(string Name, long Requests) : RouteStep;

/// <summary>Responses are compressed, if the client accepts that.</summary>
public sealed record Compression : RouteStep
{
    /// <summary>Media types; none for all.</summary>
    public IReadOnlyList<string> Included { get; init; } = [];

    public IReadOnlyList<string> Excluded { get; init; } = [];

    public long MinBytes { get; init; } = 1024;
}
