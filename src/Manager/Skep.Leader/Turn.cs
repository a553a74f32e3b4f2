namespace Skep.Leader;

/// <summary>One turn of the loop as the rules see it: the working state, the time, and a way to change the state.</summary>
public sealed class Turn
{
    private readonly Action<Change> _onChange;
    private readonly List<Change> _changes = [];
    private readonly Batch _batch;
    private readonly uint _sharedFormat;

    internal Turn(ClusterState state, DateTimeOffset now, IdSource ids, Action<Change> onChange)
    {
        State = state;
        _batch = new Batch { Format = 1 };
        _sharedFormat = state.SharedFormat;
        // Time never goes backwards in the log, even if the clock of a new leader is behind.
        Now = now > state.Time ? now : state.Time;
        Ids = ids;
        _onChange = onChange;
    }

    /// <summary>The leader's working state: all decisions so far, committed or not.</summary>
    public ClusterState State { get; }

    public DateTimeOffset Now { get; }

    public IdSource Ids { get; }

    /// <summary>Changes that the rules may still make in this turn. A rule with more to do stops at 0 and goes on in the next turn.</summary>
    public int Budget { get; internal set; }

    /// <summary>Bytes, encoded, that may still be added to the batch. A batch is one log entry, which holds at most 16 MiB.</summary>
    public long Room { get; internal set; }

    public bool Exhausted => IsExhausted(forSmall: false);

    /// <summary>Additional changes for <see cref="SmallServices"/>, so that these need not wait until a burst of others is done.</summary>
    internal int Reserve { get; init; }

    /// <summary>True if the budget or the room is used up. Work for small services may also use the reserve.</summary>
    internal bool IsExhausted(bool forSmall) => Room <= 0 || BudgetOf(forSmall) <= 0;

    internal int BudgetOf(bool small) => small ? Budget + Reserve : Budget;

    internal int MutationCount => _batch.Mutations.Count;

    internal Batch? Batch => _batch.Mutations.Count > 0 ? _batch : null;

    /// <summary>The changes that the batch made to the working state.</summary>
    internal BatchChanges Made => new(State.Version, Now, _changes);

    /// <summary>Whether all managers know this kind of change. During an upgrade, some may not.</summary>
    public bool Knows(Mutation.KindOneofCase kind) => Formats.Of(kind) <= _sharedFormat;

    /// <summary>Says in a task's status why it waits.</summary>
    public void Explain(TaskRecord task, string text)
    {
        if (task.Status.Err == text)
            return;
        var status = task.Status.ToWire();
        status.Err = text;
        status.Timestamp = SwarmTime.ToWire(Now);
        Emit(new Mutation { SetTaskStatus = new SetTaskStatus { TaskId = task.Id, Status = status } });
    }

    /// <summary>Applies a mutation to the working state at once and adds it to the batch. The caller must not change the mutation afterwards.</summary>
    /// <exception cref="ControlException">FailedPrecondition: some managers are too old for it.</exception>
    public void Emit(Mutation mutation)
    {
        var format = Formats.Of(mutation.KindCase);
        if (format > _sharedFormat)
            throw new ControlException(ControlError.FailedPrecondition, $"this needs newer managers than {string.Join(", ", State.Managers.Values.Where(manager => manager.IsMember && manager.KnownFormat < format).Select(manager => manager.Addr))}: upgrade all managers first");
        _batch.Format = Math.Max(_batch.Format, format);
        if (_batch.Mutations.Count == 0)
        {
            State.Begin(Now);
            _batch.Time = SwarmTime.ToLog(Now);
        }
        _batch.Mutations.Add(mutation);
        Room -= mutation.CalculateSize();
        var before = _changes.Count;
        State.Apply(mutation, _changes);
        Budget -= _changes.Count - before;
        for (var i = before; i < _changes.Count; i++)
            _onChange(_changes[i]);
    }
}
