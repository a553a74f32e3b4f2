using Skep.Wire;

namespace Skep.Security;

internal static class PresentCluster
{
    /// <summary>
    /// Returns the cluster after all changes that are committed now. Services that issue certificates need this: a certificate from an old root is useless, and an old
    /// token may let in a node that must no longer join.
    /// </summary>
    /// <exception cref="RpcException">Unavailable: no leader answered, or there is no cluster yet.</exception>
    public static async Task<Cluster> PresentClusterAsync(this IManager manager, CancellationToken cancellation)
    {
        try
        {
            await manager.ReadBarrierAsync(cancellation).ConfigureAwait(false);
        }
        catch (ControlException e)
        {
            throw e.ToRpc();
        }
        return manager.Store.Read(state => state.Cluster) ?? throw RpcErrors.NoCluster();
    }
}
