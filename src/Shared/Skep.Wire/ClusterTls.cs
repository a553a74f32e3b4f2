using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Wire;

/// <summary>The TLS settings with which an engine connects to a manager: 1.2 or newer, trusting only the cluster's root.</summary>
public static class ClusterTls
{
    /// <summary>For a request of the root certificate. The manager is not verified, but its answer is, by the token's digest.</summary>
    public static SslClientAuthenticationOptions Unverified() => Options(null, NoRoots(), static (_, certificate, _, _) => certificate is not null);

    /// <summary>For a newcomer, which has no certificate yet.</summary>
    /// <param name="time">The clock, for the validity of the manager's certificate.</param>
    public static SslClientAuthenticationOptions ForNewcomer(ClusterRoots roots, TimeProvider time) => Options(null, Rules(roots, time), Verify(NodeIdentity.CaName));

    /// <summary>For all other calls, with the node's certificate.</summary>
    /// <param name="time">The clock, for the validity of the manager's certificate.</param>
    public static SslClientAuthenticationOptions ForNode(NodeCredentials credentials, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(credentials);
        return Options(credentials.TlsContext, Rules(credentials.Roots, time), Verify(NodeIdentity.ManagerUnit));
    }

    // TLS always builds a chain. The system's hundreds of roots are left out: they are of no use here, and would take most of a handshake's time.
    private static X509ChainPolicy NoRoots() => new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };

    private static X509ChainPolicy Rules(ClusterRoots roots, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(roots);
        ArgumentNullException.ThrowIfNull(time);
        return roots.Policy(time.GetUtcNow());
    }

    // TLS has built the chain with the given policy. The server is addressed by its IP but known by the role in its certificate, so the name is checked here.
    private static RemoteCertificateValidationCallback Verify(string serverName) => (_, certificate, _, errors) =>
        certificate is X509Certificate2 presented && presented.MatchesHostname(serverName) && (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;

    private static SslClientAuthenticationOptions Options(SslStreamCertificateContext? certificate, X509ChainPolicy rules, RemoteCertificateValidationCallback verify) => new()
    {
        ApplicationProtocols = [SslApplicationProtocol.Http2],
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        RemoteCertificateValidationCallback = verify,
        CertificateChainPolicy = rules,
        ClientCertificateContext = certificate,
        // Newcomers share TLS contexts, which saves most of the work of their handshakes. A node with a certificate has one connection at a time, so its
        // context would only take memory.
        AllowTlsResume = certificate is null,
    };
}
