using Skep.Rpc;

namespace Skep.Engines;

/// <summary>A task in the queue of reports. It holds its own waiting report, since looking that up by id was a sixth of what a simulated engine cost.</summary>
public sealed class ReportedTask(string id)
{
    public string Id { get; } = id;

    /// <summary>The report that is not sent yet; null when there is none. Only the queue uses this.</summary>
    internal TaskReport? Waiting { get; set; }
}

/// <summary>The state of a task, to be reported.</summary>
/// <param name="Since">When the task came to this state.</param>
/// <param name="Error">Why the task failed; empty when it did not.</param>
public readonly record struct TaskReport(ReportedTask Task, Wire.TaskState State, DateTimeOffset Since, string Error);

/// <summary>
/// The reports that are not sent yet: one for each task, since a newer state replaces an older one. Many threads put reports, and one takes them. They have no
/// order, as in engines (which keep them in a Go map).
/// </summary>
public sealed class ReportQueue(Random random)
{
    private readonly Lock _lock = new();
    private readonly List<ReportedTask> _tasks = [];

    // Callers of Put hold locks, so the taking method continues on another thread. Meanwhile a newer report may replace the one that was just put.
    private readonly Wakeup _news = new(elsewhere: true);

    public int Count
    {
        get
        {
            lock (_lock) return _tasks.Count;
        }
    }

    /// <summary>Adds a report. It is dropped when a later state of the task waits already.</summary>
    public void Put(TaskReport report)
    {
        var task = report.Task;
        bool isFirst;
        lock (_lock)
        {
            if (task.Waiting is not { } older)
                _tasks.Add(task);
            else if (older.State > report.State)
                return;
            task.Waiting = report;
            isFirst = _tasks.Count == 1;
        }
        // The taking method waits only for the first report.
        if (isFirst)
            Wake();
    }

    /// <summary>Takes up to this many reports. The caller must put back those that it cannot deliver.</summary>
    public void Take(List<TaskReport> taken, int most)
    {
        ArgumentNullException.ThrowIfNull(taken);
        lock (_lock)
        {
            while (taken.Count < most && _tasks.Count > 0)
            {
                var at = random.Next(_tasks.Count);
                var task = _tasks[at];
                taken.Add(task.Waiting!.Value);
                task.Waiting = null;
                _tasks[at] = _tasks[^1];
                _tasks.RemoveAt(_tasks.Count - 1);
            }
        }
    }

    /// <summary>Drops all reports, because the node has forgotten its tasks.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            foreach (var task in _tasks)
                task.Waiting = null;
            _tasks.Clear();
        }
    }

    /// <summary>Completes when there may be something to take, or at <see cref="Wake"/>. Only one caller may wait at a time.</summary>
    public ValueTask WaitAsync()
    {
        lock (_lock)
            return _tasks.Count > 0 ? default : _news.Arm();
    }

    /// <summary>Ends the wait of the caller that waits, if there is one.</summary>
    public void Wake() => _news.Set();
}
