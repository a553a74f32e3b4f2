using Skep.Leader.Affinity;

namespace Skep.Leader.Scheduling;

/// <summary>Tasks that come with their node: those of global services, and the new tasks of moves.</summary>
public sealed partial class SchedulingRule
{
    private void CheckPreassigned(Turn turn, string taskId, Dictionary<GroupKey, NodeFilters> cache)
    {
        if (turn.State.Tasks.Find(taskId) is not { } task || !PendingGroup.IsWaiting(task))
            return;
        var node = _nodes.Find(task.NodeId);
        var affinity = ServiceAffinity.Of(_state, _affinities, task, () => new(_state));
        foreach (var replaced in affinity?.ReplacedBy(_state, task) ?? [])
            affinity!.Count(replaced.NodeId, -1);
        var filters = affinity is null ? FiltersOf(task, GroupKey.Of(task), cache) : new(task, NodeDemand.Of(_state, task), affinity);
        if (node is not null && !filters.Pass(node) && _holds.HasLenderFor(_state, task))
            filters = new(task, NodeDemand.Of(_state, task, LastResort.Of(_state, task)), affinity);
        if (node is not null && filters.Pass(node))
        {
            Assign(turn, task, node);
            return;
        }
        if (!_refusedByNode.TryGetValue(task.NodeId, out var refused))
            _refusedByNode[task.NodeId] = refused = [];
        refused.Add(taskId);
        if (node is null)
            return;
        if (filters.OfNode.Pin?.Held is { } held)
        {
            _refusedByRecord.Add(taskId);
            turn.Explain(task, $"{Obstacle.NoNode} ({Docker.VolumeWait.Of(held)})");
            return;
        }
        turn.Explain(task, filters.Explain([node]));
        // The new task of a move evicts nothing, since the old one still runs.
        if (task.Slot == 0 && MayEvict(task, filters))
            _preemption.MakeRoom(turn, new(null, taskId), task, 1, filters, affinity, [node]);
        else
            _preemption.Release(new(null, taskId));
    }

    private NodeFilters FiltersOf(TaskRecord task, GroupKey key, Dictionary<GroupKey, NodeFilters> cache) =>
        cache.TryGetValue(key, out var filters) ? filters : cache[key] = _filters.Of(_state, task);

    private static void Assign(Turn turn, TaskRecord task, NodeLoad node)
    {
        var assign = new AssignTask { TaskId = task.Id, NodeId = node.Node.Id };
        if (task.Spec.Spec.Resources?.Reservations is { Generic.Count: > 0 } reserved)
            assign.GenericResources.Add(node.ChooseGeneric(reserved.Generic));
        turn.Emit(new Mutation { AssignTask = assign });
    }
}
