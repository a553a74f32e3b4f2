namespace Skep.Leader.Orchestration;

/// <summary>The times of a task's changes.</summary>
internal static class TaskTimes
{
    /// <summary>
    /// The time at which the task reached its present status, by a manager's clock. The node's clock may be wrong and is not used: if the status has no manager's
    /// time, the time of the task's last change counts.
    /// </summary>
    public static DateTimeOffset StatusTime(this TaskRecord task) => task.Status.AppliedAt ?? task.UpdatedAt;
}
