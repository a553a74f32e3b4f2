using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Leader.Schedules;

/// <summary>The tasks of scheduled runs.</summary>
internal static class RunTasks
{
    /// <summary>Whether its container may be running. A task on a node that is down is given up.</summary>
    public static bool MayRun(ClusterState state, TaskRecord task) => task is { IsTerminal: false, State: >= TaskState.Assigned }
        && state.Nodes.TryGetValue(task.NodeId, out var node) && !NodeStates.IsDown(node);

    /// <summary>
    /// Starts a run of a service that is no job, with all tasks at once. A rolling update would take the end of the first
    /// one for a failure, and pause.
    /// </summary>
    public static void Start(TaskBatch batch, Service service, RestartSupervisor restarts)
    {
        var (state, constraints, replicas) = (batch.State, Eligibility.ConstraintsOf(service), service.Spec.Replicated?.Replicas);
        foreach (var task in state.Tasks.OfService(service.Id).ToList())
            batch.SetDesired(task, task.Slot > replicas ? TaskState.Remove : TaskState.Shutdown);
        var slots = replicas is { } count
            ? Enumerable.Range(1, (int)Math.Min(count, Schedule.MostReplicas)).Select(slot => new SlotKey((ulong)slot, ""))
            : state.Nodes.Values.Where(IsEligible).Select(node => new SlotKey(0, node.Id));
        foreach (var slot in slots)
            restarts.CreateReplacement(batch, service.Id, slot, TimeSpan.Zero);
        batch.Flush();

        bool IsEligible(Node node) => !NodeStates.CannotRunTasks(node) && !NodeStates.IsPaused(node)
            && state.IsNodeFor(service.Spec.Annotations, node) && Eligibility.Match(constraints, node, NodeRoles.Of(state, node));
    }

    /// <summary>The failure of a run whose node no longer runs it.</summary>
    public static string LossOf(Node node)
    {
        var loss = NodeStates.IsDown(node) ? "went down" : NodeStates.IsDrained(node) ? "was drained" : "stopped responding";
        return $"its node {node.Description?.Hostname} {loss}";
    }

    /// <summary>Judges a run that has no active task left.</summary>
    /// <returns>Null if it succeeded.</returns>
    public static string? FailureOf(ClusterState state, Service service)
    {
        var spec = state.TaskSpecOf(service.Id)!;
        var last = state.Tasks.OfService(service.Id)
            .Where(task => task.Spec.JobIteration == spec.JobIteration && task.DesiredState < TaskState.Remove)
            .Where(task => spec.JobIteration is not null || task.Spec.Spec.ForceUpdate == spec.Spec.ForceUpdate)
            .GroupBy(task => task.SlotKey, (_, slot) => slot.MaxBy(task => task.CreatedAt)!)
            // A global run does not concern a node that has left meanwhile.
            .Where(task => task.Slot > 0 || task.State == TaskState.Complete || !NodeStates.CannotRunTasks(state.Nodes.GetValueOrDefault(task.NodeId)))
            .ToList();
        if (last.Find(task => task.State != TaskState.Complete) is { } failed)
        {
            return state.Nodes.GetValueOrDefault(failed.NodeId) is { } node && !failed.IsWanted && failed.State != TaskState.Failed && NodeStates.CannotRunTasks(node)
                ? LossOf(node)
                : failed.Status.Err.Length > 0 ? failed.Status.Err : "its task was stopped before it completed";
        }
        return last.Count == 0 && service.Spec is not { Global: null, GlobalJob: null } ? "no node could run it" : null;
    }
}
