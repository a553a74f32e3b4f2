namespace Skep.Raft;

/// <summary>
/// Identifies a snapshot: the state after everything up to an index was applied. The state itself does not pass through the core; the transport streams it beside
/// the message that carries this.
/// </summary>
public sealed record SnapshotMetadata(ulong Index, ulong Term, Membership Membership)
{
    /// <summary>The log has no snapshot: no entries are covered, and no members are known.</summary>
    public static readonly SnapshotMetadata None = new(0, 0, Membership.Empty);

    /// <summary>
    /// The start of a new group. It is not at index 0, so that entry 1 does not exist: a member that joins later with an empty log must then get a snapshot, which
    /// tells it the first members. Store it with <c>HardState(Term: 1, Vote: None, Commit: 1)</c>.
    /// </summary>
    public static SnapshotMetadata Bootstrap(params IEnumerable<ulong> voters) => new(1, 1, new Membership(voters));
}
