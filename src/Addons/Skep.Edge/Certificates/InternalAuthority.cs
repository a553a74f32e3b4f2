using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Edge.Certificates;

/// <summary>The cluster's own authority, for names that no public one can serve. People install its root certificate on their machines.</summary>
/// <param name="root">Its certificate, as PEM.</param>
/// <param name="key">Its key, as PEM.</param>
internal sealed class InternalAuthority(string root, string key)
{
    private const int SerialBytes = 16;

    private static readonly TimeSpan RootLife = TimeSpan.FromDays(3650);
    private static readonly TimeSpan Life = TimeSpan.FromDays(90);

    /// <summary>Clocks differ.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromHours(1);

    private static readonly string[] InnerEnds = [".internal", ".local", ".localhost", ".test", ".lan", ".home.arpa", ".invalid", ".example"];

    /// <summary>Whether a name exists only inside: no public authority gives a certificate for it.</summary>
    public static bool IsInner(string host) => !host.Contains('.', StringComparison.Ordinal) || InnerEnds.Any(end => host.EndsWith(end, StringComparison.OrdinalIgnoreCase));

    /// <returns>The certificate and its key, as PEM.</returns>
    public static (string Root, string Key) Make(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(string.Create(CultureInfo.InvariantCulture, $"CN=Skep edge {now:yyyy-MM-dd}"), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: true, pathLengthConstraint: 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var root = request.CreateSelfSigned(now - Tolerance, now + RootLife);
        return (root.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    /// <returns>A certificate for the name, and its key, as PEM.</returns>
    public string Give(string host, DateTimeOffset now)
    {
        using var issuer = X509Certificate2.CreateFromPem(root, key);
        using var own = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(new X500DistinguishedName(""), own, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        // A certificate without a subject must say that its names count.
        request.CertificateExtensions.Add(names.Build(critical: true));
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: false, hasPathLengthConstraint: false, pathLengthConstraint: 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        // The CA may have been made after the caller read the time.
        var notBefore = new[] { now - Tolerance, issuer.NotBefore }.Max();
        using var certificate = request.Create(issuer, notBefore, new[] { now + Life, issuer.NotAfter }.Min(), RandomNumberGenerator.GetBytes(SerialBytes));
        return $"{certificate.ExportCertificatePem()}\n{own.ExportPkcs8PrivateKeyPem()}";
    }
}
