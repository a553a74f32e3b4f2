using System.Collections.Concurrent;
using Skep.Planning.Starting;
using Skep.Stacks.Engine;

namespace Skep.Volumes.Moving;

/// <summary>A node cannot pull a service's image, so no task has touched the data.</summary>
internal sealed class MissingImageException(string message) : CommandException(message);

internal sealed class StopTimeoutException(string message) : CommandException(message);

/// <summary>Stops services, and starts them elsewhere. Each step is one change, after which the service's label says how to go on.</summary>
internal sealed class ServicePlaces(VolumeContext context)
{
    private const int MaxFailures = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly DockerApi _api = context.Api;

    /// <summary>Tasks from before the stop, whose failures are over.</summary>
    private readonly ConcurrentDictionary<string, bool> _former = [];

    /// <summary>Stops a service, wherever it runs, and waits until no task of it is left. It then belongs to the node where it was.</summary>
    /// <exception cref="CommandException">It does not stop in time.</exception>
    public async Task StopAsync(MovedService service, PauseNote note, CancellationToken cancellation)
    {
        await _api.Services.UpdateAsync(service.Service.ID, spec =>
        {
            spec.Mode.Replicated!.Replicas = 0;
            (spec.TaskTemplate.Placement ??= new()).Constraints = [.. note.Before];
            (spec.Labels ??= [])[VolumeLabels.Pause] = note.ToString();
        }, cancellation);
        await WaitUntilStoppedAsync(service.Service.ID, service.Name, cancellation);
    }

    /// <exception cref="StopTimeoutException">It does not stop in time.</exception>
    public async Task WaitUntilStoppedAsync(string service, string name, CancellationToken cancellation)
    {
        for (var poller = new Poller(context.Clock) { Interval = PollInterval }; ; await poller.NextAsync(cancellation))
        {
            var tasks = await TasksAsync(service, cancellation);
            foreach (var task in tasks)
                _former[task.ID] = true;
            if (!await AnyRunsAsync(tasks, cancellation))
                return;
            if (poller.Elapsed > context.Timeout)
            {
                throw new StopTimeoutException($"{name} did not stop within {context.Timeout.TotalSeconds:0} s. "
                    + $"See: docker service ps {name}");
            }
        }
    }

    /// <summary>Whether a node has a task of it that has not ended.</summary>
    public async Task<bool> HasTaskOnNodeAsync(string service, CancellationToken cancellation) =>
        await AnyRunsAsync([.. (await TasksAsync(service, cancellation)).Where(task => task.NodeID.Length > 0)], cancellation);

    /// <summary>Whether each service has a task that runs.</summary>
    public async Task<bool> AreRunningAsync(IEnumerable<MovedService> services, CancellationToken cancellation)
    {
        foreach (var service in services.Where(service => service.Replicas > 0))
        {
            if (!(await TasksAsync(service.Service.ID, cancellation)).Any(IsRunning))
                return false;
        }
        return true;
    }

    /// <summary>Starts a service where the constraints let it run.</summary>
    /// <param name="isFirstStart">Whether its data is new to it, so that it may need the whole timeout.</param>
    /// <returns>Its replicas. If somebody has scaled it up meanwhile, it keeps that number.</returns>
    public async Task<ulong> StartAsync(
        string service, IReadOnlyList<string> constraints, ulong replicas, CancellationToken cancellation, bool isFirstStart = false)
    {
        var started = replicas;
        await _api.Services.UpdateAsync(service, spec =>
        {
            started = spec.Mode.Replicated?.Replicas is ulong scaled and > 0 ? scaled : replicas;
            spec.Mode.Replicated!.Replicas = started;
            if (isFirstStart && spec.TaskTemplate.ContainerSpec is { } container)
                spec.TaskTemplate.ContainerSpec = StartPeriods.Extend(container, context.Timeout);
            (spec.TaskTemplate.Placement ??= new()).Constraints = [.. constraints];
        }, cancellation);
        return started;
    }

    public Task PlaceAsync(string service, IReadOnlyList<string> constraints, CancellationToken cancellation) =>
        _api.Services.UpdateAsync(
            service, spec => (spec.TaskTemplate.Placement ??= new()).Constraints = [.. constraints], cancellation);

