using System.Security.Cryptography;
using Skep.State;
using Skep.Wire;
using Task = Skep.Wire.Task;

namespace Skep.Stock;

/// <summary>
/// Keeps a job that is at rest from running when its manager is replaced. A new stock leader starts a task for every slot
/// or node without a running or completed one (SwarmKit's orchestrator/jobs), so those get a completed placeholder.
/// </summary>
internal static class IdleJobs
{
    /// <summary>The tasks with which a stock manager sees nothing to do where skepd sees nothing.</summary>
    public static IEnumerable<Task> PlaceholdersOf(ClusterState state, Service job) =>
        SkippedSlotsOf(state, job).Select(slot => new Task
        {
            Id = SwarmId.FromRandom(RandomNumberGenerator.GetBytes(17)),
            Meta = job.Meta,
            Spec = job.Spec.Task,
            SpecVersion = job.SpecVersion,
            ServiceId = job.Id,
            ServiceAnnotations = job.Spec.Annotations,
            Slot = slot.Slot > 0 ? slot.Slot - 1 : 0,
            NodeId = slot.NodeId,
            DesiredState = TaskState.Complete,
            Status = new() { State = TaskState.Complete, Timestamp = job.Meta.UpdatedAt, Message = Docker.JobPlaceholder.Message },
            JobIteration = job.JobStatus.JobIteration,
        });

    /// <summary>The slots or nodes of the job's last run for which skepd starts no task, although they are not done.</summary>
    public static IEnumerable<SlotKey> SkippedSlotsOf(ClusterState state, Service job)
    {
        if (job.JobStatus is not { } status)
            return [];
        var isHeld = job.Automation is { AwaitsRun: true };
        var tasks = state.Tasks.OfService(job.Id).Where(task => task.Spec.JobIteration == status.JobIteration.Index).ToList();
        if (job.Spec.ReplicatedJob is { } mode)
        {
            var begun = isHeld ? mode.TotalCompletions : tasks.Select(task => task.Slot).DefaultIfEmpty().Max();
            return Enumerable.Range(1, (int)Math.Min(begun, int.MaxValue)).Select(slot => new SlotKey((ulong)slot, ""))
                .Except(tasks.Where(task => task.IsWanted || task.State == TaskState.Complete).Select(task => task.SlotKey));
        }
        var byNode = tasks.ToLookup(task => task.NodeId);
        return from node in ObjectConversion.EnginesIn(state)
               where !byNode[node.Id].Any(task => task.IsWanted)
               let isNewer = node.Meta.CreatedAt.ToDateTimeOffset() > status.LastExecution?.ToDateTimeOffset()
               let last = byNode[node.Id].MaxBy(task => task.CreatedAt)
               where isHeld || isNewer || last?.State is TaskState.Failed or TaskState.Rejected
               select new SlotKey(0, node.Id);
    }

    /// <summary>
    /// Whether the task completed a slot that its job no longer has. A scheduled job can shrink between runs, and SwarmKit's
    /// count of missing tasks would wrap around.
    /// </summary>
    public static bool IsSurplus(ClusterState state, TaskRecord task) => task.State == TaskState.Complete
        && task.Slot > state.Services.GetValueOrDefault(task.ServiceId)?.Spec.ReplicatedJob?.TotalCompletions;

    public static bool IsPlaceholder(Task task) => task.Status?.Message == Docker.JobPlaceholder.Message;

    /// <summary>
    /// Whether a stock manager has ended the job's run with slots or nodes left over, which skepd would fill: after a
    /// failure, on nodes that were away, or in place of placeholders.
    /// </summary>
    public static bool HasStopped(Service job, IEnumerable<Task> tasks)
    {
        var run = tasks.Where(task => task.JobIteration?.Index == job.JobStatus.JobIteration.Index).ToList();
        if (run.Exists(task => task.DesiredState <= TaskState.Complete && task.Status?.State != TaskState.Complete))
            return false;
        if (job.Spec.ReplicatedJob is null)
            return run.Count > 0;
        // With only completed slots, it is either done or about to start the next one.
        return run.Exists(IsPlaceholder)
            || run.GroupBy(task => task.Slot).Any(slot => slot.All(task => task.Status?.State != TaskState.Complete));
    }
}
