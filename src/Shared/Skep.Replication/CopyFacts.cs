using Skep.Wire;
using Phase = Skep.Wire.ReplicatedVolume.Types.Phase;
using Request = Skep.Wire.ReplicaReport.Types.Request;

namespace Skep.Replication;

/// <summary>One look of an agent at its copy, and what follows from it. <see cref="LocalCopy"/> has the safety rules.</summary>
/// <param name="Stored">Read before DRBD's state.</param>
/// <param name="Drbd">Null if the device is not configured.</param>
public sealed record CopyFacts(string Node, StoredReplica Stored, DrbdState? Drbd)
{
    /// <summary>The owner asks at once, so it wins whenever it is alive and reaches the managers.</summary>
    public static readonly TimeSpan TakeoverDelay = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan ReplacementDelay = TimeSpan.FromMinutes(10);

    /// <summary>How long containers get to stop when the volume moves.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Whether DRBD has frozen the writes, and waits for a grant.</summary>
    public bool IsFencing { get; init; }

    public bool IsPublished { get; init; }

    /// <summary>How long it has had no connection to its present peer.</summary>
    public TimeSpan Disconnected { get; init; }

    /// <summary>How long it has been primary without being the owner.</summary>
    public TimeSpan Deposed { get; init; }

    /// <summary>Whether the leader has answered since the agent started. Until then, the disk may be an old image.</summary>
    public bool IsChecked { get; init; }

    /// <summary>The leader's answer of this step; null if there was none.</summary>
    public ReplicaAnswer? Answer { get; init; }

    /// <summary>The size that this agent has given the file system.</summary>
    public long Grown { get; init; }

    public bool IsOwner => Volume.Owner.NodeId == Node;

    public bool IsPrimary => Drbd?.IsPrimary == true;

    public LocalCopy Copy => new(Node, Volume.Pairing, Stored.Formed, IsPrimary, Drbd?.Disk ?? DiskState.Diskless, Drbd?.PeerDisk);

    /// <summary>Whether it has heard of a restore of the cluster, and not of its end.</summary>
    public bool AwaitsRestore => Volume.Epoch < Stored.RestoredAt;

    public bool MayHold => Volume.ReplicaOn(Node) is not null && Volume.Phase != Phase.Removed && (!Stored.IsOld || IsChosen);

    /// <summary>Why only a person can continue; null if the agent can.</summary>
    public string? Obstacle => !IsOwner || !Volume.HasData ? null
        : Stored.Copy == 0 ? "its copy is missing"
        : Stored.IsOld && !IsChosen ? "its disk was restored from an image, so its copy may lack writes"
        : Drbd is { IsPrimary: false, Disk: DiskState.Consistent, PeerDisk: null } ? "its copy may lack writes, and waits for the other one"
        : null;

    private ReplicatedVolume Volume => Stored.Volume;

    private bool IsChosen => IsOwner && Volume.IsForced && Stored.Formed != Volume.Formed && Stored.Copy != 0;

    /// <summary>To the safety rules, this is a link that has failed.</summary>
    private bool LeavesStandby => IsOwner && Volume.NextStandbyId.Length > 0 && Drbd is { IsPrimary: true, Disk: DiskState.UpToDate };

    /// <summary>A conversion back can be cancelled, so in a later epoch the volume may have newer data than was copied out.</summary>
    private bool HasDonePhase => Stored.HasDone && Stored.Done == Volume.Phase
        && (Volume.Phase != Phase.Emptying || Stored.DoneEpoch == Volume.Epoch);

    public Request NextRequest()
    {
        var copy = Copy;
        if (AwaitsRestore)
            return Request.None;
        if (Volume.Phase == Phase.Removed && Drbd is null && (Stored.Copy == 0 || Volume.IsAbandoned))
            return Request.PhaseDone;
        if (!MayHold || IsChosen)
            return Request.None;
        var needsGrant = IsOwner
            ? IsFencing || !IsPrimary || copy.Known.State == PairState.Paired
            : Volume.HasData && Disconnected >= TakeoverDelay;
        return copy.MayRequestGrant && needsGrant ? Request.Grant
            : copy.MayReportPromotion || (IsOwner && Volume.IsForced) ? Request.Promoted
            : copy.MayReportSync ? Request.Synced
            : IsOwner && HasDonePhase && Volume.Phase != Phase.InUse ? Request.PhaseDone
            : IsOwner && Grown == Volume.Size && Volume.FilesystemSize < Volume.Size ? Request.Grown
            : copy.MayRequestStandby && Volume.HasData && (LeavesStandby || Disconnected >= ReplacementDelay) ? Request.NewStandby
            : Request.None;
    }

