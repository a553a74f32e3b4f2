using Skep.Docker;

namespace Skep.Client;

/// <summary>A task that a command waits for has failed, or has not started in time.</summary>
/// <param name="task">Null if the managers have made none.</param>
public sealed class TaskStartException(string message, Types.Task? task) : CommandException(message)
{
    public TaskErrorInfo Error { get; } = TaskErrors.Parse(task?.Status.Err ?? "");
}
