namespace Skep.Raft;

/// <summary>The role of a member in the present term.</summary>
public enum Role : byte
{
    /// <summary>The member follows a leader, or waits for one.</summary>
    Follower,

    /// <summary>The member asks whether it could win an election, without changing the term (Raft thesis, 9.6).</summary>
    PreCandidate,

    /// <summary>The member asks for votes in a new term.</summary>
    Candidate,

    /// <summary>The member decides the order of the log in its term.</summary>
    Leader,
}

/// <summary>The leader and this member's role. The application may use it, and does not persist it.</summary>
/// <param name="LeaderId">The leader of the present term, or <see cref="NodeId.None"/> if it is unknown.</param>
public readonly record struct SoftState(ulong LeaderId, Role Role);
