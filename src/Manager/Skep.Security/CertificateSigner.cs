using Skep.Security.External;
using Skep.Wire;
using Certificate = Skep.Wire.Certificate;

namespace Skep.Security;

/// <summary>Signs members' certificates with the root of their cluster, or has them signed by the cluster's external CAs.</summary>
/// <param name="certificate">This manager's certificate, which external CAs ask for.</param>
public sealed class CertificateSigner(ManagerCertificate certificate, TimeProvider time) : IDisposable
{
    private readonly Lock _loading = new();
    private readonly ExternalAuthority _external = new(certificate, time);
    private RootCertificateAuthority? _root;

    /// <summary>Signs an engine's certificate, and returns it in the form that the state keeps, as ISSUED.</summary>
    /// <exception cref="InvalidSigningRequestException">The signing request is not acceptable.</exception>
    /// <exception cref="InvalidRootException">The cluster's own root cannot be used.</exception>
    /// <exception cref="ExternalAuthorityException">The cluster's external CAs do not sign.</exception>
    public async Task<Certificate> IssueAsync(Cluster cluster, ByteString csr, string nodeId, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return new Certificate
        {
            Role = NodeRole.Worker,
            Csr = csr,
            Cn = nodeId,
            Status = new IssuanceStatus { State = IssuanceStatus.Types.State.Issued },
            Certificate_ = await SignAsync(cluster, csr, new NodeIdentity(nodeId, NodeRole.Worker, cluster.Id), cancellation).ConfigureAwait(false),
        };
    }

    /// <summary>Signs a member's certificate. Returns it in PEM, followed by the cross-signed next root while the root rotates.</summary>
    /// <exception cref="InvalidSigningRequestException">The signing request is not acceptable.</exception>
    /// <exception cref="InvalidRootException">The cluster's own root cannot be used.</exception>
    /// <exception cref="ExternalAuthorityException">The cluster's external CAs do not sign.</exception>
    public async Task<ByteString> SignAsync(Cluster cluster, ByteString csr, NodeIdentity identity, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(csr);
        ArgumentNullException.ThrowIfNull(identity);
        var request = SigningRequest.Parse(csr.Span);
        var root = IssuingRoot.Of(cluster);
        var signed = await SignExternallyAsync(cluster, root, csr, request.PublicKey, identity, cancellation).ConfigureAwait(false)
            ?? RootOf(root).Sign(request.PublicKey, identity, ClusterFactory.NodeCertificateLifetime(cluster.Spec), time.GetUtcNow());
        return root.IntermediatesPem.IsEmpty ? signed : ByteString.CopyFrom([.. signed.Span, .. root.IntermediatesPem.Span]);
    }

    public void Dispose()
    {
        _root?.Dispose();
        _external.Dispose();
    }

    /// <summary>Returns null when the cluster's own key must sign.</summary>
    private async Task<ByteString?> SignExternallyAsync(Cluster cluster, IssuingRoot root, ByteString csr, PublicKey key, NodeIdentity identity, CancellationToken cancellation)
    {
        if (root.Urls.Count == 0)
            return null;
        try
        {
            return await _external.SignAsync(root, ClusterRoots.Parse(IssuingRoot.TrustedBy(cluster.RootCa).Span), csr, key, identity, cancellation).ConfigureAwait(false);
        }
        catch (ExternalAuthorityException e) when (e.IsUnreachable && !root.KeyPem.IsEmpty)
        {
            // The cluster has the key too, so it signs itself. Stock would wait for the external CA for ever.
            return null;
        }
    }

    private RootCertificateAuthority RootOf(IssuingRoot root)
    {
        if (root.KeyPem.IsEmpty)
            throw new InvalidRootException("no valid signer found: the root's key is with an external CA, and none is configured for it");
        lock (_loading)
        {
            // The old root is not disposed, because another call may be signing with it.
            if (_root is null || !_root.CertificatePem.Equals(root.CertificatePem) || !_root.KeyPem.Equals(root.KeyPem))
                _root = RootCertificateAuthority.Load(root.CertificatePem, root.KeyPem);
            return _root;
        }
    }
}
