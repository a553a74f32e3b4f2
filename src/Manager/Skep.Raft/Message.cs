namespace Skep.Raft;

/// <summary>The kind of a message between members.</summary>
public enum MessageType : byte
{
    /// <summary>From the leader: the entries after (Index, LogTerm), and the commit index.</summary>
    Append = 1,

    /// <summary>From a follower: it has everything up to Index. With Reject: it does not have Index, but perhaps RejectHint at LogTerm.</summary>
    AppendResponse = 2,

    /// <summary>From the leader: install this snapshot. The transport streams its content first.</summary>
    Snapshot = 3,

    /// <summary>From the leader: it still leads, and Commit is the part of the follower's log that is committed. Context marks pending reads.</summary>
    Heartbeat = 4,

    /// <summary>From a follower: it still follows. Returns Context.</summary>
    HeartbeatResponse = 5,

    /// <summary>From a candidate: a request for a vote in Term. The candidate's log ends at (Index, LogTerm).</summary>
    Vote = 6,

    /// <summary>From a voter: the vote is granted, or refused (Reject).</summary>
    VoteResponse = 7,

    /// <summary>From a possible candidate: would the voter grant a vote in Term?</summary>
    PreVote = 8,

    /// <summary>The answer to <see cref="PreVote"/>.</summary>
    PreVoteResponse = 9,

    /// <summary>From the leader: stand for election at once (leader transfer).</summary>
    TimeoutNow = 10,

    /// <summary>From a follower: a request to transfer the leadership to the member in Index.</summary>
    TransferLeader = 11,

    /// <summary>From a follower: a request for the index from which a read is up to date. Context identifies the read.</summary>
    ReadIndex = 12,

    /// <summary>From the leader: the read is up to date from Index on. Returns Context.</summary>
    ReadIndexResponse = 13,
}

/// <summary>
/// A message between members. Messages may be lost, duplicated, delayed or reordered; this costs only time. <see cref="Type"/> tells which fields are used. The others are zero.
/// </summary>
public sealed record Message
{
    public required MessageType Type { get; init; }

    public required ulong From { get; init; }

    public required ulong To { get; init; }

    /// <summary>The sender's term. For a pre-vote: the term in which it would stand.</summary>
    public ulong Term { get; init; }

    /// <summary>The term of the entry at <see cref="Index"/>; in a refused append, the term of the hint.</summary>
    public ulong LogTerm { get; init; }

    public ulong Index { get; init; }

    /// <summary>Consecutive entries that begin at <see cref="Index"/> + 1.</summary>
    public IReadOnlyList<Entry> Entries { get; init; } = [];

    public ulong Commit { get; init; }

    public bool Reject { get; init; }

    public ulong RejectHint { get; init; }

    /// <summary>Only with <see cref="MessageType.Snapshot"/>.</summary>
    public SnapshotMetadata? Snapshot { get; init; }

    /// <summary>The caller's bytes of a read. In heartbeats: the core's mark of pending reads.</summary>
    public ReadOnlyMemory<byte> Context { get; init; }

    /// <summary>Only with <see cref="MessageType.Vote"/>: the leader asked for this election, so voters need not wait for its lease to run out.</summary>
    public bool ForcedByTransfer { get; init; }

    /// <summary>True if the message answers another one.</summary>
    public bool IsAnswer => Type is MessageType.AppendResponse or MessageType.HeartbeatResponse or MessageType.VoteResponse or MessageType.PreVoteResponse;

    /// <summary>
    /// True if the message promises that something is on this member's disk. It must then wait until its <see cref="Ready"/> is persisted. All other messages may be
    /// sent while the disk works (Raft thesis, 10.2.1).
    /// </summary>
    public bool AwaitsPersistence => Type is MessageType.AppendResponse or MessageType.VoteResponse or MessageType.PreVoteResponse;
}
