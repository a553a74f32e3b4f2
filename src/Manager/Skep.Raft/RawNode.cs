namespace Skep.Raft;

/// <summary>
/// One member of a Raft group, as a pure state machine. The caller reports events (ticks, messages, proposals), and a <see cref="Ready"/> tells the caller what to
/// do. It does no I/O and knows no clock, and is not thread-safe. The same calls with the same <see cref="RaftConfig.Seed"/> give the same results.
/// </summary>
public sealed class RawNode
{
    private readonly RaftCore _core;
    private HardState _lastHardState;
    private SoftState _lastSoftState;
    private Ready? _outstanding;

    // The candidacy whose own vote is written with the outstanding Ready.
    private Election? _voteBeingWritten;

    /// <exception cref="ArgumentException">The configuration is invalid.</exception>
    /// <exception cref="RaftException">The stored log contradicts itself.</exception>
    public RawNode(RaftConfig config, ILogView log)
    {
        config.Validate();
        var (hardState, snapshot) = log.InitialState();
        _core = new RaftCore(config, new RaftLog(log, hardState, snapshot), hardState, snapshot.Membership);
        _lastHardState = hardState;
        _lastSoftState = _core.SoftState;
    }

    /// <summary>
    /// Multiplies the time for which a leader and its followers may be silent. Elections are not slowed, nor is the
    /// reaction to a broken connection. Members may have different factors.
    /// </summary>
    public int LeaderTimeoutFactor
    {
        get => _core.LeaderTimeoutFactor;
        set => _core.LeaderTimeoutFactor = Math.Max(1, value);
    }

    /// <summary>Reports that one tick of the caller's clock has passed.</summary>
    public void Tick() => _core.Tick();

    /// <summary>Stands for election now. Does nothing if this member leads or may not lead.</summary>
    public void Campaign() => _core.Campaign();

    /// <summary>Appends data to the replicated log. Only the leader accepts it; nothing is forwarded. The memory must not change afterwards.</summary>
    public Proposal Propose(ReadOnlyMemory<byte> data) => _core.Leader?.Propose(data) ?? new Proposal(ProposalStatus.NotLeader);

    /// <summary>Changes one member. The change takes effect when the committed entry is given to <see cref="ApplyConfChange"/>.</summary>
    public Proposal ProposeConfChange(ConfChange change) =>
        _core.Leader?.ProposeConfChange(change) ?? new Proposal(ProposalStatus.NotLeader);

    /// <summary>Applies a membership change. Call this for each committed <see cref="EntryKind.ConfChange"/> entry, in order, before <see cref="Advance"/>.</summary>
    /// <returns>The new membership.</returns>
    public Membership ApplyConfChange(ConfChange change)
    {
        _core.SwitchMembership(_core.Membership.With(change));
        return _core.Membership;
    }

    /// <summary>Handles a message from another member.</summary>
    /// <exception cref="RaftException">The message shows that this or another member lost committed entries.</exception>
    public StepResult Step(Message message) => _core.Step(message);

    /// <summary>Asks for the index from which a read is up to date. The context must be unique among the pending reads of this member.</summary>
    public ReadIndexStatus ReadIndex(ReadOnlyMemory<byte> context)
    {
        if (_core.Leader is { } leader)
            return leader.ReadIndex(_core.Id, context);
        if (_core.LeaderId == NodeId.None)
            return ReadIndexStatus.NoLeader;
        _core.Send(ToLeader(MessageType.ReadIndex) with { Context = context });
        return ReadIndexStatus.Accepted;
    }

    /// <summary>Transfers the leadership to another member. A follower forwards the request to the leader.</summary>
    public TransferStatus TransferLeader(ulong target)
    {
        if (_core.Leader is { } leader)
            return leader.Transfer(target);
        if (_core.LeaderId == NodeId.None)
            return TransferStatus.NoLeader;
        if (target == _core.LeaderId || !_core.Membership.IsVoter(target))
            return TransferStatus.Invalid;
        _core.Send(ToLeader(MessageType.TransferLeader) with { Index = target });
        return TransferStatus.Accepted;
    }

    /// <summary>
    /// Reports that a message to this member could not be sent, or that the connection to it broke. A leader then sends no appends ahead of answers. A follower that
    /// lost its leader stands for election at once.
    /// </summary>
    public void ReportUnreachable(ulong id)
    {
        _core.Leader?.ReportUnreachable(id);
        _core.LostConnection(id);
    }

