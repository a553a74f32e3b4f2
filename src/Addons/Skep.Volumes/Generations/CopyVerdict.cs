namespace Skep.Volumes.Generations;

/// <summary>Decides from the nodes' answers what a volume's record must say.</summary>
internal static class CopyVerdict
{
    /// <param name="copies">One for each node that has answered, and has the volume or is expected to.</param>
    /// <param name="isGone">Whether a node ID is no longer that of a ready node.</param>
    /// <returns>Its doubt stays if the node with the current copy has not answered.</returns>
    public static VolumeRecord Of(VolumeRecord record, IReadOnlyList<NodeCopy> copies, Func<string, bool> isGone)
    {
        // Services may have written to the copy of a trusted record, so only the user switches from that one.
        var isTrusted = record.Doubt is VolumeDoubt.None or VolumeDoubt.Outdated;
        if (!isTrusted)
            record = FollowNewest(record, copies);
        var own = copies.FirstOrDefault(copy => copy.Node.ID == record.NodeId)
            ?? copies.FirstOrDefault(copy => copy.Hostname == record.Hostname && copy.HasData && isGone(record.NodeId));
        if (own is null)
            return record;
        record = own.Judge(record with { NodeId = own.Node.ID, Doubt = VolumeDoubt.None });
        var others = copies.Where(copy => copy != own).ToList();
        return NoteOthers(isTrusted || record.Doubt != VolumeDoubt.None ? record : ByContent(record, own, others), others);
    }

    /// <summary>The record on the node that the newest stamp names. Its doubt stays.</summary>
    public static VolumeRecord FollowNewest(VolumeRecord record, IEnumerable<NodeCopy> copies) =>
        copies.Select(copy => copy.Stamp).MaxBy(stamp => stamp?.Generation) is { } newest && newest.Generation > record.Generation
            ? record.On(newest.NodeId, newest.Hostname) with { Generation = newest.Generation, IsStamped = true, Lineage = newest.Lineage }
            : record;

    /// <summary>A command of 0.3.0, a killed one and --abandon-volume move services without a stamp.</summary>
    private static VolumeRecord ByContent(VolumeRecord record, NodeCopy own, List<NodeCopy> others)
    {
        // A node that was cut off has gone on writing to the copy that a recovery has replaced.
        var rivals = others.FindAll(other => other.HasUnknownWrites && (other.WasLeft || !record.Unchecked.Names.Contains(other.Hostname)));
        var later = rivals.FindAll(other => !own.HasData || other.Report!.Changed > own.Report!.Changed);
        // The target of a move is marked as a copy until the move has ended.
        var isArriving = record is { IsStamped: false, Unchecked.Text: not null };
        var isLeft = own.Report is null ? record.IsStamped || later.Count > 0 : own.Report.IsOldCopy && !isArriving;
        return (isLeft, later) switch
        {
            (false, []) => record,
            (true, []) => record with { Doubt = VolumeDoubt.Outdated },
            (true, [var only]) => record.On(only.Node.ID, only.Hostname) with { IsStamped = false, Lineage = null },
            _ => record with { Doubt = VolumeDoubt.Disputed, Diverged = default(HostList).With(later.Select(copy => copy.Hostname)) },
        };
    }

    private static VolumeRecord NoteOthers(VolumeRecord record, List<NodeCopy> others)
    {
        if (record.Doubt != VolumeDoubt.None)
            return record;
        var movedFrom = Moving.Lineage.Of(record)?.Source;
        var diverged = others.Where(other => record.Unchecked.Names.Contains(other.Hostname))
            .Where(other => other.HasUnknownWrites && other.Report!.DirectoryId != movedFrom);
        return record with { Diverged = record.Diverged.With(diverged.Select(other => other.Hostname)) };
    }
}
