using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>Finds and describes the tasks whose node is down.</summary>
public static class LostTasks
{
    /// <summary>Such a task keeps the last state that its node has reported. Stock managers still want it if it is a job's.</summary>
    public static bool IsLost(SwarmTask task, ClusterFacts cluster) =>
        !task.HasEnded() && cluster.FindNode(task.NodeID)?.Status.State == NodeState.Down;

    /// <summary>Stock managers let an update wait for such a task, although its successor runs.</summary>
    public static bool WillNeverStart(SwarmTask task, ClusterFacts cluster) =>
        !task.IsWanted() && task.Status.State != TaskState.Running && IsLost(task, cluster);

    /// <summary>The tasks that ran when the plan was made, of a service for which the deployment does not wait.</summary>
    public static IEnumerable<SwarmTask> Unwatched(ServiceStep step, ClusterFacts planned) =>
        step is { IsChange: false, IsUnfinished: false, IsStranded: false, Wanted.IsScheduled: false, Present: { } present }
            ? planned.Tasks[present.ID].Where(task => task.IsRunning())
            : [];

    /// <returns>Null unless the job's last run has lost a task that its restart policy does not replace.</returns>
    public static string? OfJob(Service job, IEnumerable<SwarmTask> tasks, ClusterFacts cluster)
    {
        var lost = tasks.Where(task => job.Spec.IsJob() && SpecDiff.IsCurrent(task, job, cluster)).GroupBy(ServiceProgress.SlotOf)
            .Where(slot => slot.All(task => !task.IsWanted() || IsLost(task, cluster)))
            .SelectMany(slot => slot).FirstOrDefault(task => IsLost(task, cluster));
        return lost is null ? null
            : $"its node {cluster.FindNode(lost.NodeID)!.Description.Hostname} is down. " + (lost.HasStarted()
                ? "The job may have run partly, and still runs if the node is only cut off"
                : "The job had not reported a start, but may run if the node is only cut off");
    }
}
