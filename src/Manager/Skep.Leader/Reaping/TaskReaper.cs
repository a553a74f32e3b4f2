using Skep.Leader.Orchestration;

namespace Skep.Leader.Reaping;

/// <summary>
/// Deletes tasks that are no longer needed: tasks that are to be removed and run nowhere, orphans without a service, and the ended tasks of each slot except the newest few.
/// </summary>
/// <remarks>
/// Cost: O(1) to note a task event and O(tasks of the slot) to handle it, only if a task was created or has ended. All deletions of a turn are one mutation. At the
/// start of a term, every slot with an ended task is checked once.
/// </remarks>
public sealed class TaskReaper : IRule
{
    private readonly WorkSet<(string ServiceId, SlotKey Slot)> _slots = new();
    private readonly WorkSet<string> _tasks = new();
    private ClusterState _state = new();
    private IEnumerator<TaskRecord>? _unread;

    public bool HasWork => _slots.Count > 0 || _tasks.Count > 0 || _unread is not null;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _state = state;
        _unread = state.Tasks.History.Any() ? state.Tasks.History.GetEnumerator() : null;
        foreach (var task in state.Tasks.Unsteady)
        {
            if (IsRemovable(task))
                _tasks.Add(task.Id);
            // Only a slot with an ended task can have a history.
            else if (task.IsTerminal && task.ServiceId.Length > 0)
                _slots.Add((task.ServiceId, task.SlotKey));
        }
    }

    public void Note(Change change)
    {
        if (change is not TaskChange { New: { } task, Old: var old })
            return;
        if (IsRemovable(task))
            _tasks.Add(task.Id);
        else if (task.ServiceId.Length > 0 && (old is null || IsOver(task) != IsOver(old)) && _state.Tasks.InSlot(task.ServiceId, task.SlotKey).Count > 1)
            _slots.Add((task.ServiceId, task.SlotKey));
    }

    public void Run(Turn turn)
    {
        var batch = new TaskBatch(turn);
        ReadSomeHistory();
        while (!batch.Exhausted && _tasks.TryTake(out var taskId))
        {
            if (turn.State.Tasks.Find(taskId) is { } task && IsRemovable(task))
                batch.Remove(task);
        }
        while (!batch.Exhausted && _slots.TryTake(out var slot))
            TrimHistory(batch, slot.ServiceId, slot.Slot);
        batch.Flush();
    }

    private void ReadSomeHistory()
    {
        for (var read = _slots.Count; read < SwarmLoop.ReadsPerTurn && _unread is not null; read++)
        {
            if (_unread.MoveNext())
                _slots.Add((_unread.Current.ServiceId, _unread.Current.SlotKey));
            else
                _unread = null;
        }
    }

    private static bool IsRemovable(TaskRecord task) =>
        (task.DesiredState == Wire.TaskState.Remove && (task.IsTerminal || task.State < Wire.TaskState.Assigned))
        || (task.ServiceId.Length == 0 && task.State >= Wire.TaskState.Orphaned);

    /// <summary>True if the task has ended or will never start.</summary>
    private static bool IsOver(TaskRecord task) =>
        task.IsTerminal || (task.State < Wire.TaskState.Assigned && !task.IsWanted);

    private static void TrimHistory(TaskBatch batch, string serviceId, SlotKey slot)
    {
        var tasks = batch.State.Tasks.InSlot(serviceId, slot);
        var limit = batch.State.Cluster?.Spec?.Orchestration?.TaskHistoryRetentionLimit ?? ServiceDefaults.TaskHistory;
        // The limit counts the running task too; a negative one keeps all.
        if (limit < 0 || tasks.Count <= limit)
            return;
        // The newest task stays even if it has ended: it shows that the slot is not free.
        var newest = tasks.OrderBy(task => task.CreatedAt).Last();
        // A task that is still meant to run has just ended and waits for its replacement. Its restart policy was not checked yet.
        var ended = tasks.Where(task => task != newest && IsOver(task) && (!task.IsWanted || task.IsDone)).OrderBy(TaskTimes.StatusTime);
        foreach (var task in ended.Take((int)(tasks.Count - limit)))
            batch.Remove(task);
    }
}
