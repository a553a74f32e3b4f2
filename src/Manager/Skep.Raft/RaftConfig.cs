namespace Skep.Raft;

/// <summary>The settings of one member. All members of a group should have the same values, except for <see cref="Id"/> and <see cref="Seed"/>.</summary>
public sealed record RaftConfig
{
    /// <summary>This member's id; not zero.</summary>
    public required ulong Id { get; init; }

    /// <summary>
    /// Ticks without a message from the leader until a follower stands for election. The actual number is random in [ElectionTicks, 2 × ElectionTicks), so that
    /// members do not stand at the same time.
    /// </summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>Ticks between the leader's heartbeats. Must be well below <see cref="ElectionTicks"/>.</summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>If true, a candidate asks for pre-votes before it raises the term. So a member that returns from a partition does not disturb the group.</summary>
    public bool PreVote { get; init; } = true;

    /// <summary>If true, a leader that has not heard from a majority for ElectionTicks steps down, and members that hear from a leader give no vote.</summary>
    public bool CheckQuorum { get; init; } = true;

    /// <summary>The most bytes of entries in one append. A single entry may be larger.</summary>
    public ulong MaxMessageBytes { get; init; } = 1 << 20;

    /// <summary>The most bytes of committed entries in one <see cref="Ready"/>. A single entry may be larger.</summary>
    public ulong MaxCommittedBytes { get; init; } = 4 << 20;

    /// <summary>The most unanswered appends to one follower.</summary>
    public int MaxInflightMessages { get; init; } = 256;

    /// <summary>The most bytes of entries in unanswered appends to one follower; at least <see cref="MaxMessageBytes"/>.</summary>
    public ulong MaxInflightBytes { get; init; } = 64 << 20;

    /// <summary>
    /// The most bytes of proposals that are not yet committed and applied. Further ones are refused with <see cref="ProposalStatus.TooManyUncommitted"/>. The first
    /// one is always accepted, whatever its size.
    /// </summary>
    public ulong MaxUncommittedBytes { get; init; } = 256 << 20;

    /// <summary>The most reads that wait for their index. Further ones are refused with <see cref="ReadIndexStatus.TooManyPending"/>.</summary>
    public int MaxPendingReads { get; init; } = 4096;

    /// <summary>The seed of the random election time-outs. It must differ between members; otherwise they always stand at the same moment.</summary>
    public int Seed { get; init; }

    /// <exception cref="ArgumentException">A value is invalid.</exception>
    internal void Validate()
    {
        if (Id == NodeId.None)
            throw new ArgumentException("id cannot be 0");
        if (HeartbeatTicks <= 0)
            throw new ArgumentException("heartbeat ticks must be greater than 0");
        if (ElectionTicks <= HeartbeatTicks)
            throw new ArgumentException("election ticks must be greater than heartbeat ticks");
        if (MaxInflightMessages <= 0)
            throw new ArgumentException("max inflight messages must be greater than 0");
        if (MaxInflightBytes < MaxMessageBytes)
            throw new ArgumentException("max inflight bytes must be at least max message bytes");
        if (MaxPendingReads <= 0)
            throw new ArgumentException("max pending reads must be greater than 0");
    }
}
