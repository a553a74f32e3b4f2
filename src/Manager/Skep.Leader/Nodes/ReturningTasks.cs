using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;
using Skep.Leader.Schedules;

namespace Skep.Leader.Nodes;

/// <summary>
/// Keeps the tasks that still run on a node that was down, unless another node has taken over. They were shut down when
/// the node was, but the node has not heard of it.
/// </summary>
/// <remarks>
/// This is the only place where a desired state goes back. It must be committed with the node's return, before the
/// node gets its assignments. An engine that was told after all stops the task, which is then replaced as usual.
/// </remarks>
internal static class ReturningTasks
{
    public static void Keep(Turn turn, string nodeId)
    {
        var state = turn.State;
        var node = state.Nodes[nodeId];
        if (NodeStates.CannotRunTasks(node))
            return;
        // The newest first: a start-first update may have left two in a slot.
        var evicted = state.Tasks.OnNode(nodeId)
            .Where(task => task is { DesiredState: Wire.TaskState.Shutdown, State: Wire.TaskState.Running })
            .OrderByDescending(task => task.CreatedAt).ThenBy(task => task.Id, StringComparer.Ordinal).ToList();
        foreach (var task in evicted.Where(task => BelongsOn(state, task, node)))
        {
            var successors = state.Tasks.InSlot(task.ServiceId, task.SlotKey)
                .Where(other => other.Id != task.Id && (other.IsWanted || other.CreatedAt > task.CreatedAt)).ToList();
            if (successors.Exists(other => other.State >= Wire.TaskState.Assigned))
                continue;
            new TaskBatch(turn).SetDesired(successors, Wire.TaskState.Remove);
            turn.Emit(new Mutation { SetTaskDesiredState = new() { TaskId = task.Id, DesiredState = Wire.TaskState.Running } });
        }
    }

    private static bool BelongsOn(ClusterState state, TaskRecord task, Wire.Node node) =>
        state.Services.TryGetValue(task.ServiceId, out var service)
        && (service.Spec.Replicated is not null || service.Spec.Global is not null)
        && !Schedule.RunsToItsEnd(service.Spec)
        && state.IsNodeFor(service.Spec.Annotations, node)
        && Eligibility.Match(Eligibility.ConstraintsOf(service), node, NodeRoles.Of(state, node))
        && !new TaskComparison(state, service).IsOutdated(task)
        && (VolumePin.Of(state, task)?.Records ?? []).All(record => !record.BlocksTasks && record.NodeId == node.Id);
}
