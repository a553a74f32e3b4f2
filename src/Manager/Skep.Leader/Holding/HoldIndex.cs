using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Leader.Holding;

/// <summary>Keeps the holds of services in the loads of their nodes. Only a leader needs them.</summary>
/// <param name="onReleased">Gets each node that may take more tasks than before.</param>
internal sealed class HoldIndex(NodeLoads nodes, Action<string> onReleased)
{
    /// <summary>The IDs of the services that hold room, by their stack.</summary>
    private readonly Dictionary<string, HashSet<string>> _holders = [];

    public void Rebuild(ClusterState state)
    {
        foreach (var service in HeldRooms.Holders(state))
            Add(state, service);
    }

    /// <returns>Whether a hold may have changed.</returns>
    public bool Update(ClusterState state, Service? old, Service? service)
    {
        if (old is not null && old.HoldsRoom())
            Remove(old);
        if (service is not null && service.HoldsRoom())
            Add(state, service);
        return old.HoldsRoom() || service.HoldsRoom();
    }

    /// <summary>For a lease with <see cref="RemovedServices"/>.</summary>
    /// <returns>Whether a hold may have changed.</returns>
    public bool Update(ClusterState state, Config? old, Config? lease)
    {
        var (before, after) = (old?.RemovedServices ?? [], lease?.RemovedServices ?? []);
        if (before.Equals(after))
            return false;
        foreach (var service in before)
            Remove(service);
        foreach (var service in after)
            Add(state, service);
        return true;
    }

    /// <summary>Whether another service of the task's stack holds room.</summary>
    public bool HasLenderFor(ClusterState state, TaskRecord task) => _holders.Count > 0
        && StackOf(state.Services.GetValueOrDefault(task.ServiceId)) is { } stack
        && _holders.TryGetValue(stack, out var holders) && holders.Any(id => id != task.ServiceId);

    private static string? StackOf(Service? service) => service?.Spec.Annotations.Label(Docker.DockerLabels.Stack);

    private void Add(ClusterState state, Service service)
    {
        if (StackOf(service) is { } stack && !_holders.TryAdd(stack, [service.Id]))
            _holders[stack].Add(service.Id);
        var tasks = state.Tasks.OfService(service.Id).Where(NodeLoads.Holds).ToLookup(task => task.NodeId, Reservation.Of);
        foreach (var hold in RoomHold.Of(service))
            nodes.Find(hold.Room.NodeId)?.Hold(hold with { Used = Reservation.Sum(tasks[hold.Room.NodeId]) });
    }

    private void Remove(Service service)
    {
        if (StackOf(service) is { } stack && _holders[stack].Remove(service.Id) && _holders[stack].Count == 0)
            _holders.Remove(stack);
        foreach (var room in service.Automation.HeldRoom)
        {
            nodes.Find(room.NodeId)?.Release(service.Id);
            onReleased(room.NodeId);
        }
    }
}
