using Skep.Docker;
using Skep.Leader.Holding;
using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;
using Skep.Wire;
using Disk = Skep.Wire.ReplicaStatus.Types.Disk;

namespace Skep.Leader.Replicas;

/// <summary>Which nodes can have a copy of a replicated volume.</summary>
internal static class ReplicaHosts
{
    public static bool IsHost(Node node) =>
        ReplicaLabels.IsHost(node.Spec?.Annotations?.Labels) && node is { Owner: "", Status.State: NodeStatus.Types.State.Ready };

    public static bool IsReady(ClusterState state, VolumeReplica replica) =>
        state.Nodes.GetValueOrDefault(replica.NodeId) is { Status.State: NodeStatus.Types.State.Ready };

    public static bool CanPair(Node owner, Node standby) => owner.Id != standby.Id && IsHost(standby)
        && owner.Spec.Annotations.Label(AffinityRule.SiteLabel) == standby.Spec.Annotations.Label(AffinityRule.SiteLabel);

    public static bool CanTakeOver(ClusterState state, ReplicatedVolume volume) =>
        volume.Standby.Status is { Disk: Disk.UpToDate, PeerDisk: not Disk.None }
        && IsReady(state, volume.Standby) && TakesTasks(state.Nodes[volume.Standby.NodeId]);

    public static VolumeReplica ReplicaOn(Node node) => new()
    {
        NodeId = node.Id,
        Hostname = node.Description?.Hostname ?? node.Id,
        Address = node.Spec.Annotations.Labels[ReplicaLabels.Address],
        Status = new(),
    };

    /// <summary>A constraint that names one node does not count, because only the volume places its services.</summary>
    public static StandbyObstacle ObstacleOn(ClusterState state, string volume, string nodeId)
    {
        if (!state.Nodes.TryGetValue(nodeId, out var node))
            return StandbyObstacle.Removed;
        var services = ReplicaTasks.ServicesOf(state, volume).Where(one => !VolumePin.CopiesVolumes(one.Spec.Annotations)).ToList();
        var constraints = Constraint.Of(services.SelectMany(service => service.Spec.Task.Placement?.Constraints ?? [])
            .Where(constraint => NodeConstraint.Parse(constraint) is null));
        var needed = Reservation.Sum(services.Select(service =>
            Reservation.Of(service.Spec.Task.Resources?.Reservations).Times(service.Spec.Replicated?.Replicas ?? 0)));
        var free = Reservation.Of(node.Description?.Resources).Minus(Reservation.Sum(state.Tasks.OnNode(nodeId)
            .Where(task => task.IsWanted && NodeLoads.Holds(task) && !services.Exists(service => service.Id == task.ServiceId))
            .Select(Reservation.Of)));
        return !TakesTasks(node) ? StandbyObstacle.NotActive
            : !Eligibility.Match(constraints, node, NodeRoles.Of(state, node)) ? StandbyObstacle.Constraints
            : needed.NanoCpus > free.NanoCpus || needed.MemoryBytes > free.MemoryBytes ? StandbyObstacle.NoRoom
            : StandbyObstacle.None;
    }

    /// <returns>The next standby if one is named, or else the host with the fewest copies. Null if it cannot be had.</returns>
    public static Node? ChooseStandby(ClusterState state, ReplicatedVolume volume) =>
        state.Nodes.GetValueOrDefault(volume.Owner.NodeId) is not { } owner ? null : state.Nodes.Values
            .Where(node => volume.NextStandbyId.Length > 0 ? node.Id == volume.NextStandbyId : node.Id != volume.Standby.NodeId)
            .Where(node => CanPair(owner, node) && ObstacleOn(state, volume.Name, node.Id) == StandbyObstacle.None)
            .OrderBy(node => state.Replicas.Values.Count(other => other.Owner.NodeId == node.Id || other.Standby.NodeId == node.Id))
            .ThenBy(node => node.Id, StringComparer.Ordinal)
            .FirstOrDefault();

    private static bool TakesTasks(Node node) => !NodeStates.CannotRunTasks(node) && !NodeStates.IsPaused(node);
}
