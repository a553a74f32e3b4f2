namespace Skep.Raft;

/// <summary>The way in which a member stands for election.</summary>
internal enum ElectionKind
{
    /// <summary>The member only asks whether it would win.</summary>
    PreVote,

    Vote,

    /// <summary>The leader asked the member to stand. There is no pre-vote, and voters do not wait for the leader's lease to run out.</summary>
    Transfer,
}

/// <summary>One candidacy, with the votes counted so far.</summary>
internal sealed class Election(ElectionKind kind, ulong term)
{
    private readonly Dictionary<ulong, bool> _votes = [];

    public ElectionKind Kind { get; } = kind;

    public bool IsPreVote => Kind == ElectionKind.PreVote;

    /// <summary>Only the first answer of each voter counts.</summary>
    public void Record(ulong voter, bool granted) => _votes.TryAdd(voter, granted);

    public ElectionResult Result(Membership membership) => Quorum.Count(membership.Voters, _votes);

    public bool IsAnswer(MessageType type) =>
        type == (IsPreVote ? MessageType.PreVoteResponse : MessageType.VoteResponse);

    public Message RequestTo(ulong voter, ulong self, RaftLog log) => new()
    {
        Type = IsPreVote ? MessageType.PreVote : MessageType.Vote,
        From = self,
        To = voter,
        Term = term,
        Index = log.LastIndex,
        LogTerm = log.LastTerm,
        ForcedByTransfer = Kind == ElectionKind.Transfer,
    };
}
