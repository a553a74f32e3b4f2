using Skep.Leader.Replicas;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Dispatch;

/// <summary>Serves the agents of replicated volumes. The server has checked the caller's certificate.</summary>
public sealed class ReplicasService(IManager manager, TimeProvider time) : Replicas.ReplicasBase
{
    public const int MaxMessageBytes = 16 << 10;

    /// <summary>The bytes that a request takes from its node's allowance, since it may be written to the log.</summary>
    private const int RequestCost = 1 << 10;

    private readonly NodeAllowances _allowances = new();

    public override Task<ListReplicasResponse> List(ListReplicasRequest request, ServerCallContext context)
    {
        var node = context.GetNode().NodeId;
        return Task.FromResult(manager.Store.Read(state => new ListReplicasResponse
        {
            VolumeIds = { from one in state.Replicas.Values where one.Owner.NodeId == node || one.Standby.NodeId == node select one.Id },
            Images = { ReplicaTasks.ImagesFor(state, node) },
        }));
    }

    public override async Task<ReplicaAnswer> Report(ReplicaReport request, ServerCallContext context)
    {
        request.NodeId = context.GetNode().NodeId;
        // Other nodes cannot make the leader work.
        if (!manager.Store.Read(state => state.Replicas.ContainsKey(request.VolumeId)))
            return new();
        if (request.Request != ReplicaReport.Types.Request.None)
            await Task.Delay(_allowances.Spend(request.NodeId, RequestCost, time.GetElapsedTime(0)), time, context.CancellationToken);
        return await manager.CallAsync<ReplicaAnswer>(request, context.CancellationToken).OrRefusalAsync();
    }
}
