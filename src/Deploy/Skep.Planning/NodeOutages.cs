using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>What a deployment does about a service whose update or run the managers no longer continue.</summary>
public enum UpdateRecovery
{
    /// <summary>The managers continue it, or the new version is to blame.</summary>
    None,

    /// <summary>A node is to blame, or may turn out to be.</summary>
    Wait,

    /// <summary>A node is to blame, and the spec must be written again.</summary>
    Repeat,
}

/// <summary>
/// Tells the tasks of one service that have failed because of their node from those that the new version has broken.
/// Stock managers pause or roll back an update for both, and so do all managers if a host stops its containers first.
/// </summary>
public sealed class NodeOutages
{
    private const int ExitCodeOfSigterm = 143;

    /// <summary>An engine reports it for the containers that it finds dead when it starts.</summary>
    private const int ExitCodeAfterReboot = 255;

    /// <summary>Managers mark a node as down after 15 s without a heartbeat.</summary>
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan RepeatDelay = TimeSpan.FromSeconds(10);

    private readonly HashSet<string> _lostTasks = [];
    private TimeSpan? _pullsFailSince;
    private TimeSpan? _haltedSince;
    private TimeSpan _now;

    /// <summary>Whether the built-in registry has confirmed that it has the service's image.</summary>
    public bool HasImage { get; set; }

    /// <summary>Whether the state of a task's node can explain what has happened to the task.</summary>
    public static bool NeedsNode(SwarmTask task) =>
        task.NodeID.Length > 0 && (!task.IsWanted() || task.HasFailed() || task.JobIteration is not null);

    /// <summary>Whether a node could not get a task's image from the built-in registry.</summary>
    public static bool AwaitsRegistry(SwarmTask task) => task.Status.State == TaskState.Rejected
        && BuiltInRegistry.MayNotHaveAnswered(task.Spec.ContainerSpec?.Image, task.Status.Err);

    /// <summary>Whether a task's node is to blame for its end.</summary>
    public bool Explains(SwarmTask task) => _lostTasks.Contains(task.ID)
        || (HasImage && AwaitsRegistry(task) && _now - _pullsFailSince < BuiltInRegistry.StartTime);

    /// <param name="tasks">Those of the spec that the deployment has written, also if the managers have rolled it back.</param>
    /// <param name="now">On a monotonic clock.</param>
    public UpdateRecovery Observe(Service service, IReadOnlyList<SwarmTask> tasks, ClusterFacts cluster, TimeSpan now)
    {
        _now = now;
        _lostTasks.UnionWith(tasks.Where(task => NeedsNode(task)
            && cluster.FindNode(task.NodeID) is { Status.State: NodeState.Down } or { Spec.Availability: "drain" })
            .Select(task => task.ID));
        if (tasks.Any(AwaitsRegistry))
            _pullsFailSince ??= now;

        var isStopped = service.Spec.IsJob()
            ? ServiceProgress.Of(service, tasks, cluster).HasGivenUp
            : service.UpdateStatus?.State == "paused" || service.IsRolledBack();
        var isIdle = service.UpdateStatus?.State == "updating" && tasks.All(task => !task.IsWanted() || task.IsRunning())
            && tasks.Any(task => LostTasks.WillNeverStart(task, cluster));
        _haltedSince = isStopped || isIdle ? _haltedSince ?? now : null;
        if (now - _haltedSince is not { } halted)
            return UpdateRecovery.None;

        var recovery = isStopped ? AfterStop(service, tasks, halted)
            : halted > LongestPause(service.Spec.UpdateConfig) + RepeatDelay ? UpdateRecovery.Repeat
            : UpdateRecovery.None;
        if (recovery == UpdateRecovery.Repeat)
            _haltedSince = null;
        return recovery;
    }

    private UpdateRecovery AfterStop(Service service, IReadOnlyList<SwarmTask> tasks, TimeSpan halted)
    {
        var isJob = service.Spec.IsJob();
        // A job runs again from its beginning. A task on a lost node may have started without reporting that.
        if (isJob && !tasks.All(AwaitsRegistry))
            return UpdateRecovery.None;
        // A rollback by hand resets the time, so it has no such tasks, and is never undone.
        var began = service.UpdateStatus?.StartedAt?.ToDateTimeOffset();
        var causes = tasks.Where(task => isJob || (task.CreatedAt?.ToDateTimeOffset() >= began
            && (task.HasFailed() || task.Status.State == TaskState.Complete || _lostTasks.Contains(task.ID)))).ToList();
        if (!causes.TrueForAll(task => Explains(task) || WasTerminated(task) || WasFoundDead(task)))
            return UpdateRecovery.None;
        // A new version can end in these ways too, so one failure must be certain to come from a node.
        if (causes.Exists(Explains))
            return halted < RepeatDelay ? UpdateRecovery.Wait : UpdateRecovery.Repeat;
        return halted < DetectionTime && causes.Exists(WasTerminated) ? UpdateRecovery.Wait : UpdateRecovery.None;
    }

    private static bool WasFoundDead(SwarmTask task) => TaskErrors.Parse(task.Status.Err)
        is { Kind: TaskError.NoSuchContainer } or { Kind: TaskError.NonZeroExit, Number: ExitCodeAfterReboot, IsUnhealthy: false };

    /// <summary>A host that shuts down stops its containers before its node is down.</summary>
    private static bool WasTerminated(SwarmTask task) => task.Status.State == TaskState.Complete
        || TaskErrors.Parse(task.Status.Err) is { Kind: TaskError.NonZeroExit, Number: ExitCodeOfSigterm, IsUnhealthy: false };

    /// <summary>How long an update that is not stuck can have no task under way.</summary>
    private static TimeSpan LongestPause(UpdateConfig? config) =>
        TimeSpan.FromTicks((((config?.Delay ?? 0) / 100) * 2) + ((config?.Monitor ?? 0) / 100));
}
