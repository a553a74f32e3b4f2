using Skep.Simulation.Clients;
using Skep.Simulation.Engine;
using Skep.State;

namespace Skep.Simulation.Invariants;

/// <summary>A forbid rule holds in both directions, whichever manager leads.</summary>
internal sealed class RivalsStayApart(FaultCount counts) : IStateInvariant
{
    public string Name => "no task is assigned beside a service that it must avoid";

    public string? Check(ClusterState state, IReadOnlyList<Change> changes)
    {
        foreach (var change in changes)
        {
            if (change is not TaskChange { Old.State: < Wire.TaskState.Assigned, New: { State: Wire.TaskState.Assigned } task }
                || AffinityClient.RivalOf(task.Spec.ServiceAnnotations.Name) is not { } rival)
                continue;
            if (state.Tasks.OnNode(task.NodeId).FirstOrDefault(other => other.Spec.ServiceAnnotations.Name == rival
                && other is { IsWanted: true, IsTerminal: false, State: >= Wire.TaskState.Assigned }) is { } beside)
                return $"{task.Name} is assigned to {task.NodeId}, which has {beside.Name}";
            counts.Add("task avoids its rival");
        }
        return null;
    }
}
