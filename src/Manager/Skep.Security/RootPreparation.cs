using Skep.Wire;

namespace Skep.Security;

/// <summary>
/// Adds the new root CA to every update of the cluster before it reaches the leader's loop. This needs keys and external CAs, for which the loop must not wait. The
/// result is valid only for the cluster version that the update names, and the loop refuses the update for any other.
/// </summary>
/// <param name="manager">Receives the prepared updates, and all other inputs unchanged.</param>
public sealed class RootPreparation(IManager manager, RootChange change) : IManager
{
    public ManagerSelf Self => manager.Self;

    public StateStore Store => manager.Store;

    public bool IsLeader => manager.IsLeader;

    public System.Threading.Tasks.Task ReadBarrierAsync(CancellationToken cancellation = default) => manager.ReadBarrierAsync(cancellation);

    public async Task<TReply> SubmitAsync<TReply>(Input<TReply> input, CancellationToken cancellation = default)
    {
        if (input is not ControlCall { Request: UpdateClusterRequest { Spec.CaConfig: { } wanted } update } call
            || Store.Read(state => state.Cluster) is not { } present || present.Meta.Version.Index != update.ClusterVersion?.Index)
        {
            return await manager.SubmitAsync(input, cancellation).ConfigureAwait(false);
        }
        var prepared = update.Clone();
        prepared.RootCa = await change.PrepareAsync(present, wanted, cancellation).ConfigureAwait(false);
        return await manager.SubmitAsync((Input<TReply>)(Input)(call with { Request = prepared }), cancellation).ConfigureAwait(false);
    }
}
