using Skep.Simulation.Clients;
using Skep.Simulation.Engine;
using Skep.State;

namespace Skep.Simulation.Invariants;

/// <summary>While a volume has a record, the tasks that mount it are assigned only to the record's node.</summary>
internal sealed class TasksFollowRecords(FaultCount counts) : IStateInvariant
{
    private string? _node;

    public string Name => "no task is assigned away from its data";

    public string? Check(ClusterState state, IReadOnlyList<Change> changes)
    {
        foreach (var change in changes)
        {
            if (change is ConfigChange config && VolumeClient.NodeIn(config.Either) is not null)
                _node = VolumeClient.NodeIn(config.New);
            if (_node is null
                || change is not TaskChange { Old.State: < Wire.TaskState.Assigned, New: { State: Wire.TaskState.Assigned } task }
                || task.Spec.ServiceAnnotations.Name != VolumeClient.Service)
                continue;
            if (task.NodeId != _node)
                return $"{task.Name} is assigned to {task.NodeId}, but its data is on {_node}";
            counts.Add("task follows its volume record");
        }
        return null;
    }
}