    /// <returns>Null if there is nothing to do.</returns>
    public CopyAction? NextAction() =>
        IsPrimary && (!MayHold || !IsOwner || Drbd is { Disk: DiskState.Diskless, PeerDisk: null }) ? StepDown()
        : !IsChecked ? Reconnect()
        : Drbd is { IsPrimary: false, Disk: DiskState.Diskless } ? CopyAction.Down
        : Volume.Standby.NodeId == Node && Volume.Phase != Phase.Removed && (Stored.Formed != Volume.Formed || Stored.IsOld)
            ? Drbd is null ? CopyAction.Create : CopyAction.Down
        : !MayHold ? Leave()
        : Stored.Copy == 0 ? Volume.Phase == Phase.Creating ? CopyAction.Create : null
        : Drbd is null ? CopyAction.Attach
        : Pair() ?? Serve() ?? Resize();

    /// <summary>A paired standby may still get the volume back, if the move's target is lost.</summary>
    private CopyAction? StepDown() =>
        Drbd!.PeerDisk is not null ? Deposed < StopTimeout ? CopyAction.Demote : CopyAction.Evict
        : MayHold && Copy.MayRequestGrant ? Reconnect()
        : CopyAction.Release;

    private CopyAction? Leave() =>
        Drbd is not null ? CopyAction.Down
        : Volume is { Phase: Phase.Removed, IsAbandoned: false } && Stored.Copy != 0 ? CopyAction.Delete
        : null;

    private CopyAction? Pair()
    {
        if (IsChosen || Copy.MayConnectToNewStandby)
            return !Drbd!.IsStandAlone ? CopyAction.Disconnect : IsChosen ? CopyAction.Force : CopyAction.TurnToPeer;
        if (LeavesStandby && Answer is not null && !AwaitsRestore)
            return Drbd!.IsStandAlone ? null : CopyAction.Disconnect;
        if (Reconnect() is { } connect)
            return connect;
        if (IsOwner && Volume.Phase == Phase.Creating && Drbd is { Disk: DiskState.Inconsistent, PeerDisk: DiskState.Inconsistent })
            return CopyAction.Initialise;
        return !IsPrimary && Copy.MayPromote && !Drbd!.IsPeerPrimary ? CopyAction.Promote : null;
    }

    /// <summary>DRBD stops trying after a split brain.</summary>
    private CopyAction? Reconnect() => MayHold && Drbd is { IsStandAlone: true, Disk: not DiskState.Diskless }
        ? Copy.MayDiscardChanges ? CopyAction.ConnectAndDiscard : CopyAction.Connect
        : null;

    private CopyAction? Serve()
    {
        if (Volume.HasData && Stored is { HasDone: true, Done: Phase.Filling })
            return IsPrimary && !IsPublished && Volume.Phase == Phase.InUse ? CopyAction.Publish : CopyAction.SetAside;
        if (!IsPrimary || HasDonePhase && Volume.Phase != Phase.InUse)
            return null;
        if (Volume.Phase == Phase.InUse && !IsPublished)
            return CopyAction.Publish;
        // What overwrites data needs the leader's word of this moment.
        return Answer is not { Volume: { RestoredAt: 0 } now } || now.Epoch != Volume.Epoch ? null : now.Phase switch
        {
            Phase.Creating => CopyAction.Format,
            Phase.Filling when Answer.IsIdle => CopyAction.CopyIn,
            Phase.Emptying when Answer.IsIdle => CopyAction.CopyOut,
            Phase.InUse when now.FilesystemSize < now.Size && Grown < now.Size && Drbd!.PeerDisk == DiskState.UpToDate
                && (now.Owner.Status.Size, now.Standby.Status.Size) == (now.Size, now.Size) => CopyAction.Grow,
            _ => null,
        };
    }

    /// <summary>It comes last, because it fails for as long as the disk has no room.</summary>
    private CopyAction? Resize() =>
        Volume.Phase == Phase.InUse && Stored.Size != Volume.Size && Drbd!.Disk != DiskState.Diskless ? CopyAction.Resize : null;
}
