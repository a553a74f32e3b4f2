using Skep.Planning.Specs;

namespace Skep.Planning.Starting;

/// <summary>What has been seen of one service's start. All times are those of the managers.</summary>
/// <param name="Present">Null until it is created.</param>
/// <param name="Tasks">Without those that failed before the data came.</param>
public sealed record ServiceStart(WantedService Wanted, Service? Present, IReadOnlyList<SwarmTask> Tasks)
{
    public string Name => Wanted.Name;

    internal bool HasHealthCheck => Wanted.Spec.HasHealthCheck() || Wanted.ImageCheck?.Test is [not "NONE", ..];

    internal bool HasData => Wanted.Spec.TaskTemplate.WrittenSources().Any();

    internal bool IsMeantToRun => !Wanted.IsScheduled && (Wanted.Spec.Replicas() != 0 || Wanted.Spec.IsCompleted());

    internal IEnumerable<SwarmTask> Crashes => Tasks.Where(IsCrash).OrderBy(task => task.CreatedAt?.ToDateTimeOffset());

    /// <summary>Since when it runs, or when it has completed; null if neither.</summary>
    internal DateTimeOffset? UpSince => CompletedAt ?? (Wanted.IsJob && !HasHealthCheck ? null : Since(task => task.IsRunning()));

    internal DateTimeOffset? CompletedAt =>
        Present?.Spec.IsCompleted() == true ? Present.UpdatedAt?.ToDateTimeOffset()
        : Wanted.IsJob ? Since(task => task.Status.State == TaskState.Complete && IsOfLastRun(task))
        : null;

    /// <summary>A rejected task had no container. A server that is stopped for its health check usually exits with 0.</summary>
    public bool IsCrash(SwarmTask task) =>
        task?.Status.State == TaskState.Failed || (task?.Status.State == TaskState.Complete && !Wanted.IsJob && HasHealthCheck);

    private bool IsOfLastRun(SwarmTask task) => (task.JobIteration?.Index ?? 0) == (Present?.JobStatus?.JobIteration.Index ?? 0);

    private DateTimeOffset? Since(Func<SwarmTask, bool> matches) =>
        Tasks.Where(matches).Min(task => task.UpdatedAt?.ToDateTimeOffset());
}
