using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Skep.Planning.Starting;
using Skep.Stacks;
using Skep.Stacks.Records;

namespace Skep.Volumes.Moving;

internal sealed class StopTimeoutException(string message) : CommandException(message);

/// <summary>Stops services, and starts them elsewhere. Each step is one change, after which the service's label says how to go on.</summary>
internal sealed class ServicePlaces(VolumeContext context)
{
    /// <summary>Short, because each wait counts as downtime.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly DockerApi _api = context.Api;

    /// <summary>Pins services that could run anywhere to the node with their data. Their tasks go on.</summary>
    public async Task PinAsync(MovePlan plan, CancellationToken cancellation)
    {
        IEnumerable<MovedService> Unpinned() => plan.Services.Where(service => !service.Before.SequenceEqual(service.Constraints));
        if (!Unpinned().Any() && plan.Volumes.Where(VolumeRecord.AppliesTo).All(mount => plan.Records.ContainsKey(mount.Source)))
            return;
        await using var leases = new Leases(context.Deploy, "skep volume");
        await leases.LockVolumesAsync(plan.Names, context.Timeout, cancellation);
        plan = await plan.RefreshAsync(_api, cancellation);
        await new MoveRecords(context).PlaceAsync(plan.Volumes.Where(mount => !plan.Records.ContainsKey(mount.Source)), plan.From);
        foreach (var service in Unpinned())
            await PlaceAsync(service.Service.ID, service.Before, cancellation);
    }

    /// <summary>A container of skep run cannot be stopped and started again.</summary>
    public async Task RefuseOneOffsAsync(IReadOnlySet<string> volumes, CancellationToken cancellation)
    {
        foreach (var service in await _api.Services.ListAsync(cancellation, Filter.Label(OneOff.ServiceLabel)))
        {
            if (volumes.FirstOrDefault(service.Spec.TaskTemplate.Uses) is { } volume
                && await TasksAsync(service.ID, cancellation) is var tasks
                && (tasks.Count == 0 || tasks.Any(task => !task.HasEnded())))
            {
                throw new CommandException($"a container of skep run uses {volume}. Try again when it has ended, or stop it: "
                    + $"docker service rm {service.Spec.Name}");
            }
        }
    }

    /// <summary>Stops a service, wherever it runs, and waits until no task of it is left. It then belongs to the node where it was.</summary>
    /// <exception cref="CommandException">It does not stop in time.</exception>
    public async Task StopAsync(MovePlan plan, MovedService service, CancellationToken cancellation)
    {
        var note = new PauseNote(plan.Volumes[0].Source, service.Replicas, plan.Stays ? "" : plan.To.ID, service.Before);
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
        var wait = new TaskWait(context.Deploy, context.Timeout) { Interval = PollInterval };
        while (await AnyRunsAsync(await wait.NextAsync(service, cancellation), cancellation))
        {
            if (wait.HasTimedOut)
            {
                throw new StopTimeoutException($"{name} did not stop within {context.Timeout.TotalSeconds:0} s. "
                    + $"See: docker service ps {name}");
            }
        }
    }

    /// <exception cref="CommandException">Something writes to the data after all.</exception>
    public async Task CheckStoppedAsync(IEnumerable<MovePlan> plans, CancellationToken cancellation)
    {
        foreach (var service in plans.SelectMany(plan => plan.Users))
        {
            var onNodes = (await TasksAsync(service.ID, cancellation)).Where(task => task.NodeID.Length > 0);
            if (await AnyRunsAsync(onNodes, cancellation))
                throw new CommandException($"{service.Spec.Name} was started meanwhile, and uses the data. "
                    + "It must stay stopped during the copy: try again");
        }
    }

    /// <summary>Whether each service has a task that runs.</summary>
    public async Task<bool> AreRunningAsync(IEnumerable<MovedService> services, CancellationToken cancellation)
    {
        foreach (var service in services.Where(service => service.Replicas > 0))
        {
            if (!(await TasksAsync(service.Service.ID, cancellation)).Any(task => task.IsRunning()))
                return false;
        }
        return true;
    }

    /// <summary>While the data may be half restored, only a complete restore starts the services.</summary>
    public async Task MarkRestoringAsync(MovePlan plan, bool isRestoring)
    {
        foreach (var service in plan.Services)
        {
            await _api.Services.UpdateAsync(service.Service.ID, spec =>
            {
                if (isRestoring)
                    (spec.Labels ??= [])[VolumeLabels.Restoring] = plan.Group.Volume;
                else
                    spec.Labels?.Remove(VolumeLabels.Restoring);
            }, CancellationToken.None);
        }
    }

    /// <summary>Starts a service where the constraints let it run.</summary>
    /// <param name="isFirstStart">Whether its data is new to it, so that it may need the whole timeout.</param>
    /// <returns>Its replicas. If somebody has scaled it up meanwhile, it keeps that number.</returns>
    public async Task<ulong> StartAsync(string service, IReadOnlyList<string> constraints, ulong replicas, bool isFirstStart = false)
    {
        var started = replicas;
        await _api.Services.UpdateAsync(service, spec =>
        {
            started = spec.Mode.Replicated?.Replicas is ulong scaled and > 0 ? scaled : replicas;
            spec.Mode.Replicated!.Replicas = started;
            if (spec.TaskTemplate.ContainerSpec is { } container)
                spec.TaskTemplate.ContainerSpec = StartPeriods.Resume(container, context.Timeout, isFirstStart);
            (spec.TaskTemplate.Placement ??= new()).Constraints = [.. constraints];
        }, CancellationToken.None);
        return started;
    }

    /// <summary>Has the jobs among these services follow their volumes, without running again.</summary>
    public async Task PlaceJobsAsync(IEnumerable<Types.Service> services, string node)
    {
        var jobs = services.Where(service => service.Spec.Mode.ReplicatedJob is not null).ToList();
        await new Restoring.ProjectJobs(context).HoldAsync(jobs, CancellationToken.None);
        foreach (var job in jobs)
            await PlaceAsync(job.ID, MovePlan.ConstraintsOn(node, job.Spec.Constraints()), CancellationToken.None);
    }

    /// <summary>Says that nothing is left to do.</summary>
    public async Task FinishAsync(string service)
    {
        await _api.Services.UpdateAsync(service, spec => spec.Labels?.Remove(VolumeLabels.Pause), CancellationToken.None);
        // A rollback returns to the previous spec. That must not be the pause's, which may lead to the former node and to old data.
        var previous = (await _api.Services.GetAsync(service, CancellationToken.None)).PreviousSpec;
        if (previous?.Labels?.ContainsKey(VolumeLabels.Pause) == true)
            await _api.Services.UpdateAsync(service, _ => { }, CancellationToken.None);
    }

    public Task PlaceAsync(string service, IReadOnlyList<string> constraints, CancellationToken cancellation) =>
        _api.Services.UpdateAsync(
            service, spec => (spec.TaskTemplate.Placement ??= new()).Constraints = [.. constraints], cancellation);

    /// <summary>Whether one has not ended. A node that is lost will not say it of its tasks, so they do not count. Nor do held ones.</summary>
    private async Task<bool> AnyRunsAsync(IEnumerable<Types.Task> tasks, CancellationToken cancellation)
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
