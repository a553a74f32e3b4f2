using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Stacks;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Volumes.Moving;

/// <summary>A node cannot pull a service's image, so no task has touched the data.</summary>
internal sealed class MissingImageException(string message) : CommandException(message);

/// <summary>Waits for services that start after a pause, or in a restore test.</summary>
/// <param name="untried">The volumes with new data, on which one failed task is a failure of the data.</param>
internal sealed class DataStart(
    VolumeContext context, IReadOnlyList<Types.Service> services, IReadOnlyList<string> untried, FirstStartWatch watch)
{
    private const int MaxFailures = 3;

    private static readonly TimeSpan DefaultMonitor = TimeSpan.FromSeconds(2);

    /// <summary>A first start reads the tasks of whole projects.</summary>
    private static readonly TimeSpan FirstStartInterval = TimeSpan.FromMilliseconds(500);

    public bool IsFirstStart => untried.Count > 0;

    /// <summary>For services that are stopped. On new data, they may wait for any other service of their projects.</summary>
    public static async Task<DataStart> OfStoppedAsync(
        VolumeContext context, IReadOnlyList<MovedService> stopped, IReadOnlyList<string> untried, CancellationToken cancellation)
    {
        List<Types.Service> services = [.. stopped.Select(service => service.Service)];
        List<WantedService> wanted = [];
        if (untried.Count > 0)
        {
            var projects = services.Select(ProjectOf).ToHashSet();
            services = [.. (await context.Api.Services.ListAsync(cancellation)).Where(service => projects.Contains(ProjectOf(service)))];
            foreach (var paused in stopped)
                services.Find(service => service.ID == paused.Service.ID)?.Spec.Mode.Replicated = new() { Replicas = paused.Replicas };
            wanted = await ReleasedAsync(context, services, cancellation);
        }
        var tasks = await context.Api.TasksOfAsync(services.ConvertAll(service => service.ID), cancellation);
        var earlier = tasks.Where(task => task.HasEnded() || !task.IsWanted()).Select(task => task.ID);
        return new(context, services, untried, new(context.Deploy, wanted, earlier.ToHashSet()));
    }

    /// <summary>For the services of a restore test, which reach only each other.</summary>
    /// <param name="twins">In the order of the originals.</param>
    public static async Task<DataStart> OfTwinsAsync(
        VolumeContext context, IReadOnlyList<Types.Service> originals, IReadOnlyList<Types.Service> twins, CancellationToken cancellation)
    {
        var wanted = (await ReleasedAsync(context, originals, cancellation)).Zip(twins, (one, twin) => one with { Spec = twin.Spec });
        return new(context, twins, [.. twins.SelectMany(twin => twin.Spec.TaskTemplate.WrittenSources())],
            new(context.Deploy, [.. wanted], new HashSet<string>()));
    }

    /// <summary>Waits until all tasks have run for some time.</summary>
    /// <param name="awaited">The services that have been started, with their names for the user.</param>
    /// <param name="monitor">That time. Health checks replace it, except on new data: they may pass while a dump loads.</param>
    /// <returns>The timestamp since which they run.</returns>
    /// <exception cref="CommandException">They fail, or take too long.</exception>
    public async Task<long> WaitAsync(IReadOnlyList<StartedService> awaited, TimeSpan? monitor, CancellationToken cancellation)
    {
        var (since, seen) = (context.Clock.GetTimestamp(), new HashSet<string>());
        List<string> ids = [.. services.Select(service => service.ID)];
        string NameOf(string id, string name) => awaited.FirstOrDefault(service => service.Id == id)?.Name ?? name;
        var wait = new TaskWait(context.Deploy, context.Timeout)
        {
            Interval = IsFirstStart ? FirstStartInterval : ServicePlaces.PollInterval,
        };
        while (awaited.Any(service => service.Replicas > 0))
        {
            // Managers that are silent say nothing against the services, which may take writes already.
            var polled = await wait.NextAsync(
                () => context.Api.RetryAsync(() => context.Api.TasksOfAsync(ids, cancellation), cancellation, context.Timeout),
                cancellation);
            var tasks = polled.ToLookup(task => task.ServiceID);
            watch.Observe(services, tasks);
            await watch.CheckAsync(untried, crash => $"{NameOf(crash.Task.ServiceID, crash.Service.Name)} failed while it started");

            var running = awaited.SelectMany(service => tasks[service.Id]).Where(task => task.IsRunning()).ToList();
            if (!seen.SetEquals(running.Select(task => task.ID)))
                (seen, since) = ([.. running.Select(task => task.ID)], context.Clock.GetTimestamp());
            var unready = awaited.Where(service => (ulong)running.Count(task => task.ServiceID == service.Id) < service.Replicas).ToList();
            var isHealthy = !IsFirstStart && running.TrueForAll(task => task.Spec.ContainerSpec?.Healthcheck?.Test is [not "NONE", ..]);
            if (unready.Count == 0 && (isHealthy || context.Clock.GetElapsedTime(since) > (monitor ?? DefaultMonitor)))
                break;
            foreach (var service in unready)
            {
                var own = tasks[service.Id].Where(task => !watch.IsEarlier(task) && !watch.Start.IsExcused(task));
                await CheckAsync(service.Name, [.. own], wait.HasTimedOut);
            }
        }
        return since;
    }

    /// <summary>Writes the outcome into the records. A first start stays pending if no task has touched the data.</summary>
    public Task RecordAsync(bool hasSucceeded) => new MoveRecords(context).UpdateAsync(untried, record => record with
    {
        FirstStart = hasSucceeded && watch.Start.Tries(record.Volume) ? FirstStart.Passed
            : !hasSucceeded && watch.IsDamaged(record.Volume) ? FirstStart.Failed
            : FirstStart.Pending,
    });

    /// <param name="tasks">Those of a service that does not run yet, without failures that do not count.</param>
    /// <exception cref="CommandException">There is no point in waiting any longer.</exception>
    private async Task CheckAsync(string name, IReadOnlyList<Types.Task> tasks, bool hasTimedOut)
    {
        var failed = tasks.Where(task => task.HasEnded() && task.Status.State != TaskState.Shutdown)
            .OrderByDescending(task => task.CreatedAt).ToList();
        if (failed.Count > 0 && failed.TrueForAll(TaskErrors.LacksImage))
            throw new MissingImageException($"{name} does not run: {failed[0].Status.Err}");
        if (failed.Count < MaxFailures && !hasTimedOut)
            return;
        List<Types.Task> suspects = [.. failed, .. tasks.Where(task => task.IsWanted())];
        var state = suspects.Exists(task => task.Status.State == TaskState.Starting) ? "still unhealthy" : "not ready";
        var error = suspects.Select(task => task.Status.Err).FirstOrDefault(text => text.Length > 0)
            ?? (failed.Count > 0 ? "it exits" : $"it is {state} after {context.Timeout.TotalSeconds:0} s");
        throw new CommandException($"{name} does not run: {error}")
        {
            Details = suspects.Find(task => task.HasStarted()) is { } last ? await TaskLog.TailAsync(context.Deploy, last.ID) : [],
        };
    }

    private static (string Stack, string? Namespace) ProjectOf(Types.Service service) =>
        (service.Spec.Stack() ?? service.ID, service.Spec.Name.Split('@').ElementAtOrDefault(1));

    /// <summary>Only a release knows depends_on.</summary>
    public static async Task<List<WantedService>> ReleasedAsync(
        VolumeContext context, IReadOnlyList<Types.Service> services, CancellationToken cancellation)
    {
        var released = new Dictionary<string, Release?>();
        foreach (var project in services.Select(service => service.Spec.Stack()).OfType<string>().Distinct())
            released[project] = (await new ReleaseStore(context.Api).OfStackAsync(project, cancellation)).Current;
        WantedService? Find(Types.ServiceSpec spec) => released.GetValueOrDefault(spec.Stack() ?? "")?.FindService(spec.Name.Split('@')[0]);
        return
        [
            .. services.Select(service => Find(service.Spec) is { } recorded
                ? recorded with { Spec = service.Spec }
                : new(service.Spec.Name, service.Spec, new Dictionary<string, Readiness>(), [])),
        ];
    }
}

/// <param name="Name">How messages call it.</param>
internal sealed record StartedService(string Id, string Name, ulong Replicas);