    /// <summary>Has the jobs among these services follow their volumes.</summary>
    public async Task PlaceJobsAsync(IEnumerable<Types.Service> services, string node)
    {
        foreach (var job in services.Where(service => service.Spec.Mode.ReplicatedJob is not null))
            await PlaceAsync(job.ID, MovePlan.ConstraintsOn(node, job.Spec.TaskTemplate.Placement?.Constraints ?? []), CancellationToken.None);
    }

    /// <summary>Says that nothing is left to do.</summary>
    public async Task FinishAsync(string service, CancellationToken cancellation)
    {
        await _api.Services.UpdateAsync(service, spec => spec.Labels?.Remove(VolumeLabels.Pause), cancellation);
        // A rollback returns to the previous spec. That must not be the pause's, which may lead to the former node and to old data.
        if ((await _api.Services.GetAsync(service, cancellation)).PreviousSpec?.Labels?.ContainsKey(VolumeLabels.Pause) == true)
            await _api.Services.UpdateAsync(service, _ => { }, cancellation);
    }

    /// <summary>Waits until all tasks run well.</summary>
    /// <param name="monitor">How long a task without a health check must run.</param>
    /// <returns>The timestamp since which they run.</returns>
    /// <exception cref="CommandException">They fail, or take too long.</exception>
    public async Task<long> WaitUntilRunningAsync(
        string service, string name, ulong replicas, TimeSpan monitor, CancellationToken cancellation)
    {
        var (clock, began) = (context.Clock, context.Clock.GetTimestamp());
        var poller = new Poller(clock, context.Timeout) { Interval = PollInterval };
        for (var (seen, since) = ("", began); replicas > 0; await poller.NextAsync(cancellation))
        {
            IReadOnlyList<Types.Task> tasks;
            try
            {
                tasks = await TasksAsync(service, cancellation);
            }
            catch (CommandException) when (!poller.HasTimedOut)
            {
                // Managers that are silent say nothing against the service, which may take writes already.
                continue;
            }
            var running = tasks.Where(IsRunning).ToList();
            if (string.Join(' ', running.Select(task => task.ID).Order(StringComparer.Ordinal)) is var ids && ids != seen)
                (seen, since) = (ids, clock.GetTimestamp());
            var hasHealthChecks = running.TrueForAll(task => task.Spec.ContainerSpec?.Healthcheck?.Test is [not "NONE", ..]);
            if (running.Count >= (int)replicas && (hasHealthChecks || clock.GetElapsedTime(since) > monitor))
                return since;
            var recent = tasks.Where(task => !(_former.ContainsKey(task.ID) && task.HasEnded()));
            await CheckStartAsync(context, name, [.. recent], poller.HasTimedOut);
        }
        return began;
    }

    /// <param name="tasks">Those of a service that does not run yet, without failures that do not count.</param>
    /// <exception cref="CommandException">There is no point in waiting any longer.</exception>
    public static async Task CheckStartAsync(VolumeContext context, string name, IReadOnlyList<Types.Task> tasks, bool hasTimedOut)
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

    private static bool IsRunning(Types.Task task) => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running };

    /// <summary>Whether one has not ended. A node that is lost will not say it of its tasks, so they do not count. Nor do held ones.</summary>
    private async Task<bool> AnyRunsAsync(IReadOnlyList<Types.Task> tasks, CancellationToken cancellation)
    {
        var running = tasks.Where(task => !task.HasEnded())
            .Where(task => task.NodeID.Length > 0 || VolumeWait.Parse(task.Status.Err)?.IsHeld != true).ToList();
        if (running.Count == 0)
            return false;
        var nodes = await _api.Nodes.ListAsync(cancellation);
        var living = nodes.Where(node => node.Status.State != NodeState.Down).Select(node => node.ID).ToHashSet();
        return running.Exists(task => task.NodeID.Length == 0 || living.Contains(task.NodeID));
    }

    private Task<IReadOnlyList<Types.Task>> TasksAsync(string service, CancellationToken cancellation) =>
        _api.Tasks.ListAsync(cancellation, Filter.Service(service));
}
