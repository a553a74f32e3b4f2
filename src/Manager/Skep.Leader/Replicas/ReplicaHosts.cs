using Skep.Docker;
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

    /// <summary>It must meet the constraints of the volume's services, apart from those that name one node.</summary>
    /// <returns>Null if there is none.</returns>
    public static Node? ChooseStandby(ClusterState state, ReplicatedVolume volume)
    {
        var constraints = Constraint.Of(
            from service in ReplicaTasks.ServicesOf(state, volume.Name)
            where !VolumePin.CopiesVolumes(service.Spec.Annotations)
            from constraint in service.Spec.Task.Placement?.Constraints ?? []
            where NodeConstraint.Parse(constraint) is null
            select constraint);
        var owner = state.Nodes.GetValueOrDefault(volume.Owner.NodeId);
        return state.Nodes.Values
            .Where(node => owner is not null && node.Id != volume.Standby.NodeId && CanPair(owner, node) && TakesTasks(node))
            .Where(node => Eligibility.Match(constraints, node, NodeRoles.Of(state, node)))
            .OrderBy(node => state.Replicas.Values.Count(other => other.Owner.NodeId == node.Id || other.Standby.NodeId == node.Id))
            .ThenBy(node => node.Id, StringComparer.Ordinal)
            .FirstOrDefault();
    }

    private static bool TakesTasks(Node node) => !NodeStates.CannotRunTasks(node) && !NodeStates.IsPaused(node);
}
