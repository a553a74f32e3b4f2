using Skep.Leader.Affinity;
using Skep.Leader.Automation;
using Skep.Leader.Holding;

namespace Skep.Leader.Scheduling;

/// <summary>Tells people what keeps a waiting task from each node.</summary>
public sealed class NodeRoom
{
    private readonly ClusterState _state;
    private readonly Lazy<NodeLoad[]> _empty;
    private readonly Lazy<NodeLoad[]> _used;
    private readonly Lazy<AffinityIndex> _affinities;

    /// <param name="state">A copy, because this may take a look at every task.</param>
    public NodeRoom(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        _state = state;
        NodeLoad[] Sorted(Func<Wire.Node, NodeLoad> loadOf) => [.. state.Nodes.Values.OrderBy(node => node.Id, StringComparer.Ordinal).Select(loadOf)];
        _empty = new(() => Sorted(node => new NodeLoad(node) { Role = NodeRoles.Of(state, node) }));
        _used = new(() =>
        {
            var holds = RoomHold.ByNode(state);
            return Sorted(node => NodeLoads.LoadOf(state, node, holds[node.Id]));
        });
        _affinities = new(() => AffinityIndex.Of(state));
    }

    /// <summary>All nodes that its namespace uses, each with everything that keeps the task from it. A node without obstacles will take it at the next turn.</summary>
    public IReadOnlyList<(Wire.Node Node, IReadOnlyList<Docker.NodeObstacle> Obstacles)> ObstaclesOf(TaskRecord task)
    {
        var affinity = ServiceAffinity.Of(_state, _affinities.Value, task, () => new(_state));
        var filters = new NodeFilters(task, NodeDemand.Of(_state, task, LastResort.Of(_state, task)), affinity);
        var nodes = Array.FindAll(
            (filters.DependOnTasks ? _used : _empty).Value, node => (filters.OfNode.Owner ?? node.Node.Owner) == node.Node.Owner);
        // Untrusted nodes explain nothing, unless the service opts in or its constraints leave no others.
        var constraints = Constraint.Of(task.Spec.Spec.Placement?.Constraints);
        var trusted = Array.FindAll(nodes, node => !Docker.NodeTrust.IsUntrusted(node.Node.Spec?.Annotations?.Labels));
        var isForTrusted = !filters.OfNode.AllowsUntrusted
            && trusted.Any(node => Constraint.AreMet(constraints, Eligibility.TraitsOf(node.Node, node.Role)));
        return [.. (isForTrusted ? trusted : nodes).Select(node => (node.Node, ObstaclesOn(node, task, filters, affinity)))];
    }

    /// <summary>Nobody needs advice about room that stopping tasks are about to leave.</summary>
    private List<Docker.NodeObstacle> ObstaclesOn(NodeLoad node, TaskRecord waiting, NodeFilters filters, ServiceAffinity? affinity)
    {
        var replaced = _state.Tasks.InSlot(waiting.ServiceId, waiting.SlotKey)
            .Where(task => task.IsWanted && task.NodeId == node.Node.Id).Select(task => task.Id).ToHashSet();
        var replacesOne = replaced.Count > 0;
        var obstacles = filters.ObstaclesOn(node).Where(one => !replacesOne || one.Kind != Docker.ObstacleKind.MaxReplicas).ToList();
        bool FitsBeside(Func<TaskRecord, bool> stays) => filters.Pass(NodeLoads.LoadOf(_state, node.Node, node.Holds, stays));
        if (obstacles is [{ Kind: Docker.ObstacleKind.Resources } lack])
        {
            if (FitsBeside(task => task.IsWanted))
                return [new(Docker.ObstacleKind.Stopping, "has room once its stopping tasks have ended")];
            if (replacesOne && _state.Services.GetValueOrDefault(waiting.ServiceId)?.IsUpdating() == true)
                obstacles = [lack with { EndsWithOldTask = FitsBeside(task => task.IsWanted && !replaced.Contains(task.Id)) }];
        }
        return filters.IsSuitable(node)
            ? obstacles.ConvertAll(obstacle => RoomUsers.AddTo(obstacle, _state, node, waiting, filters.OfNode, affinity))
            : obstacles;
    }
}
