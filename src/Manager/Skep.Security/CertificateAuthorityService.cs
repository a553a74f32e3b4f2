using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Security;

/// <summary>SwarmKit's CA service, which returns the root certificate and the unlock key.</summary>
public sealed class CertificateAuthorityService(IManager manager) : CA.CABase
{
    /// <summary>Any caller may ask. A new node compares the certificate with the digest in its join token.</summary>
    public override Task<GetRootCACertificateResponse> GetRootCACertificate(GetRootCACertificateRequest request, ServerCallContext context) =>
        Task.FromResult(new GetRootCACertificateResponse
        {
            Certificate = manager.Store.Read(state => state.Cluster?.RootCa.CaCert) ?? throw RpcErrors.NoCluster(),
        });

    /// <summary>Only managers may ask. With this key, a new manager locks its own keys before it first writes them to disk. It is empty while autolock is off.</summary>
    public override Task<GetUnlockKeyResponse> GetUnlockKey(GetUnlockKeyRequest request, ServerCallContext context)
    {
        var cluster = manager.Store.Read(state => state.Cluster) ?? throw RpcErrors.NoCluster();
        return Task.FromResult(new GetUnlockKeyResponse { UnlockKey = UnsafeByteOperations.UnsafeWrap(UnlockKey.Of(cluster)), Version = cluster.Meta.Version.Clone() });
    }
}
