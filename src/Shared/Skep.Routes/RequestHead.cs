using System.Net;

namespace Skep.Routes;

/// <summary>What is known of a request when its route is chosen.</summary>
/// <param name="Host">Without a port.</param>
/// <param name="EncodedPath">See <see cref="RequestTarget.Path"/>.</param>
public readonly record struct RequestHead(string Host, string EncodedPath, string Method)
{
    /// <summary>As in a certificate: a.example. is a.example.</summary>
    public string Host { get; init; } = Host.TrimEnd('.');

    /// <summary>The path that rules match.</summary>
    public string Path { get; private init; } = RequestTarget.ForRouting(EncodedPath);

    public bool IsHttps { get; init; }

    /// <summary>Needed only where <see cref="RouteTable.AsksDetails"/>.</summary>
    public IRequestDetails? Details { get; init; }

    /// <summary>Whether applications may read the request in more than one way.</summary>
    internal bool IsAmbiguous => EncodedPath.Contains('%', StringComparison.Ordinal) || Details?.OtherReading is not null;

    /// <summary>This one first, then those of applications for which /x/..%2Fadmin, or even /x/..%252Fadmin, is /admin.</summary>
    internal IEnumerable<RequestHead> Readings()
    {
        var (head, once) = (this, RequestTarget.Decode(EncodedPath));
        string[] paths = [Path, RequestTarget.Clean(once), RequestTarget.Clean(RequestTarget.Decode(once))];
        IRequestDetails?[] details = Details?.OtherReading is { } other ? [Details, other] : [Details];
        return paths.Distinct().SelectMany(_ => details, (path, detail) => head with { Path = path, Details = detail });
    }
}

/// <summary>What few rules ask for.</summary>
public interface IRequestDetails
{
    IPAddress? Client { get; }

    /// <summary>The details for an application that splits the query differently; null if that changes nothing.</summary>
    IRequestDetails? OtherReading => null;

    /// <returns>Empty if there is none.</returns>
    IReadOnlyList<string?> Header(string name);

    /// <returns>Empty if there is none.</returns>
    IReadOnlyList<string?> Query(string name);
}
