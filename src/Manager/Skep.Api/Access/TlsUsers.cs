using System.Security.Cryptography.X509Certificates;
using Skep.History;

namespace Skep.Api.Access;

/// <summary>The users that skep access made, as one source lists them: the cluster's state, or the CA file.</summary>
/// <param name="Standing">How far that source can be believed.</param>
internal sealed record TlsUsers(IEnumerable<X509Certificate2> Certificates, Standing Standing)
{
    /// <summary>Such a certificate has no CA, so it counts only while it is listed itself.</summary>
    public static bool IsPersonal(X509Certificate2 certificate) =>
        certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData)
        && certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => !constraints.CertificateAuthority);

    public X509Certificate2? Find(X509Certificate2 client, DateTimeOffset now) =>
        Find(listed => listed.RawDataMemory.Span.SequenceEqual(client.RawDataMemory.Span), now);

    public X509Certificate2? Find(string token, DateTimeOffset now)
    {
        var unit = PersonCertificate.UnitOfToken(token);
        return Find(listed => PersonCertificate.TokenUnitOf(listed) == unit, now);
    }

    public X509Certificate2? Find(Func<X509Certificate2, bool> matches, DateTimeOffset now) =>
        Certificates.FirstOrDefault(listed => matches(listed) && now >= listed.NotBefore && now <= listed.NotAfter);
}
