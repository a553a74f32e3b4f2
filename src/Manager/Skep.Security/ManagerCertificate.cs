using System.Net.Security;
using Skep.Leader.Certificates;
using Skep.Security.Keys;
using Skep.Wire;

namespace Skep.Security;

/// <summary>
/// The certificate that this skepd presents on the cluster port and to other managers. A standby has a worker's certificate. The engine on the same host has another
/// certificate, as a worker. A renewed certificate is used without a restart.
/// </summary>
public sealed class ManagerCertificate
{
    private readonly CertificateFiles _files;
    private volatile Loaded _loaded;
    private volatile ByteString _rootPem;

    private ManagerCertificate(CertificateFiles files)
    {
        _files = files;
        Keys = files.Keys;
        _loaded = Load(files);
        _rootPem = ByteString.CopyFrom(files.ReadRoot());
    }

    /// <summary>This manager's id, and the cluster's.</summary>
    public NodeIdentity Identity => _loaded.Identity;

    /// <summary>The store of the private key and this manager's other secrets.</summary>
    public ManagerKeys Keys { get; }

    /// <summary>The roots that the cluster trusts: its root, and the next one too while the root rotates. <see cref="Trust"/> replaces them.</summary>
    public ByteString RootPem => _rootPem;

    /// <summary>The present certificate with its private key. Read this again for each new connection.</summary>
    public X509Certificate2 Certificate => _loaded.Certificate;

    /// <summary>The present certificate with its intermediates, for TLS connections.</summary>
    public SslStreamCertificateContext Context => _loaded.Context;

    public CertificateLife Life => new(Certificate.NotBefore, Certificate.NotAfter);

    /// <summary>Whether the certificate is past half of its lifetime, or is not valid yet. Engines use the same rule.</summary>
    public bool IsRenewalDue(DateTimeOffset now) => now < Certificate.NotBefore || now > Certificate.NotBefore + ((Certificate.NotAfter - Certificate.NotBefore) * ManagerCertificateRenewal.Earliest);

    /// <summary>Signs a new manager's certificate with the cluster's root, and stores it.</summary>
    public static ManagerCertificate Create(string directory, ManagerKeys keys, RootCertificateAuthority root, NodeIdentity identity, TimeSpan lifetime, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(root);
        var files = new CertificateFiles(directory, keys);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var pem = root.Sign(new PublicKey(key), identity, lifetime, now);
        files.WriteRoot(root.CertificatePem.Span);
        files.Write(pem.Span, key.ExportECPrivateKeyPem() + "\n");
        return new ManagerCertificate(files);
    }

    /// <summary>Whether this root itself has signed the certificate, without an intermediate.</summary>
    public bool IsOf(ByteString rootPem, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(rootPem);
        return ClusterRoots.Parse(rootPem.Span).Check(Certificate, now) is null;
    }

    /// <summary>Stores the certificate that another manager signed for this one.</summary>
    /// <exception cref="InvalidManagerCertificateException">The certificate does not have a node's identity.</exception>
    public static ManagerCertificate Install(string directory, ManagerKeys keys, ReadOnlySpan<byte> rootPem, ReadOnlySpan<byte> certificatePem, ECDsa key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var files = new CertificateFiles(directory, keys);
        files.WriteRoot(rootPem);
        files.Write(certificatePem, key.ExportECPrivateKeyPem() + "\n");
        return new ManagerCertificate(files);
    }

    /// <summary>Loads the stored certificate, even an expired one, so that it can be renewed.</summary>
    /// <param name="unlockKey">The cluster's unlock key; empty when it is not known.</param>
    /// <exception cref="InvalidManagerCertificateException">The certificate or its key is missing or damaged.</exception>
    /// <exception cref="ManagerLockedException">The keys are locked, and the unlock key is missing or wrong.</exception>
    public static ManagerCertificate Load(string directory, ReadOnlyMemory<byte> unlockKey) =>
        new(new CertificateFiles(directory, ManagerKeys.Open(directory, unlockKey)));

    /// <summary>Stores a renewed certificate, and uses it for new connections. Open connections keep the old one.</summary>
    /// <param name="certificatePem">The certificate, followed by its intermediates.</param>
    public void Replace(ByteString certificatePem, string keyPem)
    {
        ArgumentNullException.ThrowIfNull(certificatePem);
        _files.Write(certificatePem.Span, keyPem);
        // The old certificate is not disposed, because a handshake may still use it.
        _loaded = Load(_files);
    }

    /// <summary>Stores the roots that the cluster trusts.</summary>
    public void Trust(ByteString rootPem)
    {
        ArgumentNullException.ThrowIfNull(rootPem);
        if (rootPem.Equals(RootPem))
            return;
        _files.WriteRoot(rootPem.Span);
        _rootPem = rootPem;
    }

    /// <summary>Returns the certificate with its intermediates, and its private key, in PEM. Both are secret. Backups have them if the cluster cannot sign.</summary>
    public (string CertificatePem, string KeyPem) Export()
    {
        using var key = Certificate.GetECDsaPrivateKey() ?? throw new InvalidManagerCertificateException("the manager's certificate has no ECDSA key");
        return (_files.ReadPem(), key.ExportECPrivateKeyPem());
    }

    private static Loaded Load(CertificateFiles files)
    {
        var certificate = files.Read();
        return new Loaded(certificate, files.ReadIntermediates());
    }

    private sealed class Loaded(X509Certificate2 certificate, X509Certificate2Collection intermediates)
    {
        public X509Certificate2 Certificate { get; } = certificate;

        public NodeIdentity Identity { get; } = NodeIdentity.FromSubject(certificate.SubjectName)
            ?? throw new InvalidManagerCertificateException("swarm-node.crt is not a certificate of a swarm");

        // All intermediates were loaded with the certificate, so nothing is downloaded.
        public SslStreamCertificateContext Context { get; } = SslStreamCertificateContext.Create(certificate, intermediates, offline: true);
    }
}
