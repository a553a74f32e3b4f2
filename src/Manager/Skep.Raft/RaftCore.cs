namespace Skep.Raft;

/// <summary>
/// The state of a member in any role, and the rules that hold in every role: terms, votes, and changes of role. The parts of a single role are in
/// <see cref="Follower"/>, <see cref="Election"/> and <see cref="Leader"/>, and end with the role.
/// </summary>
internal sealed class RaftCore
{
    /// <summary>A member that lost its leader repeats its pre-vote at a random moment within this many ticks.</summary>
    private const int LostConnectionTicks = 4;

    private readonly ElectionTimer _timer;
    private readonly Follower _follower;

    // Set when the connection to the leader breaks, until this member hears from a leader. Other members may not have noticed yet and ignore the pre-vote, so it is
    // repeated soon: it promises nothing, and any answer counts. A real vote has the full time-out, because its answers may be slow.
    private bool _lostLeader;
    private long _ticks;
    private ulong? _yieldedInTerm;

    public RaftCore(RaftConfig config, RaftLog log, HardState hardState, Membership membership)
    {
        Config = config;
        Log = log;
        Membership = membership;
        (Term, Vote) = (hardState.Term, hardState.Vote);
        // Entries are written before the hard state, so a crash may leave only the entries. No message about them was sent, so this member can take over their term.
        if (log.LastTerm > Term)
            (Term, Vote) = (log.LastTerm, NodeId.None);
        _timer = new ElectionTimer(config);
        _follower = new Follower(this);
    }

    public RaftConfig Config { get; }

    public ulong Id => Config.Id;

    public RaftLog Log { get; }

    public Membership Membership { get; private set; }

    public ulong Term { get; private set; }

    public ulong Vote { get; private set; }

    public ulong LeaderId { get; private set; }

    public Role Role { get; private set; }

    /// <summary>Set while this member stands for election.</summary>
    public Election? Election { get; private set; }

    /// <summary>Set while this member leads.</summary>
    public Leader? Leader { get; private set; }

    public Outbox Outbox { get; } = new();

    /// <inheritdoc cref="RawNode.LeaderTimeoutFactor"/>
    public int LeaderTimeoutFactor { get; set; } = 1;

    public HardState HardState => new(Term, Vote, Log.Committed);

    public SoftState SoftState => new(LeaderId, Role);

    public void Tick()
    {
        if (++_ticks % LeaderTimeoutFactor == 0 || LeaderId == NodeId.None)
            _timer.Tick();
        if (Leader is not null)
        {
            TickLeader(Leader);
        }
        else if (_timer.Expired && !MayLead)
        {
            // It may be out of the group and never hear of it, so it must not count on a leader that is silent.
            ForgetLeader();
        }
        else if (_timer.Expired)
        {
            _timer.Restart();
            if (_lostLeader)
                _timer.Hurry(LostConnectionTicks);
            Campaign();
        }
    }

    /// <summary>Stands for election, unless this member already leads or may not lead.</summary>
    public void Campaign() => Stand(Config.PreVote ? ElectionKind.PreVote : ElectionKind.Vote);

    /// <summary>
    /// The connection to the leader broke, so the leader may be dead, and this member stands for election at once.
    /// With pre-votes a false alarm does no harm: members that still hear the leader refuse, and its next heartbeat ends
    /// the attempt. Without pre-votes it would depose a working leader.
    /// </summary>
    public void LostConnection(ulong id)
    {
        if (Role != Role.Follower || LeaderId != id || !Config.PreVote)
            return;
        LeaderId = NodeId.None;
        _lostLeader = true;
        _timer.Hurry(LostConnectionTicks);
        Campaign();
    }

    public void ForgetLeader()
    {
        if (Role == Role.Follower)
            LeaderId = NodeId.None;
    }

    public StepResult Step(Message message)
    {
        if (!MessageRules.IsWellFormed(message, Id))
            return StepResult.Malformed;
        // An answer counts only if it comes from a member.
        if (message.IsAnswer && !Membership.Contains(message.From))
            return StepResult.UnknownSender;

        if (message.Term < Term)
        {
            AnswerOldTerm(message);
            return StepResult.Handled;
        }
        if (Contradicts(message))
            return StepResult.Contradictory;
        if (message.Term > Term && !FollowNewTerm(message))
            return StepResult.Handled;
        return Take(message);
    }

