using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>Judges, poll by poll, whether a service of a deployment has become ready or has failed.</summary>
/// <param name="isAwaited">Whether another service waits for it to complete.</param>
/// <param name="isAddon">Whether it is one of Skep's own.</param>
public sealed class ServiceWatch(ServiceStep step, bool isAwaited, bool isAddon = false)
{
    /// <summary>A service may crash a few times while its database starts. A rejected task has no such excuse.</summary>
    private const int MaxCrashes = 5;
    private const int MaxRejections = 3;

    /// <summary>A job that nothing waits for may be a server.</summary>
    private static readonly TimeSpan JobTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan DefaultMonitor = TimeSpan.FromSeconds(10);

    /// <summary>Skep's own programs fail at once or not at all.</summary>
    private static readonly TimeSpan AddonMonitor = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Their tasks may be rejected for this long: a host reloads a pruned image, and a node opens the registry's port.
    /// </summary>
    private static readonly TimeSpan AddonGracePeriod = TimeSpan.FromSeconds(45);

    /// <summary>A global service has no tasks until the managers have created them.</summary>
    private static readonly TimeSpan SchedulingTime = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, SwarmTask> _failures = [];
    private HashSet<string>? _earlierFailures;
    private IReadOnlyList<string> _running = [];
    private TimeSpan _firstSeen;
    private TimeSpan? _upSince;

    /// <summary>What the last poll has shown.</summary>
    public ServiceProgress Progress { get; private set; } = new(0, [], 0, []);

    /// <summary>Whether it will not become ready by waiting.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The failures that a node explains do not count.</summary>
    public NodeOutages Outages { get; } = new();

    /// <summary>Forgets the crashes so far. They may have been due to a service that had not been deployed yet.</summary>
    public void Restart() => _earlierFailures = null;

    /// <param name="now">On a monotonic clock.</param>
    /// <param name="readiness">What is waited for; null for the end of the deployment, by which it must have stayed up.</param>
    /// <returns>Whether it is ready.</returns>
    public bool Observe(Service service, IEnumerable<SwarmTask> tasks, ClusterFacts cluster, TimeSpan now, Readiness? readiness)
    {
        Progress = ServiceProgress.Of(service, tasks, cluster);
        var isShort = IsNoWorseOff(service, readiness);
        if (isShort)
            Progress = Progress with { IsReady = true };
        if (_earlierFailures is null)
        {
            (_earlierFailures, _firstSeen) = ([.. Progress.Failed.Select(task => task.ID)], now);
            _failures.Clear();
        }
        foreach (var task in Progress.Failed.Where(task => !_earlierFailures.Contains(task.ID)))
            _failures[task.ID] = task;
        var isUp = isShort || Progress.Running.Count + Progress.Completed >= Progress.Desired
            || (step.Wanted.IsJob && Progress.Running.Count > 0);
        var hasNewTask = Progress.Running.Except(_running).Any() && Progress.Completed == 0 && _failures.Count > 0;
        (_upSince, _running) = (!isUp ? null : hasNewTask ? now : _upSince ?? now, Progress.Running);

        var isRolledBack = step.IsChange && service.IsRolledBack();
        var isReady = !isRolledBack && IsReady(service, readiness, now);
        var keepsFailing = (!isAddon || now - _firstSeen > AddonGracePeriod) && _upSince is null
            && _failures.Values.Where(task => !Outages.Explains(task)).GroupBy(ServiceProgress.SlotOf).Any(FailsTooOften);
        HasFailed = !isReady && (isRolledBack || Progress.IsPaused || Progress.HasGivenUp || keepsFailing);
        return isReady;
    }

    /// <summary>Only a negative priority accepts that no task runs, and no service that depends on this one does.</summary>
    private bool IsNoWorseOff(Service service, Readiness? readiness) => Progress is { IsUpdating: false, WithoutRoom: > 0 }
        && Progress.Running.Count + Math.Min(Progress.WithoutRoom, step.Shortfall) >= Progress.Desired
        && (Progress.Running.Count > 0 || (readiness is null && PriorityLabel.Of(service.Spec.Labels) < 0));

    private static bool FailsTooOften(IEnumerable<SwarmTask> slot) =>
        slot.Count() >= MaxCrashes || slot.Count(task => task.Status.State == TaskState.Rejected) >= MaxRejections;

    private bool IsReady(Service service, Readiness? readiness, TimeSpan now)
    {
        if (Progress.Desired == 0 && service.Spec.IsGlobal() && step.IsChange && now - _firstSeen < SchedulingTime)
            return false;
        if (readiness == Readiness.Started)
            return Progress.Running.Count + Progress.Completed > 0 || Progress.Desired == 0;
        var monitor = service.Spec.UpdateConfig?.Monitor is > 0 and var nanoseconds
            ? TimeSpan.FromTicks(nanoseconds / 100)
            : DefaultMonitor;
        if (isAddon)
            monitor = AddonMonitor;
        if (step.Wanted.IsJob)
        {
            if (readiness == Readiness.Healthy && Progress.Running.Count > 0)
                return true;
            return Progress.IsReady || (!isAwaited && now - _upSince >= (step.IsServer ? monitor : JobTimeout));
        }
        // The managers watch an update themselves, but not a new service.
        var isWatched = readiness is not null || Progress.Desired == 0 || !(step.RestartsTasks || step.IsUnfinished)
            || (step.Action == ServiceAction.Update && service.UpdateStatus?.State == "completed");
        return Progress.IsReady && (isWatched || now - _upSince >= monitor);
    }
}
