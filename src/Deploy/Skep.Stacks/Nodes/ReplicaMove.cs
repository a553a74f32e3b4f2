using Skep.Docker;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Stacks.Nodes;

public enum ReplicaMoveKind
{
    /// <summary>The standby becomes the owner.</summary>
    HandOver,

    /// <summary>A copy becomes the owner's, although it may lack writes.</summary>
    Force,
    ReplaceStandby,

    /// <summary>The standby should be replaced, but no host can do that.</summary>
    KeepStandby,
}

/// <summary>One change of a replicated volume's hosts.</summary>
/// <param name="From">The hostname of the node that loses its part.</param>
public sealed record ReplicaMove(string Volume, ReplicaMoveKind Kind, string From, Types.Node To)
{
    public string Target => To.Description.Hostname;

    public override string ToString() => Kind switch
    {
        ReplicaMoveKind.HandOver => $"move  {Volume}  from {From} to its standby {Target}. Its services restart there",
        ReplicaMoveKind.Force =>
            $"use  {Volume}  on {Target}, WITHOUT the writes that only {From} has. Power {From} off first. It keeps its copy's files",
        ReplicaMoveKind.ReplaceStandby =>
            $"copy  {Volume}  to {Target}, which replaces the standby {From}. Its services keep running, on a single copy meanwhile",
        _ => $"note: {From} stays the standby of {Volume}, because no other host can be. The volume cannot fail over while it is drained",
    };
}

/// <summary>Decides how a replicated volume gets to a node, or off one.</summary>
public sealed class ReplicaMovePlan(
    VolumeRecord record, ReplicationStatus status, IReadOnlyList<Types.Node> nodes, IEnumerable<Types.Service> services)
{
    private readonly List<Types.Service> _users =
        [.. services.Where(service => service.Spec.Stack() != VolumeLabels.Stack && service.Spec.MountedData().Contains(record.Volume))];

    private string Volume => record.Volume;

    private Types.Node? Owner => nodes.FirstOrDefault(node => node.ID == record.NodeId);

    private bool IsServed => Owner?.Status.State == NodeState.Ready
        && status.State is ReplicationState.InSync or ReplicationState.Resyncing or ReplicationState.Single;

    /// <summary>For skep volume use, which is a plain move as long as the owner serves the volume.</summary>
    /// <exception cref="CommandException">The node has no copy.</exception>
    public List<ReplicaMove> Use(Types.Node node)
    {
        // A host that has rejoined has a new node ID.
        var host = node.Description.Hostname;
        if (host != record.Hostname && host != status.Standby)
            throw new CommandException($"only {record.Hostname} and {status.Standby} have a copy of the replicated volume {Volume}");
        return IsServed ? MoveTo(node)
            : [new(Volume, ReplicaMoveKind.Force, host == record.Hostname ? status.Standby : record.Hostname, node)];
    }

    /// <returns>Nothing if it is there already.</returns>
    /// <exception cref="CommandException">It cannot move there.</exception>
    public List<ReplicaMove> MoveTo(Types.Node node)
    {
        if (node.ID == record.NodeId)
            return [];
        var isStandby = node.ID == status.StandbyId;
        if (!IsServed || (isStandby && status.State == ReplicationState.Single))
            throw new CommandException($"{Volume} cannot move now: {status}. See: skep status");
        if (ObstacleOn(node) is { } obstacle)
            throw new CommandException($"{Volume} is replicated, and cannot move to {node.Description.Hostname}, which {obstacle}");
        var handOver = new ReplicaMove(Volume, ReplicaMoveKind.HandOver, record.Hostname, node);
        return isStandby ? [handOver] : [new(Volume, ReplicaMoveKind.ReplaceStandby, status.Standby, node), handOver];
    }

    /// <param name="to">The next owner, if the node is the present one; null for the standby.</param>
    /// <exception cref="CommandException">It cannot leave.</exception>
    public List<ReplicaMove> Leave(Types.Node node, Types.Node? to)
    {
        if (node.ID != record.NodeId && node.ID != status.StandbyId)
            return [];
        var standby = nodes.FirstOrDefault(one => one.ID == status.StandbyId && ObstacleOn(one) is null);
        var others = nodes.Where(one => one.ID != record.NodeId && ObstacleOn(one) is null)
            .OrderBy(one => one.ID != to?.ID).ThenBy(one => one.Description.Hostname, StringComparer.Ordinal).ToList();
        var moves = node.ID != record.NodeId ? []
            : MoveTo(to ?? standby ?? others.FirstOrDefault()
                ?? throw new CommandException($"no other host can take the replicated volume {Volume}. See: skep status"));
        var next = IsServed ? others.Find(one => one.ID != node.ID && one.ID != moves.LastOrDefault()?.To.ID) : null;
        var kind = next is null ? ReplicaMoveKind.KeepStandby : ReplicaMoveKind.ReplaceStandby;
        return [.. moves, new(Volume, kind, node.Description.Hostname, next ?? node)];
    }

    private string? ObstacleOn(Types.Node node) => ReplicaHostRule.ObstacleOn(
        node, Owner, _users.SelectMany(service => service.Spec.Constraints()).Where(one => NodeConstraint.Parse(one) is null));
}
