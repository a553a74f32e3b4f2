using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;

namespace Skep.Leader.Certificates;

/// <summary>The root that signs the members' certificates. Two roots often have the same name, so the key identifies it too.</summary>
/// <param name="Subject">The subject name in DER.</param>
/// <param name="PublicKey">The subject public key info in DER.</param>
public sealed record CertificateIssuer(ByteString Subject, ByteString PublicKey)
{
    /// <summary>The issuer of new certificates. During a rotation this is the next root.</summary>
    /// <exception cref="CryptographicException">The root's certificate cannot be read.</exception>
    public static CertificateIssuer Of(Wire.RootCA root)
    {
        ArgumentNullException.ThrowIfNull(root);
        return Of(root.RootRotation?.CaCert ?? root.CaCert);
    }

    /// <summary>The issuer with this certificate.</summary>
    /// <exception cref="CryptographicException">The certificate cannot be read.</exception>
    public static CertificateIssuer Of(ByteString certificatePem)
    {
        ArgumentNullException.ThrowIfNull(certificatePem);
        using var certificate = X509Certificate2.CreateFromPem(certificatePem.ToStringUtf8());
        return new CertificateIssuer(ByteString.CopyFrom(certificate.SubjectName.RawData), ByteString.CopyFrom(certificate.PublicKey.ExportSubjectPublicKeyInfo()));
    }

    /// <summary>The TLS info that a member with a certificate of this issuer reports.</summary>
    /// <param name="trusted">The root that the member trusts, in PEM.</param>
    public Wire.NodeTLSInfo TlsInfo(ByteString trusted) => new() { TrustRoot = trusted, CertIssuerSubject = Subject, CertIssuerPublicKey = PublicKey };

    /// <summary>True if the member reports a certificate of this issuer.</summary>
    public bool HasIssued(Wire.NodeTLSInfo? member) =>
        member is not null && Subject.Equals(member.CertIssuerSubject) && PublicKey.Equals(member.CertIssuerPublicKey);
}
