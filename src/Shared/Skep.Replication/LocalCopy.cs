namespace Skep.Replication;

/// <summary>As DRBD reports it.</summary>
public enum DiskState
{
    /// <summary>New, or the target of a resynchronisation.</summary>
    Inconsistent,

    /// <summary>Consistent or Outdated: whole, but it may lack writes.</summary>
    Consistent,
    UpToDate,

    /// <summary>Detached after an I/O error.</summary>
    Diskless,
}

/// <summary>What a node knows of its copy, and what its agent may do with it. Timers decide only when it does so.</summary>
/// <param name="Known">The newest pairing that the node has stored. It is read before DRBD's state.</param>
/// <param name="Formed">That of the pair for which DRBD is configured.</param>
/// <param name="PeerDisk">Null without a connection.</param>
public readonly record struct LocalCopy(string Node, Pairing Known, long Formed, bool IsPrimary, DiskState Disk, DiskState? PeerDisk)
{
    /// <summary>A paired copy that has restarted is not UpToDate. Its peer may have written without it, and without a grant.</summary>
    public bool MayRequestGrant => IsOnItsOwn && (IsOwner || (Known.Standby == Node && Known.State == PairState.Paired));

    /// <summary>Without a connection, only a grant promotes.</summary>
    public bool MayPromote => IsOwner && Disk == DiskState.UpToDate && PeerDisk is not null;

    public bool MayReportPromotion => IsOwner && Known.State == PairState.TakingOver && IsPrimary && Disk == DiskState.UpToDate;

    /// <summary>A connection to a standby that has been replaced does not count.</summary>
    public bool MayReportSync => IsOwner && Known.State != PairState.Paired && Formed == Known.Formed
        && Disk == DiskState.UpToDate && PeerDisk == DiskState.UpToDate;

    public bool MayRequestStandby => IsOwner && Known.State == PairState.Single && IsOnItsOwn;

    /// <summary>DRBD calls a stale copy UpToDate as soon as it meets an empty one.</summary>
    public bool MayConnectToNewStandby => IsOwner && Formed != Known.Formed && IsOnItsOwn;

    /// <summary>A copy of a former pair is set aside, and not deleted.</summary>
    public bool MayCreateCopy => Known.Standby == Node && Formed != Known.Formed && !IsPrimary && PeerDisk is null;

    /// <summary>Whether its changes may be overwritten after a split brain. Otherwise that waits for a person.</summary>
    public bool MayDiscardChanges => Known.Standby == Node && Known.State == PairState.Single && !IsPrimary;

    private bool IsOwner => Known.Owner == Node;

    private bool IsOnItsOwn => Disk == DiskState.UpToDate && PeerDisk is null;

    /// <param name="isRequestOpen">False if the node has restarted, met its peer or answered after a restore since it asked.</param>
    public bool MayUseGrant(bool isRequestOpen) => isRequestOpen && IsOnItsOwn;
}
