using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Edge.Certificates;

namespace Skep.EdgeParity.Lab;

internal static class TestCertificate
{
    /// <summary>A self-signed certificate with its key.</summary>
    public static string Pem(string host)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    public static SealedCertificate Sealed(string host, byte[] key) =>
        new(host, DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1), SealedCertificate.Seal(key, Pem(host)));
}
