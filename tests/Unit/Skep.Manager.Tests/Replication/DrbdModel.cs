using Skep.Replication;

namespace Skep.UnitTests.Replication;

/// <summary>What DRBD 8.4 does with protocol C and the fencing policy resource-and-stonith, and how its hosts fail.</summary>
/// <remarks>lab/drbd-model compares it with the kernel.</remarks>
internal static class DrbdModel
{
    /// <returns>Null if the write freezes or fails.</returns>
    public static ReplicaWorld? Write(ReplicaWorld world, string node)
    {
        var (own, peer) = (world[node], world.PeerOf(node));
        if (!own.IsPrimary || (peer is null ? !own.WritesAlone : !own.IsUpToDate && !world[peer].IsUpToDate))
            return null;
        var isStale = !world[own.IsUpToDate ? node : peer!].HasAll;
        var isMirrored = peer is not null && own.IsUpToDate && world[peer].IsUpToDate;
        foreach (var other in ReplicaWorld.Nodes)
        {
            var host = world[other];
            world = world.With(other, (other == node || other == peer) && host.IsUpToDate
                ? host with { HasChanged = host.HasChanged || !isMirrored }
                : host with { HasAll = false });
        }
        return world with { HasSpare = false, HasLostWrite = isStale };
    }

    /// <summary>Any partition has this effect, also one in a single direction.</summary>
    public static ReplicaWorld Disconnect(ReplicaWorld world, string node) =>
        world.PeerOf(node) is null ? world : world with { Link = null };

    /// <summary>A standby that shuts down outdates itself, and the primary continues without a grant.</summary>
    public static ReplicaWorld? ShutDown(ReplicaWorld world, string node) =>
        world.PeerOf(node) is { } peer && world[node].IsUpToDate && world[peer] is { IsPrimary: true, IsUpToDate: true } primary
            ? CutPower(world, node).With(peer, primary with { IsAlone = true, HasChanged = true })
            : null;

    /// <summary>It starts again at once. A host that stays off is one that takes no more steps.</summary>
    public static ReplicaWorld CutPower(ReplicaWorld world, string node)
    {
        var host = world[node];
        var disk = host.Disk == DiskState.Inconsistent ? host.Disk : host.IsAlone ? DiskState.UpToDate : DiskState.Consistent;
        return Disconnect(world, node).With(node, host with { Disk = disk, IsPrimary = false, IsRequestOpen = false });
    }

    /// <summary>A frozen primary may begin a new generation, although it acknowledges nothing. That causes a split brain.</summary>
    public static ReplicaWorld? Diverge(ReplicaWorld world, string node) =>
        world[node] is { IsPrimary: true, IsUpToDate: true } host && world.PeerOf(node) is null
            ? world.With(node, host with { HasChanged = true })
            : null;

    /// <param name="discards">Whether the target connects with --discard-my-data.</param>
    /// <returns>Null if they stay apart, or if the data would flow the other way.</returns>
    public static ReplicaWorld? Connect(ReplicaWorld world, string source, string target, bool discards)
    {
        var (sender, receiver) = (world[source] with { IsRequestOpen = false }, world[target] with { IsRequestOpen = false });
        if (world.Link is not null || sender.Formed != receiver.Formed || receiver.IsPrimary
            || sender.Disk is DiskState.Diskless or DiskState.Inconsistent || receiver.Disk == DiskState.Diskless)
            return null;
        world = world with { Link = string.CompareOrdinal(source, target) < 0 ? (source, target) : (target, source) };
        sender = sender with { Disk = DiskState.UpToDate };
        if (receiver.Disk != DiskState.Inconsistent && !sender.HasChanged && !receiver.HasChanged)
            return world.With(source, sender).With(target, receiver with { Disk = DiskState.UpToDate });
        if (receiver.Disk != DiskState.Inconsistent && (!sender.HasChanged || (receiver.HasChanged && !discards)))
            return null;
        return world.With(source, sender with { IsAlone = true, HasChanged = true })
            .With(target, receiver with { Disk = DiskState.Inconsistent, HasAll = false, IsAlone = false, HasChanged = false });
    }

    public static ReplicaWorld? FinishSync(ReplicaWorld world, string source) =>
        world.PeerOf(source) is { } target && world[source] is { IsUpToDate: true } sender && world[target].Disk == DiskState.Inconsistent
            ? world.With(source, sender with { IsAlone = false, HasChanged = false })
                .With(target, world[target] with { Disk = DiskState.UpToDate, HasAll = sender.HasAll })
            : null;
}
