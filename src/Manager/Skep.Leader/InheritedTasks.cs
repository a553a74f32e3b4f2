namespace Skep.Leader;

/// <summary>The tasks that were not assigned yet when a term began.</summary>
/// <remarks>A burst may leave millions of them, so the new leader reads them over many turns.</remarks>
internal sealed class InheritedTasks(TaskRecord[] tasks)
{
    private TaskRecord[] _tasks = tasks;
    private int _read;

    public bool Any => _tasks.Length > 0;

    /// <summary>Returns one turn's share, oldest first, as the tasks were when the term began.</summary>
    public IEnumerable<TaskRecord> TakeSome()
    {
        if (!Any)
            return [];
        var some = new ArraySegment<TaskRecord>(_tasks, _read, Math.Min(SwarmLoop.ReadsPerTurn, _tasks.Length - _read));
        _read += some.Count;
        if (_read == _tasks.Length)
            _tasks = [];
        return some.OrderBy(task => task.CreatedAt);
    }
}
