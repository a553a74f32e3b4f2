using Skep.Routes;

namespace Skep.Edge.Certificates;

/// <summary>Who gives certificates.</summary>
/// <param name="Directory">The address of an ACME directory, or <see cref="Inside"/> for the cluster's own authority.</param>
/// <param name="Email">Where the authority reaches somebody; null if it need not.</param>
public sealed record Authority(Uri Directory, string? Email = null)
{
    public static readonly Uri LetsEncrypt = new("https://acme-v02.api.letsencrypt.org/directory");

    /// <summary>It gives certificates that no browser trusts.</summary>
    public static readonly Uri Staging = new("https://acme-staging-v02.api.letsencrypt.org/directory");

    /// <summary>The cluster's own authority, for all names.</summary>
    public static readonly Uri Inside = new($"skep:{KeptCertificate.Internal}");

    /// <summary>For a CA that accepts only its customers.</summary>
    public ExternalAccount? Account { get; init; }

    /// <summary>Whether it serves just names that all the world knows.</summary>
    public bool IsPublic => Directory.Host.EndsWith(".letsencrypt.org", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether it is neither Let's Encrypt nor the cluster's own CA.</summary>
    public bool IsCustom => !IsPublic && Directory != Inside;

    /// <summary>Who issues the certificates of these names, for a plan. Without names, those of later routes are meant.</summary>
    public string Describe(IReadOnlyList<string> hosts) =>
        Directory == Inside || (hosts.Count > 0 && hosts.All(host => Of(host) == KeptCertificate.Internal))
            ? "the cluster's internal CA"
            : $"{Directory.Host}, whose terms of service you accept";

    /// <summary>Who gives the certificate of a name, as certificates say it (<see cref="KeptCertificate.By"/>).</summary>
    public string Of(string host) => Directory == Inside || (IsPublic && InternalAuthority.IsInner(host)) ? KeptCertificate.Internal : Directory.AbsoluteUri;
}
