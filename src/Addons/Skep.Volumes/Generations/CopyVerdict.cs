namespace Skep.Volumes.Generations;

/// <summary>Decides from the nodes' answers what a volume's record must say.</summary>
internal static class CopyVerdict
{
    /// <param name="copies">One for each node that has answered, and has the volume or is expected to.</param>
    /// <param name="isRemoved">Whether a node ID is no longer in the cluster.</param>
    /// <returns>Its doubt stays if the node with the current copy has not answered.</returns>
    public static VolumeRecord Of(VolumeRecord record, IReadOnlyList<NodeCopy> copies, Func<string, bool> isRemoved)
    {
        // Services may have written to the copy of a trusted record, so only the user switches from that one.
        var isTrusted = record.Doubt is VolumeDoubt.None or VolumeDoubt.Outdated;
        if (!isTrusted)
            record = FollowNewest(record, copies);
        // A running task soon makes the recorded copy the last one written, which settles nothing.
        if (record is { Doubt: VolumeDoubt.Disputed, Diverged.Text: not null })
            return record;

        var own = copies.FirstOrDefault(copy => copy.Node.ID == record.NodeId)
            ?? copies.FirstOrDefault(copy => isRemoved(record.NodeId) && IsRejoined(copy, record));
        var others = copies.Where(copy => copy != own).ToList();
        if (!isTrusted && others.FindAll(other => other.HasUnknownWrites && other.Stamp?.Generation > record.Generation) is [_, ..] newer)
            return Dispute(record, newer);
        if (own is null)
            return record;
        record = own.Judge(record with { NodeId = own.Node.ID, Doubt = VolumeDoubt.None });
        record = isTrusted || record.Doubt != VolumeDoubt.None ? record : ByContent(record, own, others);
        return NoteOthers(record with { IsMissing = record.Doubt == VolumeDoubt.Outdated && !own.HasData }, others);
    }

    /// <summary>
    /// The record on the node that the newest stamp names. Its doubt stays. Services bring their secrets, so a stamp
    /// counts only if it is signed, or comes from the node that has those already.
    /// </summary>
    public static VolumeRecord FollowNewest(VolumeRecord record, IReadOnlyList<NodeCopy> copies)
    {
        var newest = copies.Where(copy => copy.Node.ID == record.NodeId || copy.Stamp?.IsSignedFor(record) == true)
            .Select(copy => copy.Stamp).MaxBy(stamp => stamp?.Generation);
        if (newest is null || newest.Generation <= record.Generation)
            return record;
        var next = record.On(newest.NodeId, newest.Hostname);
        next = next with { Generation = newest.Generation, IsStamped = true, Lineage = newest.Lineage, Left = newest.Left };
        return FollowNewest(next, copies);
    }

    /// <summary>A restored state gives unrecorded volumes a record without an ID, which stays only if it names or blocks a copy.</summary>
    public static bool KeepsRecord(VolumeRecord before, VolumeRecord verdict) =>
        before.Id.Length > 0 || verdict.NodeId != before.NodeId || verdict.Doubt is not (VolumeDoubt.None or VolumeDoubt.Unconfirmed);

    /// <summary>Any worker can take a hostname, so it must also show the volume's stamp, if there is one.</summary>
    private static bool IsRejoined(NodeCopy copy, VolumeRecord record) => copy.Hostname == record.Hostname && copy.HasData
        && (!record.IsStamped || (copy.Stamp is { Fingerprint: null } stamp && stamp.IsSignedFor(record)));

    /// <summary>A command of 0.3.0, a killed one and --abandon-volume move services without a stamp.</summary>
    private static VolumeRecord ByContent(VolumeRecord record, NodeCopy own, List<NodeCopy> others)
    {
        // A node that was cut off has gone on writing to the copy that a recovery has replaced.
        var rivals = others.FindAll(other => other.HasUnknownWrites && (other.WasLeft || !record.Unchecked.Names.Contains(other.Hostname)));
        var later = rivals.FindAll(other => !own.HasData || other.Report!.Changed > own.Report!.Changed);
        // The target of a move is marked as a copy until the move has ended.
        var isArriving = record is { IsStamped: false, Unchecked.Text: not null };
        var isLeft = own.Report?.IsOldCopy == true && !isArriving;
        return later switch
        {
            [] when isLeft || (own.Report is null && record.IsStamped) => record.Behind(record.Generation + 1),
            [] => record,
            [var only] when isLeft => record.On(only.Node.ID, only.Hostname) with { IsStamped = false, Lineage = null },
            _ => Dispute(record, later),
        };
    }

    private static VolumeRecord Dispute(VolumeRecord record, List<NodeCopy> rivals) =>
        record with { Doubt = VolumeDoubt.Disputed, Diverged = default(HostList).With(rivals.Select(copy => copy.Hostname)) };

    /// <summary>Lists the copies of hosts that have returned, and those that could replace an outdated one.</summary>
    private static VolumeRecord NoteOthers(VolumeRecord record, List<NodeCopy> others)
    {
        var movedFrom = Moving.Lineage.Of(record)?.Source;
        var diverged = others.Where(other => record.Doubt == VolumeDoubt.Outdated || record.Unchecked.Names.Contains(other.Hostname))
            .Where(other => other.HasUnknownWrites && other.Report!.DirectoryId != movedFrom);
        return record with { Diverged = record.Diverged.With(diverged.Select(other => other.Hostname)) };
    }
}
