using Skep.Simulation.Clients;
using Skep.Simulation.Engine;
using Skep.State;
using UpdateState = Skep.Wire.UpdateStatus.Types.UpdateState;

namespace Skep.Simulation.Invariants;

/// <summary>
/// Until a pause or an update has ended, other services leave as much of a node as the task that it stopped had there.
/// The exception is a task that would have been evicted. This reads only tasks and specs, and not what the leader has noted.
/// </summary>
internal sealed class StoppedServicesKeepRoom(FaultCount counts) : IStateInvariant
{
    /// <summary>By the ID of its service.</summary>
    private readonly Dictionary<string, TaskRecord> _stopped = [];

    public string Name => "a service that Skep has stopped can start again on its node";

    public static bool IsPausedOrUpdating(Wire.Service service) => PauseClient.IsPaused(service.Spec)
        || service.UpdateStatus?.State is UpdateState.Updating or UpdateState.Paused or UpdateState.RollbackStarted;

    public string? Check(ClusterState state, IReadOnlyList<Change> changes)
    {
        foreach (var change in changes)
        {
            if (change is TaskChange { Old: { IsWanted: true } old, New.IsWanted: false } && IsPlaced(old) && IsStoppedBySkep(state, old)
                && !HasLostNode(state, changes, old))
                _stopped.TryAdd(old.ServiceId, old);
        }
        foreach (var (serviceId, task) in _stopped)
        {
            var service = state.Services[serviceId];
            if (!IsPausedOrUpdating(service) || WouldBeEvicted(state, service))
            {
                _stopped.Remove(serviceId);
                continue;
            }
            var others = state.Tasks.OnNode(task.NodeId).Where(other => other.ServiceId != serviceId && IsPlaced(other)).Sum(MemoryOf);
            if (others + MemoryOf(task) > state.Nodes[task.NodeId].Description.Resources.MemoryBytes)
                return $"other tasks have taken the room of {task.Name} on {task.NodeId}";
            if (state.Tasks.ListUnassigned().Any(other => other.ServiceId != serviceId && other.IsWanted && MemoryOf(other) > 0))
                counts.Add(PauseClient.IsPaused(service.Spec) ? "pause on a full node" : $"{service.UpdateStatus.State} on a full node");
        }
        return null;
    }

    private static bool IsStoppedBySkep(ClusterState state, TaskRecord task) =>
        state.Services.GetValueOrDefault(task.ServiceId) is { Spec.Annotations.Name: PauseClient.Store or PauseClient.Cache } service
        && (PauseClient.IsPaused(service.Spec) || !task.Spec.Spec.Equals(service.Spec.Task));

    /// <summary>A drain or a failure of the node may stop the task in the batch that requests an update.</summary>
    private static bool HasLostNode(ClusterState state, IReadOnlyList<Change> changes, TaskRecord task) =>
        changes.OfType<NodeChange>().Select(change => change.New).Append(state.Nodes.GetValueOrDefault(task.NodeId))
            .Where(node => node?.Id == task.NodeId)
            .Any(node => node is { Spec.Availability: Wire.NodeSpec.Types.Availability.Drain }
                or { Status.State: Wire.NodeStatus.Types.State.Down });

    private static bool WouldBeEvicted(ClusterState state, Wire.Service service) =>
        service.Spec.Annotations.Name == PauseClient.Cache && state.ServiceByName(PauseClient.Urgent) is { } urgent
        && state.Tasks.OfService(urgent.Id).Any(task => task.IsWanted || IsPlaced(task));

    private static bool IsPlaced(TaskRecord task) => task is { State: >= Wire.TaskState.Assigned, IsTerminal: false };

    private static long MemoryOf(TaskRecord task) => task.Spec.Spec.Resources?.Reservations?.MemoryBytes ?? 0;
}
