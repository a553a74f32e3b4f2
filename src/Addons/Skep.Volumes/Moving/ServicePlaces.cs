using System.Collections.Concurrent;

namespace Skep.Volumes.Moving;

/// <summary>Stops services, and starts them elsewhere. Each step is one change, after which the service's label says how to go on.</summary>
internal sealed class ServicePlaces(DockerApi api)
{
    private const int MostFailures = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Tasks of its former life, whose failures are over.</summary>
    private readonly ConcurrentDictionary<string, bool> _over = [];

    /// <summary>A task that runs so long has begun well, if no health check says it better.</summary>
    public TimeSpan BegunWell { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Stops a service, wherever it runs, and waits until no task of it is left. It then belongs to the node where it was.</summary>
    /// <exception cref="CommandException">It does not stop in time.</exception>
    public async Task StopAsync(string service, string name, PauseNote note, TimeSpan patience, CancellationToken cancellation)
    {
        await api.UpdateAsync<Types.ServiceSpec>($"/services/{service}", spec =>
        {
            spec.Mode.Replicated!.Replicas = 0;
            (spec.TaskTemplate.Placement ??= new()).Constraints = [.. note.Before];
            (spec.Labels ??= [])[VolumeLabels.Pause] = note.ToString();
        }, cancellation);
        await StoppedAsync(service, name, patience, cancellation);
    }

    /// <summary>Waits until no task of a service is left.</summary>
    /// <exception cref="CommandException">It does not stop in time.</exception>
    public async Task StoppedAsync(string service, string name, TimeSpan patience, CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (await TasksAsync(service, cancellation) is var tasks && await AnyRunsAsync(tasks, cancellation))
        {
            if (TimeProvider.System.GetElapsedTime(began) > patience)
                throw new CommandException($"{name} does not stop within {patience.TotalSeconds:0} s");
            foreach (var task in tasks)
                _over[task.ID] = true;
            await Task.Delay(Pause, cancellation);
        }
    }

    /// <summary>Whether a node has a task of it that has not ended.</summary>
    public async Task<bool> RunsAsync(string service, CancellationToken cancellation) => await AnyRunsAsync([.. (await TasksAsync(service, cancellation)).Where(task => task.NodeID.Length > 0)], cancellation);

    /// <summary>Starts a service where the constraints let it run.</summary>
    /// <returns>Its replicas. If somebody has scaled it up meanwhile, it keeps that number.</returns>
    public async Task<ulong> StartAsync(
        string service, IReadOnlyList<string> constraints, ulong replicas, CancellationToken cancellation)
    {
        var started = replicas;
        await api.UpdateAsync<Types.ServiceSpec>($"/services/{service}", spec =>
        {
            started = spec.Mode.Replicated?.Replicas is ulong scaled and > 0 ? scaled : replicas;
            spec.Mode.Replicated!.Replicas = started;
            (spec.TaskTemplate.Placement ??= new()).Constraints = [.. constraints];
        }, cancellation);
        return started;
    }

    public Task PlaceAsync(string service, IReadOnlyList<string> constraints, CancellationToken cancellation) =>
        api.UpdateAsync<Types.ServiceSpec>($"/services/{service}", spec => (spec.TaskTemplate.Placement ??= new()).Constraints = [.. constraints], cancellation);

    /// <summary>Says that nothing is left to do.</summary>
    public async Task FinishAsync(string service, CancellationToken cancellation)
    {
        await api.UpdateAsync<Types.ServiceSpec>($"/services/{service}", spec => spec.Labels?.Remove(VolumeLabels.Pause), cancellation);
        // A rollback gives a service the settings before its last change. Those must not be of the pause, which may lead to the former node and to old data.
        if ((await api.ReadAsync<Types.Service>($"/services/{service}", cancellation)).PreviousSpec?.Labels?.ContainsKey(VolumeLabels.Pause) == true)
            await api.UpdateAsync<Types.ServiceSpec>($"/services/{service}", _ => { }, cancellation);
    }

    /// <summary>Waits until all tasks run well.</summary>
    /// <returns>Since when they run.</returns>
    /// <exception cref="CommandException">They fail, or take too long.</exception>
    public async Task<long> RunAsync(string service, string name, ulong replicas, TimeSpan patience, CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        long? running = null;
        for (; ; await Task.Delay(Pause, cancellation))
        {
            IReadOnlyList<Types.Task> tasks;
            try
            {
                tasks = await TasksAsync(service, cancellation);
            }
            catch (CommandException) when (TimeProvider.System.GetElapsedTime(began) < patience)
            {
                // Managers that are silent say nothing against the service, which may take writes already.
                continue;
            }
            var wanted = tasks.Where(task => task.DesiredState == "running").ToList();
            running = wanted.Count(task => task.Status.State == "running") >= (int)replicas ? running ?? TimeProvider.System.GetTimestamp() : null;
            if (running is { } since && (wanted.TrueForAll(task => task.Spec.ContainerSpec?.Healthcheck?.Test is [not "NONE", ..]) || TimeProvider.System.GetElapsedTime(since) > BegunWell))
                return since;
            var failed = tasks.Where(task => !_over.ContainsKey(task.ID) && task.Status.State is "failed" or "rejected").OrderByDescending(task => task.CreatedAt).ToList();
            if (failed.Count >= MostFailures || TimeProvider.System.GetElapsedTime(began) > patience)
                throw new CommandException($"{name} does not run: {failed.Select(task => task.Status.Err).Concat(wanted.Select(task => task.Status.Err)).FirstOrDefault(error => error.Length > 0) ?? $"it is not ready after {patience.TotalSeconds:0} s"}");
        }
    }

    /// <summary>Whether one has not ended. A node that is lost will not say it of its tasks, so they do not count. Nor do held ones.</summary>
    private async Task<bool> AnyRunsAsync(IReadOnlyList<Types.Task> tasks, CancellationToken cancellation)
    {
        var running = tasks.Where(task => task.Status.State is not ("complete" or "shutdown" or "failed" or "rejected" or "remove" or "orphaned"))
            .Where(task => task.NodeID.Length > 0 || VolumeWait.Parse(task.Status.Err)?.Obstacle != VolumeWait.Held).ToList();
        if (running.Count == 0)
            return false;
        var living = (await api.ListAsync<Types.Node>("/nodes", cancellation)).Where(node => node.Status.State != "down").Select(node => node.ID).ToHashSet();
        return running.Exists(task => task.NodeID.Length == 0 || living.Contains(task.NodeID));
    }

    private Task<IReadOnlyList<Types.Task>> TasksAsync(string service, CancellationToken cancellation) => api.ListAsync<Types.Task>("/tasks", cancellation, ("service", service));
}
