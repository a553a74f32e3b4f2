using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>How far a service's tasks are from its spec. Only tasks of the present spec count.</summary>
/// <param name="Desired">How many tasks must run or complete.</param>
/// <param name="Running">The IDs of those that run. A task with a health check runs once it is healthy.</param>
/// <param name="Completed">How many have exited with 0. For a server, only those without a health check.</param>
/// <param name="Failed">Those that have failed, as far as the managers remember them.</param>
public sealed record ServiceProgress(int Desired, IReadOnlyList<string> Running, int Completed, IReadOnlyList<SwarmTask> Failed)
{
    /// <summary>Whether the managers are replacing tasks, or still have tasks of another spec.</summary>
    public bool IsUpdating { get; init; }

    /// <summary>Whether the managers have stopped an update or a rollback, because a task failed.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Whether a task has not succeeded, and the restart policy allows no other.</summary>
    public bool HasGivenUp { get; init; }

    /// <summary>Whether an update waits for a new task that will never start, because its node was lost.</summary>
    public bool IsStuck { get; init; }

    /// <summary>Whether its first tasks are on their way, or wait for their health check. It has no DNS name until one runs.</summary>
    public bool IsStarting { get; init; }

    public bool IsReady { get; init; }

    /// <summary>Whether all missing tasks wait for room, which a negative priority accepts.</summary>
    public bool Yields { get; init; }

    /// <summary>How many slots have nothing but tasks that wait for room, whatever their spec.</summary>
    public int WithoutRoom { get; init; }

    /// <summary>How many tasks of a former spec still serve.</summary>
    public int Outdated { get; init; }

    public string Describe(bool isJob) => isJob ? $"{Completed}/{Desired} completed"
        : Running.Count >= Desired ? $"{Running.Count}/{Desired} running, watching for crashes"
        : Outdated > 0 ? $"{Running.Count}/{Desired} updated, {Outdated} old running"
        : $"{Running.Count}/{Desired} running";

    public static ServiceProgress Of(Service service, IEnumerable<SwarmTask> tasks, ClusterFacts cluster)
    {
        var spec = service.Spec;
        var byVersion = tasks.Where(task => task.Status.Message != JobPlaceholder.Message)
            .ToLookup(task => SpecDiff.IsCurrent(task, service, cluster));
        var slots = byVersion[true].GroupBy(SlotOf).ToList();
        var wanted = byVersion[true].Where(task => task.IsWanted()).ToList();
        var desired = spec.IsGlobal()
            ? slots.Count(slot => slot.Any(task => task.IsWanted()) || (spec.IsJob() && IsExhausted(slot, spec, cluster)))
            : (int)Math.Min(spec.Mode.ReplicatedJob?.TotalCompletions ?? spec.Replicas() ?? 1, int.MaxValue);
        var running = wanted.Where(task => task.IsRunning()).Select(task => task.ID).Order(StringComparer.Ordinal).ToList();
        var completed = spec.IsJob() ? byVersion[true].Count(task => task.Status.State == TaskState.Complete)
            : spec.HasHealthCheck() ? 0
            : slots.Count(slot => !slot.Any(task => task.IsRunning()) && LastEnded(slot)?.Status.State == TaskState.Complete);
        // Managers do not update the task of a global service on a paused node.
        bool IsOutdated(SwarmTask task) => task.IsWanted() && !task.HasEnded()
            && !(spec.IsGlobal() && cluster.FindNode(task.NodeID)?.Spec.Availability == "pause");
        var isUpdating = service.UpdateStatus?.State is "updating" or "rollback_started"
            || (!spec.IsJob() && byVersion[false].Any(IsOutdated));
        var isReady = spec.IsJob() ? completed >= desired : !isUpdating && running.Count + completed >= desired;
        // A server that is stopped for its health check usually exits with 0.
        bool HasFailed(SwarmTask task) =>
            task.HasFailed() || (task.Status.State == TaskState.Complete && !spec.IsJob() && spec.HasHealthCheck());
        return new(desired, running, completed, [.. byVersion[true].Where(HasFailed)])
        {
            IsUpdating = isUpdating,
            Outdated = byVersion[false].Count(task => task.IsRunning()),
            IsPaused = service.UpdateStatus?.State is "paused" or "rollback_paused",
            HasGivenUp = !isReady && slots.Exists(slot => IsExhausted(slot, spec, cluster)),
            IsStuck = isUpdating && byVersion[true].Any(task => LostTasks.WillNeverStart(task, cluster)),
            WithoutRoom = byVersion.SelectMany(version => version).Where(task => task.IsWanted()).GroupBy(SlotOf)
                .Count(slot => slot.All(task => task.Status.State == TaskState.Pending && TaskErrors.Parse(task.Status.Err).WaitsForRoom)),
            IsStarting = !spec.IsJob() && running.Count == 0 && !byVersion[true].Any(task => task.HasEnded())
                && (wanted.Count == 0 ? desired > 0 : wanted.Exists(task => task.Status.Err.Length == 0)),
            IsReady = isReady,
            Yields = !isReady && !isUpdating && !spec.IsJob() && PriorityLabel.Of(spec.Labels) < 0
                && running.Count + wanted.Count(task => TaskErrors.Parse(task.Status.Err).WaitsForResources) >= desired,
        };
    }

    public static (long Slot, string Node) SlotOf(SwarmTask task) =>
        task is { Slot: > 0 } ? (task.Slot, "") : (0, task?.NodeID ?? "");

    private static SwarmTask? LastEnded(IEnumerable<SwarmTask> slot) =>
        slot.Where(task => task.Status.State == TaskState.Complete || task.HasFailed()).MaxBy(task => task.CreatedAt?.ToDateTimeOffset());

    private static bool IsExhausted(IEnumerable<SwarmTask> slot, ServiceSpec spec, ClusterFacts cluster)
    {
        var policy = spec.TaskTemplate.RestartPolicy;
        var attempts =
            policy?.Condition == "none" ? 1 : policy?.MaxAttempts is > 0 and var retries ? retries + 1 : ulong.MaxValue;
        // A job also uses up an attempt when its node is lost or drained.
        bool IsGivenUp(SwarmTask task) =>
            spec.IsJob() && (task.Status.State is TaskState.Shutdown or TaskState.Orphaned || LostTasks.IsLost(task, cluster));
        return slot.All(task => task.HasEnded() || IsGivenUp(task)) && LastEnded(slot)?.Status.State != TaskState.Complete
            && (ulong)slot.Count(task => task.HasFailed() || IsGivenUp(task)) >= attempts;
    }
}