    /// <summary>Reports whether a snapshot reached this member. Always report it: until then, nothing else is sent to the member.</summary>
    public void ReportSnapshot(ulong id, bool succeeded) => _core.Leader?.ReportSnapshot(id, succeeded);

    /// <summary>Makes a follower forget its leader, so that it may vote for another member before the leader's lease runs out.</summary>
    public void ForgetLeader() => _core.ForgetLeader();

    /// <summary>True if <see cref="GetReady"/> would return work. False while a Ready is not advanced.</summary>
    public bool HasReady
    {
        get
        {
            if (_outstanding is not null)
                return false;
            _core.Leader?.SendAll();
            return !_core.Outbox.IsEmpty
                || _core.Log.HasNextUnstable
                || _core.Log.HasNextCommitted
                || _core.HardState != _lastHardState
                || _core.SoftState != _lastSoftState;
        }
    }

    /// <summary>Returns the work to be done now. Call <see cref="Advance"/> before asking for the next one.</summary>
    /// <exception cref="InvalidOperationException">The last Ready was not advanced.</exception>
    public Ready GetReady()
    {
        if (_outstanding is not null)
            throw new InvalidOperationException("the last Ready was not advanced");
        _core.Leader?.SendAll();

        var (hardState, softState) = (_core.HardState, _core.SoftState);
        var committed = _core.Log.NextCommitted(_core.Config.MaxCommittedBytes);
        var (entries, snapshot) = _core.Log.HandOutUnstable();
        var (messages, readStates) = _core.Outbox.TakeAll();
        _outstanding = new Ready
        {
            HardState = hardState != _lastHardState ? hardState : null,
            SoftState = softState != _lastSoftState ? softState : null,
            Entries = entries,
            Snapshot = snapshot,
            CommittedEntries = committed,
            Messages = messages,
            ReadStates = readStates,
            MustSync = entries.Length > 0 || snapshot is not null
                || hardState.Term != _lastHardState.Term || hardState.Vote != _lastHardState.Vote
                // After a crash, a member that did not know of this commit would wait for the vote of one that has left.
                || committed.Any(entry => entry.Kind == EntryKind.ConfChange),
        };
        (_lastHardState, _lastSoftState) = (hardState, softState);
        _voteBeingWritten = _core.Role == Role.Candidate ? _core.Election : null;
        return _outstanding;
    }

    /// <summary>Reports that the work of a Ready is done: persisted, handed to the transport, and applied.</summary>
    /// <exception cref="InvalidOperationException">The Ready is not the one that was returned last.</exception>
    public void Advance(Ready ready)
    {
        if (ready != _outstanding)
            throw new InvalidOperationException("this Ready is not the one handed out last");
        _outstanding = null;

        if (ready.Snapshot is { } snapshot)
        {
            _core.Log.Installed(snapshot);
            // The snapshot may not name this member. A member that was added later learns it from the entries after the snapshot.
            _core.SwitchMembership(snapshot.Membership);
        }
        if (ready.Entries.Count > 0)
            _core.Log.Persisted(ready.Entries[^1]);
        if (ready.CommittedEntries.Count > 0)
        {
            _core.Log.AppliedTo(ready.CommittedEntries[^1].Index);
            _core.Leader?.Applied(ready.CommittedEntries);
        }
        _core.Leader?.Persisted();
        if (_voteBeingWritten is { } election)
            _core.OwnVotePersisted(election);
    }

    /// <summary>The present leader and this member's role.</summary>
    public SoftState SoftState => _core.SoftState;

    /// <summary>The present term, vote and commit. They may not be persisted yet.</summary>
    public HardState HardState => _core.HardState;

    /// <summary>The membership after the last change applied or snapshot installed.</summary>
    public Membership Membership => _core.Membership;

    /// <summary>The member's full state at this moment. Creates a new object each time.</summary>
    public Status Status => new()
    {
        Id = _core.Id,
        HardState = _core.HardState,
        SoftState = _core.SoftState,
        Applied = _core.Log.Applied,
        LastIndex = _core.Log.LastIndex,
        Membership = _core.Membership,
        TransferTarget = _core.Leader?.TransferTarget ?? NodeId.None,
        Peers = _core.Leader?.PeerStatus ?? [],
    };

    private Message ToLeader(MessageType type) => new() { Type = type, From = _core.Id, To = _core.LeaderId, Term = _core.Term };
}
