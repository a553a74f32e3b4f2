namespace Skep.Leader.Nodes;

/// <summary>Handles the task statuses that engines report.</summary>
internal static class TaskStatusInputs
{
    public static void Report(Turn turn, TaskStatusReports reports)
    {
        foreach (var report in reports.Reports)
            Report(turn, report);
    }

    public static void Report(Turn turn, TaskStatusReport report)
    {
        foreach (var (taskId, status) in report.Statuses)
        {
            // The task was deleted, or belongs to another node.
            if (turn.State.Tasks.Find(taskId) is not { } task || task.NodeId != report.NodeId)
                continue;
            // The observed state only moves forward, so a late report of an earlier state is ignored.
            if (status.State < task.State || task.Status.Says(status))
                continue;
            turn.Emit(new Mutation { SetTaskStatus = new SetTaskStatus { TaskId = taskId, Status = status } });
        }
    }
}
