namespace Skep.Engines;

/// <summary>What an executor does for a task. Each operation leads to the task's next state, or to failure.</summary>
public enum TaskOperation
{
    /// <summary>Gets images and networks, and creates the container.</summary>
    Prepare,

    /// <summary>Starts the container.</summary>
    Start,

    /// <summary>Waits until the container ends by itself.</summary>
    Wait,

    /// <summary>Stops the container.</summary>
    Shutdown,
}

/// <summary>What a task needs next: a state to move to, an operation to run, or neither, when it waits for another desired state.</summary>
public readonly record struct TaskStep(Wire.TaskState? State, TaskOperation? Operation);

/// <summary>
/// The states of a task on an engine, by SwarmKit's rule. A task moves on by itself, except that at ACCEPTED and READY it waits until a later state is
/// desired. It never goes back.
/// </summary>
public static class TaskLifecycle
{
    public static TaskStep Next(Wire.TaskState state, Wire.TaskState desired)
    {
        if (desired >= Wire.TaskState.Shutdown)
            return state >= Wire.TaskState.Complete ? default : Run(TaskOperation.Shutdown);
        if (state > desired)
            return default;
        switch (state)
        {
            case Wire.TaskState.Preparing: return Run(TaskOperation.Prepare);
            case Wire.TaskState.Starting: return Run(TaskOperation.Start);
            case Wire.TaskState.Running: return Run(TaskOperation.Wait);
        }
        if (state >= desired)
            return default;
        return state switch
        {
            < Wire.TaskState.Accepted => Move(Wire.TaskState.Accepted),
            Wire.TaskState.Accepted => Move(Wire.TaskState.Preparing),
            Wire.TaskState.Ready => Move(Wire.TaskState.Starting),
            _ => default,
        };
    }

    /// <summary>The state after a successful operation.</summary>
    public static Wire.TaskState After(TaskOperation operation) => operation switch
    {
        TaskOperation.Prepare => Wire.TaskState.Ready,
        TaskOperation.Start => Wire.TaskState.Running,
        TaskOperation.Wait => Wire.TaskState.Complete,
        _ => Wire.TaskState.Shutdown,
    };

    /// <summary>The state after a failure in this state. A task that never started is rejected.</summary>
    public static Wire.TaskState AfterFailure(Wire.TaskState state) => state < Wire.TaskState.Starting ? Wire.TaskState.Rejected : Wire.TaskState.Failed;

    /// <summary>The message that stock engines report with a state.</summary>
    public static string Message(Wire.TaskState state) => state switch
    {
        Wire.TaskState.Accepted => "accepted",
        Wire.TaskState.Preparing => "preparing",
        Wire.TaskState.Ready => "prepared",
        Wire.TaskState.Starting => "starting",
        Wire.TaskState.Running => "started",
        Wire.TaskState.Complete => "finished",
        Wire.TaskState.Shutdown => "shutdown",
        _ => "",
    };

    private static TaskStep Move(Wire.TaskState state) => new(state, null);

    private static TaskStep Run(TaskOperation operation) => new(null, operation);
}
