namespace Skep.Raft;

/// <summary>The result of a proposal.</summary>
public enum ProposalStatus : byte
{
    /// <summary>The entry was appended to the leader's log. It may still be lost with the leader; only a commit at this term and index is final.</summary>
    Accepted,

    /// <summary>This member does not lead. Send the proposal to the leader.</summary>
    NotLeader,

    /// <summary>The leadership is being transferred. Wait for the new leader.</summary>
    TransferInProgress,

    /// <summary>Too many bytes are uncommitted. Try again later.</summary>
    TooManyUncommitted,

    /// <summary>An earlier membership change is not applied yet. Try again later.</summary>
    ConfChangePending,

    /// <summary>The change is impossible: it would remove the last voter, or names no member.</summary>
    Invalid,
}

/// <summary>The answer to a proposal. Term and Index identify the entry if it was accepted; otherwise they are zero.</summary>
public readonly record struct Proposal(ProposalStatus Status, ulong Term = 0, ulong Index = 0)
{
    public bool Accepted => Status == ProposalStatus.Accepted;
}

/// <summary>The result of a read request.</summary>
public enum ReadIndexStatus : byte
{
    /// <summary>The answer comes as a <see cref="ReadState"/>. It is lost if the leader changes or a message is lost, so ask again after a time-out.</summary>
    Accepted,

    /// <summary>No leader is known. Try again later.</summary>
    NoLeader,

    /// <summary>Too many reads wait. Try again later.</summary>
    TooManyPending,
}

/// <summary>A read may be answered from the state once Index is applied.</summary>
/// <param name="Index">At or above everything that was committed when the read was requested.</param>
/// <param name="Context">The caller's bytes, as given to <see cref="RawNode.ReadIndex"/>.</param>
public readonly record struct ReadState(ulong Index, ReadOnlyMemory<byte> Context);

/// <summary>The result of a transfer of the leadership.</summary>
public enum TransferStatus : byte
{
    /// <summary>The transfer is under way, or the request was sent to the leader. It is given up after ElectionTicks without success.</summary>
    Accepted,

    /// <summary>No leader is known.</summary>
    NoLeader,

    /// <summary>The target has no vote, or already leads.</summary>
    Invalid,
}

/// <summary>The result of handling a message.</summary>
public enum StepResult : byte
{
    /// <summary>The message was handled, even if it was out of date and changed nothing.</summary>
    Handled,

    /// <summary>The sender of this answer is not a member, or no longer one. The message was ignored.</summary>
    UnknownSender,

    /// <summary>The message is for another member, or its fields contradict each other. It was ignored.</summary>
    Malformed,

    /// <summary>
    /// The message contradicts this member's log: it shows a second leader in the same term, or a commit index beyond the log. The sender is faulty, or one of the
    /// two has lost data that it had promised to keep. The message was ignored, because no message may stop a member.
    /// </summary>
    Contradictory,
}
