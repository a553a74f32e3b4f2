using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Docker.Access;

namespace Skep.Hosts.Access;

/// <summary>A user's new certificate and key in PEM, and the token if there is one. The cluster keeps only the certificate.</summary>
public sealed record Credential(string Certificate, string Key, string? Token)
{
    public static Credential Issue(Grant grant, DateTimeOffset now) =>
        Issue(grant, now, grant.HasToken ? RandomNumberGenerator.GetHexString(48, lowercase: true) : null);

    internal static Credential Issue(Grant grant, DateTimeOffset now, string? token)
    {
        string?[] units =
        [
            grant.Permit == Permit.All ? null : PersonCertificate.UnitOf(grant.Permit),
            token is null ? null : PersonCertificate.UnitOfToken(token),
        ];
        var (certificate, key) = Certificates.Person(grant.Name, units.OfType<string>(), now, grant.Days);
        return new(certificate, key, token);
    }

    /// <summary>See <see cref="UserList.Credentials"/>.</summary>
    public string Listed => UserList.CredentialOf(PersonCertificate.ReadAll(Certificate)[0]);

    internal static string NameIn(X509Certificate2 certificate) => certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
}
