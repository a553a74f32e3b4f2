using Skep.Docker;
using Skep.Planning;

namespace Skep.Stacks.Engine;

/// <summary>Keeps the plan's nodes up to date during a deployment. It reads only those that it is asked for.</summary>
internal sealed class NodeStates(DeployContext context, ClusterFacts planned)
{
    /// <summary>The cluster as the plan saw it, with the nodes as they were last read. A removed node counts as down.</summary>
    public ClusterFacts Cluster { get; private set; } = planned;

    public async Task RefreshAsync(IEnumerable<Types.Task> tasks, CancellationToken cancellation)
    {
        var ids = tasks.Select(task => task.NodeID).ToHashSet();
        var present = await context.Api.Nodes.ListAnyAsync(Filter.Id, ids, cancellation);
        var removed = ids.Except(present.Select(node => node.ID)).Select(Cluster.FindNode).OfType<Types.Node>().Select(AsDown);
        var changed = present.Concat(removed).Where(node => Cluster.FindNode(node.ID) is not { } known
            || (known.Status.State, known.Spec.Availability) != (node.Status.State, node.Spec.Availability)).ToList();
        if (changed.Count > 0)
            Cluster = Cluster with { Nodes = [.. changed.UnionBy(Cluster.Nodes, node => node.ID)] };
    }

    private static Types.Node AsDown(Types.Node node) =>
        new() { ID = node.ID, Spec = node.Spec, Description = node.Description, Status = new() { State = NodeState.Down } };
}