    /// <summary>
    /// Switches to the membership of an applied change or an installed snapshot. It must not be called earlier: the membership always belongs to the state that the
    /// application has.
    /// </summary>
    public void SwitchMembership(Membership membership)
    {
        Membership = membership;
        if (Leader is null)
            return;
        // A leader that is no longer a voter must step down: it would count a majority to which it does not belong.
        if (membership.IsVoter(Id))
            Leader.MembershipChanged();
        else
            BecomeFollower(Term, NodeId.None);
    }

    /// <summary>This member's own vote is on its disk. It may be counted only now.</summary>
    public void OwnVotePersisted(Election election)
    {
        if (election == Election)
            CountVote(Id, granted: true);
    }

    /// <summary>Restarts the timer, because a transfer has one full time-out to succeed.</summary>
    public void TransferStarted() => _timer.Restart();

    public void Send(Message message) => Outbox.Messages.Add(message);

    public void BecomeFollower(ulong term, ulong leader)
    {
        if (term != Term)
            (Term, Vote) = (term, NodeId.None);
        (Role, LeaderId, Leader, Election) = (Role.Follower, leader, null, null);
        _timer.Reset();
    }

    // This member may lead only if it is a voter and its state is complete.
    private bool MayLead => Membership.IsVoter(Id) && !Log.HasPendingSnapshot;

    private void TickLeader(Leader leader)
    {
        if (_timer.MinimumPassed)
        {
            _timer.Restart();
            leader.GiveUpTransfer();
            if (Config.CheckQuorum && !leader.CheckQuorum())
            {
                BecomeFollower(Term, NodeId.None);
                return;
            }
        }
        leader.Tick();
    }

    private void Stand(ElectionKind kind)
    {
        if (Role == Role.Leader || !MayLead || Log.HasUnappliedConfChange(Config.MaxCommittedBytes))
            return;
        if (kind == ElectionKind.PreVote)
        {
            // A pre-vote changes neither the term nor the vote.
            (Role, LeaderId, Election) = (Role.PreCandidate, NodeId.None, new Election(kind, Term + 1));
        }
        else
        {
            (Term, Vote) = (Term + 1, Id);
            (Role, LeaderId, Election) = (Role.Candidate, NodeId.None, new Election(kind, Term));
            _timer.Reset();
        }
        foreach (var voter in Membership.Voters.Where(id => id != Id))
            Send(Election.RequestTo(voter, Id, Log));
        // A pre-vote promises nothing, so it need not be on disk before it counts.
        if (Election.IsPreVote)
            CountVote(Id, granted: true);
    }

    private void CountVote(ulong voter, bool granted)
    {
        if (Election is not { } election)
            return;
        election.Record(voter, granted);
        switch (election.Result(Membership))
        {
            case ElectionResult.Won when election.IsPreVote:
                Stand(ElectionKind.Vote);
                break;
            case ElectionResult.Won:
                BecomeLeader();
                break;
            case ElectionResult.Lost:
                BecomeFollower(Term, NodeId.None);
                break;
        }
    }

    private void BecomeLeader()
    {
        (Role, LeaderId, Election, _lostLeader) = (Role.Leader, Id, null, false);
        _timer.Reset();
        Leader = new Leader(this);
        Leader.BeginTerm();
    }

    // Returns false if the message must be ignored.
    private bool FollowNewTerm(Message message)
    {
        var isRequest = message.Type is MessageType.Vote or MessageType.PreVote;
        // While this member hears from a leader, it gives no other member its vote and does not change its term. So a removed member, or one that returns from a
        // partition, cannot depose the leader. A leader counts as hearing from itself.
        var inLease = Config.CheckQuorum && LeaderId != NodeId.None && !_timer.MinimumPassed;
        if (isRequest && inLease && !message.ForcedByTransfer)
            return false;

        // A pre-vote names a term that does not exist yet, and so does the answer that grants it. Neither is a reason to enter the term.
        if (message.Type == MessageType.PreVote || (message.Type == MessageType.PreVoteResponse && !message.Reject))
            return true;
        BecomeFollower(message.Term, MessageRules.IsFromLeader(message.Type) ? message.From : NodeId.None);
        return true;
    }

