namespace Skep.Raft;

/// <summary>
/// What a member must remember across restarts, beside its log. Term and Vote must be on disk before any message of the same <see cref="Ready"/> is sent: if a
/// member forgets its vote, two leaders can be elected.
/// </summary>
/// <param name="Term">The latest term this member has seen.</param>
/// <param name="Vote">The member that got this member's vote in that term, or <see cref="NodeId.None"/>.</param>
/// <param name="Commit">The highest index known to be committed. Losing it does no harm, because the leader tells it again.</param>
public readonly record struct HardState(ulong Term, ulong Vote, ulong Commit);
