namespace Skep.Leader.Orchestration;

/// <summary>Counts the restarts of each slot, for the limits of restart policies.</summary>
/// <remarks>Only policies with a limit are counted. Each task is created with the counts of its slot, from which a new leader goes on.</remarks>
internal sealed class RestartHistory
{
    /// <summary>The most restarts whose times a task keeps. A policy that allows more within its window may allow some more after a change of the leader.</summary>
    private const int MostTimes = 100;

    private readonly Dictionary<string, Dictionary<SlotKey, Count>> _byService = [];

    public void Rebuild(ClusterState state)
    {
        var slots = state.Tasks.Unsteady
            .Where(task => task.Spec.Spec.Restart is { MaxAttempts: > 0 } && state.Services.ContainsKey(task.ServiceId))
            .Select(task => (task.ServiceId, task.SlotKey));
        foreach (var (serviceId, slot) in slots.Distinct())
            RebuildSlot(serviceId, slot, state.Tasks.InSlot(serviceId, slot));
    }

    public void Forget(string serviceId) => _byService.Remove(serviceId);

    /// <summary>The counts that a new task of the slot keeps; null when its policy has no limit.</summary>
    public Restarts? Of(string serviceId, SlotKey slot, TaskSpecRecord spec)
    {
        if (spec.Spec.Restart is not { MaxAttempts: > 0 })
            return null;
        var count = _byService.GetValueOrDefault(serviceId)?.GetValueOrDefault(slot);
        return count is null || count.SpecVersion != spec.Version ? new Restarts() : new Restarts { Total = count.Total, Times = { count.Times.TakeLast(MostTimes).Select(SwarmTime.ToLog) } };
    }

    /// <summary>Records that a task was created to replace one that ended.</summary>
    public void Record(string serviceId, SlotKey slot, TaskSpecRecord spec, DateTimeOffset createdAt)
    {
        if (spec.Spec.Restart is not { MaxAttempts: > 0 } policy)
            return;
        if (!_byService.TryGetValue(serviceId, out var slots))
            _byService[serviceId] = slots = [];
        // Failures of an older spec do not count against a new one.
        if (!slots.TryGetValue(slot, out var restarts) || restarts.SpecVersion != spec.Version)
            slots[slot] = restarts = new Count(spec.Version);
        restarts.Total++;
        if (ServiceDefaults.Positive(policy.Window) > TimeSpan.Zero)
            restarts.Times.Enqueue(createdAt);
    }

    /// <summary>True if the restart policy of an ended task allows a replacement.</summary>
    public bool Allows(TaskRecord task)
    {
        switch (ServiceDefaults.RestartConditionOf(task.Spec.Spec))
        {
            case Wire.RestartPolicy.Types.RestartCondition.None:
            case Wire.RestartPolicy.Types.RestartCondition.OnFailure when task.State == Wire.TaskState.Complete:
                return false;
        }
        if (task.Spec.Spec.Restart is not { MaxAttempts: > 0 } policy)
            return true;
        if (_byService.GetValueOrDefault(task.ServiceId)?.GetValueOrDefault(task.SlotKey) is not { } restarts || restarts.SpecVersion != task.Spec.Version)
            return true;
        if (ServiceDefaults.Positive(policy.Window) is not { } window || window == TimeSpan.Zero)
            return restarts.Total < policy.MaxAttempts;
        return restarts.CountWithin(window, task.StatusTime()) < policy.MaxAttempts;
    }

    private void RebuildSlot(string serviceId, SlotKey slot, IReadOnlyList<TaskRecord> tasks)
    {
        var newest = tasks.MaxBy(task => (task.Spec.Version, task.CreatedAt))!;
        if (newest.Restarts is { Total: > 0 } kept)
        {
            if (!_byService.TryGetValue(serviceId, out var slots))
                _byService[serviceId] = slots = [];
            slots[slot] = new Count(newest.Spec.Version) { Total = kept.Total, Times = new(kept.Times.Select(SwarmTime.FromLog)) };
        }
        if (newest.Restarts is not null || tasks.Count < 2)
            return;
        // A manager of an earlier build has created it: the tasks that are left tell how many there were.
        foreach (var task in tasks.Where(task => task.Spec.Version == newest.Spec.Version).OrderBy(task => task.CreatedAt).Skip(1))
            Record(serviceId, slot, task.Spec, task.CreatedAt);
    }

    private sealed class Count(ulong specVersion)
    {
        public ulong SpecVersion { get; } = specVersion;

        public ulong Total { get; set; }

        public Queue<DateTimeOffset> Times { get; init; } = [];

        /// <summary>The restarts in the window that ends with the task's end. Later ones do not count for this task.</summary>
        public ulong CountWithin(TimeSpan window, DateTimeOffset end)
        {
            while (Times.TryPeek(out var oldest) && oldest <= end - window)
                Times.Dequeue();
            return (ulong)Times.Count(time => time < end);
        }
    }
}
