using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Hosts.Access;

/// <summary>Makes the certificates for Docker APIs with TLS: one CA for the hosts, and one certificate that stands for itself for each person.</summary>
internal static class Certificates
{
    private const int AuthorityDays = 3650;

    /// <summary>A clock that is behind must not refuse what was made a moment ago.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromHours(1);

    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    public static (string Certificate, string Key) Authority(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=skep access", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: true, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return SelfSigned(request, key, now, AuthorityDays);
    }

    /// <param name="units">What its subject says besides the name.</param>
    public static (string Certificate, string Key) Person(string name, IEnumerable<string> units, DateTimeOffset now, int days)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(Named(name, units), key, HashAlgorithmName.SHA256);
        // Servers find it in their list of CAs, but it can sign nothing.
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: false, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([ClientAuthentication], critical: false));
        return SelfSigned(request, key, now, days);
    }

    /// <param name="names">The host names and addresses by which clients reach the host.</param>
    public static (string Certificate, string Key) Host(string authority, string authorityKey, IEnumerable<string> names, DateTimeOffset now, int days)
    {
        using var signer = X509Certificate2.CreateFromPem(authority, authorityKey);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var all = names.Distinct().ToList();
        var request = new CertificateRequest(Named(all[0]), key, HashAlgorithmName.SHA256);
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in all)
        {
            if (IPAddress.TryParse(name, out var address))
                alternatives.AddIpAddress(address);
            else
                alternatives.AddDnsName(name);
        }
        request.CertificateExtensions.Add(alternatives.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: false, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([ServerAuthentication], critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(signer, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        var end = now.AddDays(days);
        // The CA may have been made on a machine whose clock is ahead.
        var start = new[] { now - ClockTolerance, signer.NotBefore }.Max();
        using var certificate = request.Create(signer, start, end < signer.NotAfter ? end : signer.NotAfter, RandomNumberGenerator.GetBytes(16));
        return (certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    private static (string Certificate, string Key) SelfSigned(CertificateRequest request, ECDsa key, DateTimeOffset now, int days)
    {
        using var certificate = request.CreateSelfSigned(now - ClockTolerance, now.AddDays(days));
        return (certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    private static X500DistinguishedName Named(string name, params IEnumerable<string> units)
    {
        var builder = new X500DistinguishedNameBuilder();
        // The field takes 64 letters.
        builder.AddCommonName(name.Length <= 64 ? name : name[..64]);
        foreach (var unit in units)
            builder.AddOrganizationalUnitName(unit);
        return builder.Build();
    }
}
