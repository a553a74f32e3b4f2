namespace Skep.Api.Swarm.Figures;

/// <summary>Counts the tasks of a store as they change, because a cluster has up to a million, too many to go through for each question.</summary>
internal sealed class TaskCounter : IDisposable
{
    private readonly Lock _lock = new();
    private readonly StateStore _store;
    private readonly IDisposable _subscription;
    private readonly Dictionary<string, long> _failures = [];
    private TaskTally? _tally;
    private ulong _countedAt;
    private long _allFailures;

    public TaskCounter(StateStore store)
    {
        _store = store;
        _subscription = store.Subscribe(Note, Forget);
    }

    /// <summary>The present numbers, and how many tasks have failed since this object was made: all, and by service id.</summary>
    public (TaskTally Tasks, long AllFailures, Dictionary<string, long> Failures) Count()
    {
        lock (_lock)
        {
            _tally ??= _store.Read(CountAll);
            return (_tally.Copy(), _allFailures, new(_failures));
        }
    }

    public void Dispose() => _subscription.Dispose();

    /// <summary>True if a task ended by itself although it should run on. It is then replaced, as its service's restart policy says.</summary>
    private static bool HasFailed(TaskRecord? old, TaskRecord task) =>
        old is { IsTerminal: false } && task.IsTerminal && task.IsWanted && task.State != task.DesiredState;

    private TaskTally CountAll(ClusterState state)
    {
        _countedAt = state.Version;
        var tally = new TaskTally();
        foreach (var task in state.Tasks.All)
            tally.Count(task, 1);
        return tally;
    }

    // This runs on the thread that applies the log.
    private void Note(IReadOnlyList<Change> changes)
    {
        var version = _store.Read(state => state.Version);
        lock (_lock)
        {
            // Another thread may have counted everything between the change of the state and this call.
            var tally = version > _countedAt ? _tally : null;
            foreach (var change in changes)
            {
                if (change is TaskChange task)
                    Note(tally, task.Old, task.New);
                else if (change is ServiceChange { New: null, Old: { } removed })
                    _failures.Remove(removed.Id);
            }
        }
    }

    private void Note(TaskTally? tally, TaskRecord? old, TaskRecord? task)
    {
        if (old is not null)
            tally?.Count(old, -1);
        if (task is null)
            return;
        tally?.Count(task, 1);
        if (task.ServiceId.Length == 0 || !HasFailed(old, task))
            return;
        _allFailures++;
        _failures[task.ServiceId] = _failures.GetValueOrDefault(task.ServiceId) + 1;
    }

    /// <summary>The state was replaced by another one, which the next question counts.</summary>
    private void Forget()
    {
        lock (_lock)
            _tally = null;
    }
}
