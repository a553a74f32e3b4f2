using Skep.Planning.Specs;

namespace Skep.Planning.Starting;

/// <summary>A task that writes to new or restored data.</summary>
public sealed record FirstTask(WantedService Service, SwarmTask Task, string Volume);

/// <summary>
/// Judges the start of a project on new or restored data. A database that fails while it initialises skips the rest
/// the next time, so one crash counts, unless the task was waiting for another service.
/// </summary>
public sealed class ProjectStart(IReadOnlyList<ServiceStart> services, ServiceNeeds needs)
{
    /// <summary>Without a health check, nothing tells when a service begins to listen.</summary>
    private static readonly TimeSpan ListenTime = TimeSpan.FromMinutes(1);

    /// <summary>The first crash on a volume that no other service explains.</summary>
    public FirstTask? FindCrash(string volume) => Find(volume, service =>
        service.Crashes.Where(task => !WaitsForNeeded(service, task) && !MayHaveWaited(service, task)));

    /// <summary>A task that is still at work on a volume, and has not passed its health check.</summary>
    public FirstTask? FindStarting(string volume) => Find(volume, service => service.Tasks
        .Where(task => task.Status.State == TaskState.Starting && task.IsWanted())
        .Where(_ => !OthersThan(service).Any(other => needs.Needs(service.Name, other.Name) && other.UpSince is null)));

    /// <summary>Whether a task has crashed while it may have been waiting for another service.</summary>
    public bool IsExcused(SwarmTask task) => services.Any(service => service.Crashes.Any(crash => crash.ID == task.ID)
        && (WaitsForNeeded(service, task) || MayHaveWaited(service, task)));

    /// <summary>Whether waiting for the services tries a volume: it has writers, and none is scaled to 0.</summary>
    public bool Tries(string volume) => WritersOf(volume) is [_, ..] writers && writers.TrueForAll(writer => writer.IsMeantToRun);

    /// <summary>Whether the services that write to a volume now have been up since a time, or have completed.</summary>
    public bool IsUpSince(string volume, DateTimeOffset time) =>
        services.Where(service => !service.Wanted.IsScheduled && Writes(service.Present?.Spec.TaskTemplate, volume)).ToList()
            is [_, ..] writers
        && writers.TrueForAll(writer => writer.UpSince <= time)
        && writers.Exists(writer => writer.Tasks.Any(task => task.IsRunning() && Writes(task.Spec, volume)));

    private static bool Writes(TaskSpec? spec, string volume) => spec?.Writes(volume) == true;

    private static bool WasUnready(ServiceStart other, SwarmTask task)
    {
        var readyAt = other.CompletedAt ?? (other.HasHealthCheck ? other.UpSince : other.UpSince + ListenTime);
        return readyAt is null || task.CreatedAt?.ToDateTimeOffset() < readyAt;
    }

    /// <summary>
    /// A service has no DNS name until it is healthy, so whoever waits for it comes up later. Where that order cannot
    /// be seen, only a service with data is taken for a database.
    /// </summary>
    private static bool ComesUpFirst(ServiceStart other, ServiceStart service)
    {
        if (!other.HasHealthCheck)
            return other.HasData;
        return service.UpSince is null || other.UpSince < service.UpSince
            || (!service.HasHealthCheck && (other.HasData || other.UpSince is null));
    }

    private List<ServiceStart> WritersOf(string volume) =>
        [.. services.Where(service => !service.Wanted.IsScheduled && Writes(service.Wanted.Spec.TaskTemplate, volume))];

    private FirstTask? Find(string volume, Func<ServiceStart, IEnumerable<SwarmTask>> tasksOf) => services
        .Where(service => !service.Wanted.IsScheduled)
        .SelectMany(tasksOf, (service, task) => new FirstTask(service.Wanted, task, volume))
        .FirstOrDefault(found => Writes(found.Task.Spec, volume));

    private IEnumerable<ServiceStart> OthersThan(ServiceStart service) => services.Where(other =>
        other.Name != service.Name && other.IsMeantToRun && other.Wanted.Spec.Stack() == service.Wanted.Spec.Stack());

    private bool WaitsForNeeded(ServiceStart service, SwarmTask task) =>
        OthersThan(service).Any(other => needs.Needs(service.Name, other.Name) && WasUnready(other, task));

    /// <summary>An application may have its database's name in its code. What others need is taken for the database.</summary>
    private bool MayHaveWaited(ServiceStart service, SwarmTask task) => !needs.IsNeeded(service.Name)
        && OthersThan(service).Any(other => WasUnready(other, task) && !other.Crashes.Any() && ComesUpFirst(other, service));
}
