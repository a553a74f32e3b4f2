using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>Explains a job whose last run has stopped before all its tasks completed.</summary>
public static class UnfinishedJobs
{
    /// <returns>How the job stands, and then its lost tasks. Empty unless it is such a job.</returns>
    public static IReadOnlyList<Problem> Of(ServiceCase about)
    {
        ArgumentNullException.ThrowIfNull(about);
        var job = about.Service;
        if (!job.IsJob || job.IsScheduled)
            return [];
        // Every update of a job starts a new run.
        var open = about.Tasks().DistinctBy(task => task.Name)
            .Where(task => task.Created >= job.UpdatedAt && task.State != TaskState.Complete).ToList();
        var down = about.Nodes.Where(node => node.State == NodeState.Down).Select(node => node.Id).ToHashSet();
        // Stock managers still want the task of a node that is down.
        var lost = open.FindAll(task => task.State <= TaskState.Running && down.Contains(task.NodeId));
        if (open.Count == 0 || job.Wanted > lost.Count(task => !task.IsGivenUp()))
            return [];
        var text = $"The job {job.Name} has not completed. Tasks: {job.Completed} completed, {open.Count} failed or lost.";
        Problem standing = new(Cause.Status, Severity.Warning, Subject.Of(job), text, Remedy.None);
        if (lost.Count == 0)
            return [standing];
        var nodes = ServiceProblems.Names([.. lost.Select(task => task.Node).Distinct()]);
        var loss = $"{job.Name} lost {(lost.Count == 1 ? "a task" : "tasks")} when {nodes} went down. "
            + "The job may have run partly, and still runs on a node that is only cut off.";
        var remedy = Remedy.Of($"check its effects. Then {Run.Restart(job.Name)} runs it again");
        return [standing, new(Cause.TaskEnded, Severity.Warning, Subject.Of(job), loss, remedy)];
    }
}