    private void AnswerOldTerm(Message message)
    {
        // This member's term is higher, because of elections that it lost while it was cut off. With pre-vote or check-quorum its requests for votes no longer raise
        // the leader's term. The leader learns the term from this answer; without it, this member could never follow the leader again.
        if (message.Type is MessageType.Append or MessageType.Heartbeat && (Config.CheckQuorum || Config.PreVote))
            Send(new Message { Type = MessageType.AppendResponse, From = Id, To = message.From, Term = Term });
        // A member that asks for pre-votes in an old term also needs an answer. Otherwise it would ask for ever.
        else if (message.Type == MessageType.PreVote)
            Send(new Message { Type = MessageType.PreVoteResponse, From = Id, To = message.From, Term = Term, Reject = true });
    }

    private StepResult Take(Message message)
    {
        switch (message.Type)
        {
            case MessageType.Vote or MessageType.PreVote:
                AnswerVote(message);
                break;
            case MessageType.VoteResponse or MessageType.PreVoteResponse:
                if (Election?.IsAnswer(message.Type) == true)
                    CountVote(message.From, !message.Reject);
                break;
            case MessageType.Append or MessageType.Heartbeat or MessageType.Snapshot:
                Follow(message.From);
                _follower.Take(message);
                break;
            case MessageType.TimeoutNow:
                if (Role == Role.Follower)
                    Stand(ElectionKind.Transfer);
                break;
            case MessageType.ReadIndexResponse:
                if (message.From == LeaderId)
                    Outbox.ReadStates.Add(new ReadState(message.Index, message.Context));
                break;
            default:
                return Leader?.Take(message) ?? StepResult.Handled;
        }
        return StepResult.Handled;
    }

    // Checked before anything in the message is used, even its term.
    private bool Contradicts(Message message)
    {
        var isSecondLeader = MessageRules.IsFromLeader(message.Type) && message.Term == Term && LeaderId != NodeId.None && LeaderId != message.From;
        return isSecondLeader || (message.Type == MessageType.Heartbeat && message.Commit > Log.LastIndex);
    }

    private void Follow(ulong leader)
    {
        _lostLeader = false;
        if (Role == Role.Follower)
        {
            LeaderId = leader;
            _timer.Restart();
        }
        else
        {
            BecomeFollower(Term, leader);
        }
    }

    // Learners vote too. A learner may have been promoted without knowing it yet, and without its vote the group could be stuck.
    private void AnswerVote(Message message)
    {
        var isVote = message.Type == MessageType.Vote;
        var free = Vote == message.From
            || (Vote == NodeId.None && LeaderId == NodeId.None)
            || (!isVote && message.Term > Term);
        var granted = free && Log.IsUpToDate(message.LogTerm, message.Index);
        Send(new Message
        {
            Type = isVote ? MessageType.VoteResponse : MessageType.PreVoteResponse,
            From = Id,
            To = message.From,
            // The answer to a granted pre-vote carries the requested term. Otherwise the candidate would ignore it as out of date.
            Term = granted ? message.Term : Term,
            Reject = !granted,
        });
        if (granted && isVote)
        {
            Vote = message.From;
            _timer.Restart();
        }
        else if (granted && Role == Role.PreCandidate && message.From < Id && _yieldedInTerm != Term)
        {
            // Two members that grant each other's pre-vote would split the vote, so the higher id withdraws. It does so
            // once in a term, because the other one may be unable to win.
            _yieldedInTerm = Term;
            BecomeFollower(Term, NodeId.None);
        }
        else if (free && !granted && Election is { IsPreVote: true } own)
        {
            // The sender's log is shorter. It may have ignored this member's request while it still trusted the leader.
            Send(own.RequestTo(message.From, Id, Log));
        }
    }
}
