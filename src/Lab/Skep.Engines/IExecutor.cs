namespace Skep.Engines;

/// <summary>Runs tasks: as containers on an engine, or only in name in a simulation. One executor may serve many agents. Calls come from any thread.</summary>
public interface IExecutor
{
    /// <summary>Begins an operation. Returns its outcome if that is known at once; else null, and calls <see cref="Operation.Complete"/> later,
    /// never from within this call. When a task must shut down or is removed, its operation is abandoned and the outcome ignored.</summary>
    Outcome? Begin(Operation operation);

    /// <summary>Removes everything that is left of a task.</summary>
    void Remove(string taskId);
}

/// <param name="Error">Why the operation failed; null when it succeeded.</param>
public readonly record struct Outcome(string? Error)
{
    public static readonly Outcome Done;
}

/// <summary>An operation that an executor must do.</summary>
public readonly struct Operation
{
    private readonly Worker _worker;
    private readonly AgentTask _task;
    private readonly int _attempt;

    internal Operation(Worker worker, AgentTask task, TaskOperation kind)
    {
        _worker = worker;
        _task = task;
        _attempt = task.Attempt;
        Kind = kind;
    }

    public TaskOperation Kind { get; }

    public string TaskId => _task.Id;

    public void Complete(Outcome outcome) => _worker.Complete(_task, _attempt, outcome);
}
