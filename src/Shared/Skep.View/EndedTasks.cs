using System.Globalization;
using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>Finds tasks that have ended for good: their service is short of them, and its restart policy starts no others.</summary>
internal static class EndedTasks
{
    /// <param name="tasks">All tasks of the service: by slot, and the newest first within one.</param>
    public static Problem? Of(ServiceCase about, IEnumerable<TaskRow> tasks)
    {
        var service = about.Service;
        // Of a global service, only those tasks are wanted that can run.
        if (service.IsJob || (service.IsWhole && service.Mode != "global"))
            return null;
        // A task that will be started again has a successor already.
        var ended = tasks.DistinctBy(task => task.Name)
            .Where(task => task is { State: >= TaskState.Complete and not TaskState.Remove, DesiredState: TaskState.Shutdown }).ToList();
        // It wants no task on a node that has left, or that no longer meets its constraints.
        if (service.Mode == "global" && ended.Count > 0)
        {
            var gone = about.Nodes.Where(node => !node.TakesTasks()).Select(node => node.Id).ToHashSet();
            ended.RemoveAll(task => task.State is TaskState.Shutdown or TaskState.Orphaned || gone.Contains(task.NodeId));
        }
        if (ended.Count == 0)
            return null;
        var last = ended.MaxBy(task => task.Since)!;
        if (service.Mode == "global" && TaskErrors.Classify(last.Error) == TaskError.Evicted)
            return Evicted(about, last);
        var (cause, why, remedy) = last.Error.Length > 0
            ? FailureCause.Of(about, last)
            : new(Cause.TaskEnded, last.State == TaskState.Complete
                ? "it completed successfully"
                : "its node was drained or lost", Remedy.None);
        var who = ended.Count == 1 ? $"{ServiceProblems.Called(last)} exited" : string.Create(CultureInfo.InvariantCulture,
            $"{ended.Count} tasks of {service.Name} exited, most recently {ServiceProblems.Called(last)}");
        var text = $"{who} {ServiceProblems.Ago(about.Now - last.Since)} ago and will not be restarted under the restart "
            + $"policy of {service.Name}: {why}.";
        var restart = remedy.Then($"{(remedy.IsEmpty ? "" : "Then ")}{Run.Restart(service.Name)} starts it again");
        return about.Problem(cause, text, restart) with { LogOf = last.ContainerId is null ? null : last.Id };
    }

    private static Problem Evicted(ServiceCase about, TaskRow task) => about.Problem(Cause.Evicted,
        $"{about.Service.Name} was stopped on {task.Node}, which no longer meets its constraints: "
            + $"{string.Join(", ", about.Needs().Constraints)}.",
        FailureCause.Of(about, task).Remedy, task.Since) with
    {
        Place = Place.On(Cause.Evicted.Step, about.Service.Name, [task.Node]),
    };
}
