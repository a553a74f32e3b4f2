namespace Skep.Operations.Containers;

/// <summary>Chooses the tasks whose logs a person wants to see.</summary>
internal static class RecentTasks
{
    /// <summary>All but the current tasks, and those that were created or have failed since the last deployment began.</summary>
    /// <param name="tasks">Those of one service, the newest first.</param>
    public static HashSet<string> Hidden(IReadOnlyList<ServiceTask> tasks, DateTimeOffset deployed)
    {
        // A job or a stopped service has only its last run to show.
        var last = tasks.Any(task => task.IsRunning) ? null : tasks.FirstOrDefault(task => task.ContainerId is not null);
        bool IsShown(ServiceTask task) => task == last || !task.HasEnded || task.Created >= deployed || task.Failed >= deployed;
        return [.. tasks.Where(task => !IsShown(task)).Select(task => task.Id)];
    }
}
