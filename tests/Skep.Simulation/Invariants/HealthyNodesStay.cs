using Skep.State;

namespace Skep.Simulation.Invariants;

/// <summary>No node is marked down unless it has failed, and no task on it is shut down. For runs in which no service changes.</summary>
/// <param name="failed">The nodes that have failed.</param>
internal sealed class HealthyNodesStay(IReadOnlySet<string> failed) : IStateInvariant
{
    public string Name => "no healthy node is evicted";

    public string? Check(ClusterState state, IReadOnlyList<Change> changes) => changes.Select(change => change switch
    {
        // A manager's host without an engine has no certificate, and runs nothing.
        NodeChange { New: { Certificate: not null, Status.State: Wire.NodeStatus.Types.State.Down } node }
            when !failed.Contains(node.Id) => $"{node.Id} is falsely down",
        TaskChange { New: { IsWanted: false, State: Wire.TaskState.Running } task }
            when !failed.Contains(task.NodeId) => $"task {task.Id} on {task.NodeId} is displaced",
        _ => null,
    }).FirstOrDefault(problem => problem is not null);
}
