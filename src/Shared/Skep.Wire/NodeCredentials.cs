using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Skep.Wire;

/// <summary>What makes an agent a node of a cluster: its certificate with its key, and the roots that it trusts.</summary>
public sealed class NodeCredentials
{
    /// <param name="certificatePem">The certificate, followed by intermediates.</param>
    /// <exception cref="FormatException">The certificate is not a node's, or does not belong to the key.</exception>
    public NodeCredentials(ReadOnlySpan<byte> certificatePem, ECDsa key, ClusterRoots roots)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(roots);
        try
        {
            Intermediates.ImportFromPem(Encoding.UTF8.GetString(certificatePem));
            using var withoutKey = Intermediates[0];
            Certificate = withoutKey.CopyWithPrivateKey(key);
            Intermediates.RemoveAt(0);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new FormatException("the manager answered with a certificate that cannot be used", e);
        }
        Identity = NodeIdentity.FromSubject(Certificate.SubjectName) ?? throw new FormatException("the manager answered with a certificate that is not a node's");
        Roots = roots;
        // Create builds a chain to find the certificates that belong to it. The system's hundreds of roots are left out, because they take most of the time.
        var trust = SslCertificateTrust.CreateForX509Collection(roots.Policy(default).CustomTrustStore);
        TlsContext = SslStreamCertificateContext.Create(Certificate, Intermediates, offline: true, trust);
    }

    public X509Certificate2 Certificate { get; }

    /// <summary>The certificates that are shown with it. While the cluster's root rotates, they link the next root to the present one.</summary>
    public X509Certificate2Collection Intermediates { get; } = [];

    public NodeIdentity Identity { get; }

    public ClusterRoots Roots { get; }

    /// <summary>The certificate for TLS. It is made only once, because each connection shows the same.</summary>
    public SslStreamCertificateContext TlsContext { get; }
}
