using Skep.Leader.Automation;
using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Leader.Holding;

/// <summary>The room that one service holds on one node.</summary>
/// <param name="Amount">The least that the service counts for there.</param>
internal sealed record RoomHold(Service Service, HeldRoom Room, Reservation Amount)
{
    /// <summary>What the service's tasks on the node reserve.</summary>
    public Reservation Used { get; init; }

    public Reservation Unused => Amount.Minus(Used);

    public static IEnumerable<RoomHold> Of(Service? service) =>
        service?.Automation?.HeldRoom.Select(room => new RoomHold(service, room, Reservation.Of(room.Reserved))) ?? [];

    /// <summary>The holds of all services, by node.</summary>
    public static ILookup<string, RoomHold> ByNode(ClusterState state) =>
        HeldRooms.Holders(state).SelectMany(Of).ToLookup(hold => hold.Room.NodeId);

    public bool IsOpenTo(NodeDemand demand) =>
        demand.RoomHolder == Service.Id || (demand.LastResort is { } borrower && IsLentTo(borrower));

    /// <summary>
    /// Services that change together may need each other's room. One that is stopped itself gets it at once, or two that swap
    /// their nodes would wait forever. Others of the same deployment get what a completed update or a removal has left,
    /// because the deployment's rollback undoes both.
    /// </summary>
    private bool IsLentTo(LastResort borrower)
    {
        var annotations = Service.Spec.Annotations;
        if (Service.IsStoppedForData() || borrower.Stack is null || borrower.Stack != annotations.Label(Docker.DockerLabels.Stack))
            return false;
        if (Service.PendingDelete)
            return borrower.IsBeingDeployed;
        var isSameDeployment = borrower.DeployedAt is { } time && time == annotations.Label(Docker.DockerLabels.Deployed);
        return borrower.IsStopped || (isSameDeployment && !RoomReleaseRule.IsUpdateOpen(Service));
    }

    public bool HasPort(PortConfig port) =>
        Room.Ports.Any(held => (held.Protocol, held.PublishedPort) == (port.Protocol, port.PublishedPort));

    /// <summary>The unused room, as the tasks that would fill it.</summary>
    public IEnumerable<Reservation> UnusedByTask()
    {
        var (left, ofTask) = (Unused, Amount.Times(1.0 / Room.Tasks));
        for (var task = 0; task < Room.Tasks && !left.IsEmpty; task++, left = left.Minus(ofTask))
            yield return ofTask.AtMost(left);
    }
}
