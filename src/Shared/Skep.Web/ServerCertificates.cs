using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Web;

public static class ServerCertificates
{
    /// <summary>Prepares a certificate for TLS handshakes, which then send the chain as the CA gave it.</summary>
    /// <remarks>
    /// .NET builds its own chain, up to the first root that it trusts. With the machine's roots, that drops a
    /// cross-signed root whose self-signed twin is among them. Older clients need the cross-signed one.
    /// </remarks>
    /// <param name="chain">The certificate, and then its issuers.</param>
    public static SslStreamCertificateContext ContextOf(X509Certificate2 withKey, X509Certificate2Collection chain)
    {
        ArgumentNullException.ThrowIfNull(chain);
        var trust = SslCertificateTrust.CreateForX509Collection(new X509Certificate2Collection(chain[^1]));
        return SslStreamCertificateContext.Create(withKey, chain, offline: true, trust);
    }
}
