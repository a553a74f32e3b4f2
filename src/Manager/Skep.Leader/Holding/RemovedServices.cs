using Skep.Docker;
using Skep.Wire;

namespace Skep.Leader.Holding;

/// <summary>
/// A deployment removes a renamed service before its successor starts, and creates it again in a rollback. Meanwhile, the
/// project's lease holds the room of those tasks that could not be evicted.
/// </summary>
internal static class RemovedServices
{
    /// <summary>Bounds the size of a lease.</summary>
    private const int MaxPerLease = 100;

    /// <returns>Null for a service without a project.</returns>
    public static string? ProjectLeaseOf(Annotations service) => service.Label(DockerLabels.Stack) is { } stack
        ? FullName.Of(RecordLabels.LeaseOf(RecordLabels.ProjectLease, FullName.Short(stack)), service.Namespace)
        : null;

    /// <summary>Whether the command that has locked the service's project has written the service.</summary>
    public static bool IsBeingDeployed(ClusterState state, Service? service) =>
        service is not null && FindLease(state, service) is { RemovedServices.Count: > 0 } lease
        && service.Meta.UpdatedAt >= lease.Meta.CreatedAt;

    /// <summary>Called when a service has just been removed, and its tasks still run.</summary>
    public static void Hold(Turn turn, Service service)
    {
        if (FindLease(turn.State, service) is not { RemovedServices.Count: < MaxPerLease } lease)
            return;
        var stopped = service.Clone();
        HeldRooms.HoldTasks(turn.State, stopped);
        if (stopped.Automation?.HeldRoom.Where(room => room.IsProtected).ToList() is not [_, ..] rooms)
            return;
        var annotations = new Annotations { Name = service.Spec.Annotations.Name };
        annotations.Labels[DockerLabels.Stack] = service.Spec.Annotations.Labels[DockerLabels.Stack];
        lease = lease.Clone();
        lease.RemovedServices.Add(new Service
        {
            Id = service.Id,
            Spec = new() { Annotations = annotations },
            PendingDelete = true,
            Automation = new() { HeldRoom = { rooms } },
        });
        turn.Emit(new Mutation { PutConfig = new() { Config = lease } });
    }

    public static void Release(Turn turn, Config lease)
    {
        lease = lease.Clone();
        lease.RemovedServices.Clear();
        turn.Emit(new Mutation { PutConfig = new() { Config = lease } });
    }

    private static Config? FindLease(ClusterState state, Service service) =>
        ProjectLeaseOf(service.Spec.Annotations) is { } name ? state.Configs.ByName(name) : null;
}
