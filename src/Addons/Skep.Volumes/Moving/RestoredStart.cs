using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Volumes.Moving;

/// <summary>Waits for services that start on restored data, where one failed task is a failure of the data.</summary>
internal sealed class RestoredStart
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly VolumeContext _context;
    private readonly IReadOnlyList<Types.Service> _services;
    private readonly IReadOnlyCollection<string> _volumes;
    private readonly FirstStartWatch _watch;

    private RestoredStart(
        VolumeContext context, IReadOnlyList<Types.Service> services, IReadOnlyCollection<string> volumes, FirstStartWatch watch) =>
        (_context, _services, _volumes, _watch) = (context, services, volumes, watch);

    /// <summary>For services that are stopped. They may wait for any other service of their projects.</summary>
    public static async Task<RestoredStart> OfStoppedAsync(
        VolumeContext context, IReadOnlyList<MovedService> stopped, IReadOnlyCollection<string> volumes, CancellationToken cancellation)
    {
        static (string, string?) ProjectOf(Types.Service service) =>
            (service.Spec.Stack() ?? service.ID, service.Spec.Name.Split('@').ElementAtOrDefault(1));
        var projects = stopped.Select(service => ProjectOf(service.Service)).ToHashSet();
        var services = (await context.Api.Services.ListAsync(cancellation))
            .Where(service => projects.Contains(ProjectOf(service))).ToList();
        foreach (var service in services)
        {
            if (stopped.FirstOrDefault(one => one.Service.ID == service.ID) is { } paused)
                service.Spec.Mode.Replicated = new() { Replicas = paused.Replicas };
        }
        var earlier = (await TasksAsync(context, services, cancellation)).Where(task => task.HasEnded()).Select(task => task.ID);
        return new(context, services, volumes,
            new(context.Deploy, await ReleasedAsync(context, services, cancellation), earlier.ToHashSet()));
    }

    /// <summary>For the services of a restore test, which reach only each other.</summary>
    /// <param name="twins">In the order of the originals.</param>
    public static async Task<RestoredStart> OfTwinsAsync(
        VolumeContext context, IReadOnlyList<Types.Service> originals, IReadOnlyList<Types.Service> twins, CancellationToken cancellation)
    {
        var wanted = (await ReleasedAsync(context, originals, cancellation)).Zip(twins, (one, twin) => one with { Spec = twin.Spec });
        return new(context, twins, [.. twins.SelectMany(twin => twin.Spec.TaskTemplate.WrittenSources())],
            new(context.Deploy, [.. wanted], new HashSet<string>()));
    }

    /// <summary>Waits until all tasks have run for some time. A health check may pass while a dump still loads.</summary>
    /// <param name="awaited">The services that have been started, with their names for the user.</param>
    /// <returns>The timestamp since which they run.</returns>
    /// <exception cref="CommandException">A task fails, or they take too long.</exception>
    public async Task<long> WaitAsync(IReadOnlyList<StartedService> awaited, TimeSpan monitor, CancellationToken cancellation)
    {
        var (clock, since, seen) = (_context.Clock, _context.Clock.GetTimestamp(), new HashSet<string>());
        string NameOf(string id, string name) => awaited.FirstOrDefault(service => service.Id == id)?.Name ?? name;
        var poller = new Poller(clock, _context.Timeout) { Interval = PollInterval };
        for (; awaited.Any(service => service.Replicas > 0); await poller.NextAsync(cancellation))
        {
            ILookup<string, Types.Task> tasks;
            try
            {
                tasks = (await TasksAsync(_context, _services, cancellation)).ToLookup(task => task.ServiceID);
            }
            catch (CommandException) when (!poller.HasTimedOut)
            {
                // Managers that are silent say nothing against the services, which may take writes already.
                continue;
            }
            _watch.Observe(_services, tasks);
            await _watch.CheckAsync(_volumes, crash => $"{NameOf(crash.Task.ServiceID, crash.Service.Name)} failed while it started");

            var running = awaited.SelectMany(service => tasks[service.Id]).Where(task => task.IsRunning()).Select(task => task.ID);
            if (running.ToHashSet() is var ids && !ids.SetEquals(seen))
                (seen, since) = (ids, clock.GetTimestamp());
            var unready = awaited.Where(service => (ulong)tasks[service.Id].Count(task => task.IsRunning()) < service.Replicas).ToList();
            if (unready.Count == 0 && clock.GetElapsedTime(since) > monitor)
                break;
            foreach (var service in unready)
            {
                var own = tasks[service.Id].Where(task => !_watch.IsEarlier(task) && !_watch.Start.IsExcused(task));
                await ServicePlaces.CheckStartAsync(_context, service.Name, [.. own], poller.HasTimedOut);
            }
        }
        return since;
    }

    /// <summary>What a volume's record says after the wait. It stays pending if no task has touched the data.</summary>
    public FirstStart OutcomeOf(string volume, bool hasSucceeded) =>
        hasSucceeded ? (_watch.Start.Tries(volume) ? FirstStart.Passed : FirstStart.Pending)
        : _watch.IsDamaged(volume) ? FirstStart.Failed
        : FirstStart.Pending;

    private static async Task<IReadOnlyList<Types.Task>> TasksAsync(
        VolumeContext context, IEnumerable<Types.Service> services, CancellationToken cancellation)
    {
        var ids = services.Select(service => service.ID).ToList();
        try
        {
            return await context.Api.Tasks.ListAnyAsync(Filter.Service, ids, cancellation);
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            // A deployment has removed another service of the project.
            var left = (await context.Api.Services.ListAsync(cancellation)).Select(service => service.ID);
            return await context.Api.Tasks.ListAnyAsync(Filter.Service, ids.Intersect(left), cancellation);
        }
    }

    /// <summary>Only a release knows depends_on.</summary>
    private static async Task<List<WantedService>> ReleasedAsync(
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
