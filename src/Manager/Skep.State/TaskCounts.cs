namespace Skep.State;

/// <summary>How many tasks of a service are in the states that a list of services shows. Kept up to date, so that a list need not count a million tasks.</summary>
/// <param name="WantedRunning">Tasks whose desired state is RUNNING, whatever their present state.</param>
/// <param name="WantedComplete">Tasks of a job that are to complete and have not done so yet.</param>
/// <param name="Serving">Running tasks that are wanted. Those of a lost node are not, though the last that was heard of them is that they run.</param>
public readonly record struct TaskCounts(int Complete, int WantedRunning, int WantedComplete, int Serving)
{
    internal static TaskCounts Of(TaskRecord task) => new(
        task.State == Wire.TaskState.Complete ? 1 : 0,
        task.DesiredState == Wire.TaskState.Running ? 1 : 0,
        task.DesiredState != Wire.TaskState.Running && task.IsWanted && task.State != Wire.TaskState.Complete && task.Spec.JobIteration is not null ? 1 : 0,
        task.State == Wire.TaskState.Running && task.IsWanted ? 1 : 0);

    internal TaskCounts Add(TaskCounts more) =>
        new(Complete + more.Complete, WantedRunning + more.WantedRunning, WantedComplete + more.WantedComplete, Serving + more.Serving);

    internal TaskCounts Subtract(TaskCounts less) =>
        new(Complete - less.Complete, WantedRunning - less.WantedRunning, WantedComplete - less.WantedComplete, Serving - less.Serving);
}
