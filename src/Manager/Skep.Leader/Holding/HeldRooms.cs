using Skep.Leader.Priorities;
using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Leader.Holding;

/// <summary>
/// Writes into a service the room that it keeps on each node while its tasks are stopped. The room is a minimum: the
/// service's tasks on the node count towards it, so nothing is written while they stop and start.
/// </summary>
internal static class HeldRooms
{
    public static bool HoldsRoom(this Service? service) => service?.Automation is { HeldRoom.Count: > 0 };

    /// <summary>The services that hold room, also <see cref="RemovedServices"/>, in the order of their IDs.</summary>
    public static IEnumerable<Service> Holders(ClusterState state) => state.Services.Values.Where(HoldsRoom)
        .Concat(state.Configs.Values.SelectMany(config => config.RemovedServices)).OrderBy(service => service.Id, StringComparer.Ordinal);

    /// <summary>Adds the room of the present tasks to what the service holds already.</summary>
    /// <param name="service">A copy, which is about to be saved.</param>
    public static void HoldTasks(ClusterState state, Service service)
    {
        var rooms = state.Tasks.OfService(service.Id).Where(TakesRoom).GroupBy(task => task.NodeId, (nodeId, tasks) => new HeldRoom
        {
            NodeId = nodeId,
            Tasks = (uint)tasks.Count(),
            Reserved = Reservation.Sum(tasks.Select(Reservation.Of)).ToWire(),
            Ports = { tasks.SelectMany(task => NodeLoad.HostPorts(task.Endpoint)) },
            IsProtected = tasks.Any(task => ServicePriority.Protection(service.Spec, task.Spec.Spec) is not null),
        });
        if (Merge(service, rooms) is { Count: > 0 } merged && IsWithinQuota(state, service, merged))
            Replace(service, merged);
    }

    /// <summary>Adds room on the node to which a pause moves the service.</summary>
    public static void HoldTarget(Service service)
    {
        if (Docker.PauseNote.Of(service.Spec.Annotations.Labels) is not { To.Length: > 0, Replicas: > 0 } note)
            return;
        var reserved = Reservation.Of(service.Spec.Task.Resources?.Reservations).Times(note.Replicas);
        var target = new HeldRoom
        {
            NodeId = note.To,
            Tasks = uint.CreateSaturating(note.Replicas),
            Reserved = reserved.ToWire(),
            Ports = { NodeLoad.HostPorts(service.Endpoint) },
            IsProtected = true,
        };
        if (!reserved.IsEmpty || target.Ports.Count > 0)
            Replace(service, Merge(service, [target]));
    }

    /// <returns>A copy that also holds its <see cref="ReplicaRooms"/>; null if the service does so already.</returns>
    public static Service? WithReplicaRooms(ClusterState state, Service service)
    {
        var merged = Merge(service, ReplicaRooms.Of(state, service));
        if (merged.SequenceEqual(Merge(service, [])))
            return null;
        service = service.Clone();
        Replace(service, merged);
        return service;
    }

    /// <summary>Gives up the room of one task, which was evicted.</summary>
    public static void Evict(Service service, string nodeId, Reservation amount)
    {
        if (service.Automation?.HeldRoom.FirstOrDefault(room => room.NodeId == nodeId) is not { } room)
            return;
        room.Reserved = Reservation.Of(room.Reserved).Minus(amount).ToWire();
        room.Tasks = Math.Max(2, room.Tasks) - 1;
    }

    private static bool TakesRoom(TaskRecord task) => task.IsWanted && NodeLoads.Holds(task)
        && (NodeFilters.ReservationsOf(task.Spec.Spec) is not null || NodeLoad.HostPorts(task.Endpoint).Any());

    private static List<HeldRoom> Merge(Service service, IEnumerable<HeldRoom> rooms) =>
    [
        .. (service.Automation?.HeldRoom ?? []).Concat(rooms).GroupBy(room => room.NodeId, (nodeId, both) => new HeldRoom
        {
            NodeId = nodeId,
            Tasks = both.Max(room => room.Tasks),
            Reserved = both.Select(room => Reservation.Of(room.Reserved)).Aggregate((one, other) => one.AtLeast(other)).ToWire(),
            Ports = { both.SelectMany(room => room.Ports).DistinctBy(port => (port.Protocol, port.PublishedPort)) },
            IsProtected = both.Any(room => room.IsProtected),
        }).OrderBy(room => room.NodeId, StringComparer.Ordinal),
    ];

    private static void Replace(Service service, List<HeldRoom> rooms)
    {
        (service.Automation ??= new()).HeldRoom.Clear();
        service.Automation.HeldRoom.Add(rooms);
    }

    /// <summary>A quota counts specs, so updates that never end could otherwise hold any amount.</summary>
    private static bool IsWithinQuota(ClusterState state, Service service, List<HeldRoom> rooms)
    {
        if (!state.Namespaces.TryGetValue(service.Spec.Annotations.Namespace, out var space))
            return true;
        var others = Holders(state).Where(other => other.Id != service.Id && FullName.IsIn(other.Spec.Annotations.Name, space.Id));
        var held = Reservation.Sum(others.SelectMany(other => other.Automation.HeldRoom).Concat(rooms)
            .Select(room => Reservation.Of(room.Reserved)));
        return (space.Spec.NanoCpus == 0 || held.NanoCpus <= space.Spec.NanoCpus)
            && (space.Spec.MemoryBytes == 0 || held.MemoryBytes <= space.Spec.MemoryBytes);
    }
}
