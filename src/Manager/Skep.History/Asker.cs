using System.Net;
using System.Security.Cryptography.X509Certificates;
using Skep.Docker.Access;

namespace Skep.History;

/// <summary>How sure a manager is that a user has not been revoked.</summary>
public enum Standing
{
    Confirmed,

    /// <summary>The manager has no quorum, so it may have missed a revocation. Its state is no newer than its list of users.</summary>
    Unconfirmed,

    /// <summary>The host has only an old copy of the list: it is locked, starting, or no manager any more.</summary>
    Unknown,
}

/// <summary>Who asked for a change.</summary>
/// <param name="By">The name of the person, or "somebody".</param>
/// <param name="From">The address from which the request came; null for this host.</param>
public sealed record Asker(string By, string? From)
{
    /// <summary>The request header by which skepd's own page says for whom it asks. From other processes it is not taken.</summary>
    public const string Header = "Skep-Asker";

    public static Asker Somebody { get; } = new("somebody", null);

    public Permit Permit { get; init; } = Permit.All;

    public Standing Standing { get; init; }

    /// <summary>What a lease's stamp records of the certificate, token or socket; null if it could not be checked later.</summary>
    public string? Credential { get; init; }

    /// <summary>The same with the least role.</summary>
    public Asker AsViewer() => this with { Permit = Permit.Of(Permit.NameOf(Role.Viewer), Permit.Namespace is "" ? null : Permit.Namespace) };

    /// <summary>Whoever is at the other end of a network connection.</summary>
    /// <param name="certificate">The client's certificate, whose subject is a person.</param>
    /// <exception cref="FormatException">The certificate names no valid role.</exception>
    public static Asker Of(X509Certificate2? certificate, IPAddress? address) =>
        new(certificate?.GetNameInfo(X509NameType.SimpleName, forIssuer: false) is { Length: > 0 } name ? name : Somebody.By, address?.ToString())
        {
            Permit = certificate is null ? Permit.All : PersonCertificate.PermitOf(certificate),
        };

    /// <param name="header">The text of <see cref="ToHeader"/>.</param>
    public static Asker Parse(string header)
    {
        ArgumentNullException.ThrowIfNull(header);
        var parts = header.Split(' ', 2);
        return new(parts.Length > 1 ? Uri.UnescapeDataString(parts[1]) : Somebody.By, parts[0].Length > 0 ? parts[0] : null);
    }

    public string ToHeader() => $"{From} {Uri.EscapeDataString(By)}";
}
