using Skep.Edge.Certificates;
using Skep.Routes;

namespace Skep.Edge;

/// <summary>What the control tells the edges.</summary>
/// <param name="Version">Changes with the content.</param>
public sealed record EdgeNews(string Version, IReadOnlyList<RoutedService> Services, IReadOnlyList<SealedCertificate> Certificates)
{
    /// <summary>Null from a controller of 0.2.0.</summary>
    public ProxySettings? Settings { get; init; }

    /// <summary>The services whose name is also an alias of another service, so that DNS mixes their tasks.</summary>
    public IReadOnlyList<string>? Shadowed { get; init; }
}

/// <summary>The options that edges take over without a restart.</summary>
public sealed record ProxySettings
{
    public bool HasAccessLog { get; init; }

    /// <summary>Whether every HTTP request is redirected if an HTTPS route matches it.</summary>
    public bool RedirectsHttp { get; init; }

    /// <summary>The addresses and ranges whose X-Forwarded and PROXY protocol headers count.</summary>
    public IReadOnlyList<string>? TrustedProxies { get; init; }

    /// <summary>The hostname whose certificate is used for unknown names; null for a self-signed one.</summary>
    public string? DefaultCertificate { get; init; }
}

/// <summary>What the controller knows of a service's tasks.</summary>
/// <param name="All">Their addresses; null if there is no need to know them.</param>
/// <param name="Near">Those in the site of the edge that asks.</param>
internal sealed record TaskPlaces(IReadOnlyList<string>? All, IReadOnlyList<string>? Near);
