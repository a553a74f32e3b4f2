using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Skep.Wire;

/// <summary>The root certificates that a cluster's members trust. The operating system's roots are never used.</summary>
public sealed class ClusterRoots
{
    private readonly X509Certificate2Collection _roots = [];

    private ClusterRoots(byte[] pem) => Pem = pem;

    /// <summary>The certificates in PEM, as managers send them.</summary>
    public ReadOnlyMemory<byte> Pem { get; }

    /// <summary>Reads one or more root certificates.</summary>
    /// <exception cref="FormatException">The text has no certificate, or one cannot be read.</exception>
    public static ClusterRoots Parse(ReadOnlySpan<byte> pem)
    {
        var roots = new ClusterRoots(pem.ToArray());
        try
        {
            roots._roots.ImportFromPem(Encoding.UTF8.GetString(pem));
        }
        catch (CryptographicException e)
        {
            throw new FormatException("invalid root certificates", e);
        }
        return roots._roots.Count > 0 ? roots : throw new FormatException("no valid root CA certificates found");
    }

    /// <summary>Returns null when a root has signed the certificate and it is valid now; else why it is not trusted, in Go's words.</summary>
    /// <param name="intermediates">The intermediates that the peer sent. During a rotation this is the new root, signed by the old one.</param>
    public string? Check(X509Certificate2 certificate, DateTimeOffset now, X509Certificate2Collection? intermediates = null)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        using var chain = new X509Chain { ChainPolicy = Policy(now) };
        if (intermediates is not null)
            chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        return chain.Build(certificate) ? null : Flaw(chain);
    }

    /// <summary>Returns the rules for building a chain, for TLS options.</summary>
    public X509ChainPolicy Policy(DateTimeOffset now)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            // Nothing is downloaded for a certificate that is not trusted yet. There are no revocation lists, because the managers know the removed nodes.
            DisableCertificateDownloads = true,
            RevocationMode = X509RevocationMode.NoCheck,
            VerificationTime = now.UtcDateTime,
        };
        policy.CustomTrustStore.AddRange(_roots);
        return policy;
    }

    /// <summary>Returns why a chain is not trusted.</summary>
    public static string Flaw(X509Chain chain)
    {
        ArgumentNullException.ThrowIfNull(chain);
        var flaws = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status);
        if ((flaws & (X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.NotSignatureValid)) != 0)
            return "certificate signed by unknown authority";
        if ((flaws & X509ChainStatusFlags.NotTimeValid) != 0)
            return "certificate has expired or is not yet valid";
        return $"certificate is not valid ({flaws})";
    }
}
