namespace Skep.Raft;

/// <summary>How the leader sends entries to a follower.</summary>
public enum ProgressState : byte
{
    /// <summary>The end of the follower's log is unknown. One append at a time is sent to find it.</summary>
    Probe,

    /// <summary>The follower keeps up. Appends are sent ahead of its answers.</summary>
    Replicate,

    /// <summary>The follower needs entries that were compacted. Only a snapshot is sent until it has one.</summary>
    Snapshot,
}

/// <summary>What the leader knows about one member.</summary>
/// <param name="IsLearner">True if the member has no vote.</param>
/// <param name="Match">The highest index known to be on its disk.</param>
/// <param name="RecentActive">True if the member was heard from within the last ElectionTicks; always true for the leader itself.</param>
/// <param name="PendingSnapshot">The index of the snapshot that is being sent to the member; 0 if there is none.</param>
/// <param name="Paused">True if nothing is sent until the member answers.</param>
public readonly record struct PeerStatus(
    ulong Id, bool IsLearner, ProgressState State, ulong Match, ulong Next, bool RecentActive, ulong PendingSnapshot, bool Paused);

/// <summary>The state of a member at one moment, for display and metrics.</summary>
public sealed record Status
{
    public required ulong Id { get; init; }

    public required HardState HardState { get; init; }

    public required SoftState SoftState { get; init; }

    /// <summary>The last index that was reported as applied.</summary>
    public required ulong Applied { get; init; }

    public required ulong LastIndex { get; init; }

    public required Membership Membership { get; init; }

    /// <summary>The member to which the leadership is being transferred, or <see cref="NodeId.None"/>.</summary>
    public required ulong TransferTarget { get; init; }

    /// <summary>All members, sorted by id; empty unless this member leads.</summary>
    public required IReadOnlyList<PeerStatus> Peers { get; init; }
}
