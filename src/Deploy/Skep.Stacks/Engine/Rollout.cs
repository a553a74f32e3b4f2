using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>
/// Applies the service steps of a plan in order: each when its dependencies are ready and its volumes are free.
/// </summary>
/// <param name="cluster">As the plan saw it, with the networks that have been created since.</param>
internal sealed class Rollout(
    DeployContext context, DeployPlan plan, ClusterFacts cluster, ProjectWriter writer, Leases leases, TimeSpan timeout,
    UntriedVolumes? untried = null, FileMoving? files = null)
{
    private readonly ClusterReader _reader = new(context, plan.Project);
    private readonly ServiceWait _wait = new(context, plan, cluster, writer, leases, timeout, untried);
    private readonly VolumeSeeding _seeding = new(context, writer, leases, timeout);
    private readonly TaskHomes _homes = new(context, writer, cluster);
    private readonly HashSet<string> _removed = [];

    /// <returns>
    /// A failure that the release survives: of a service that has not changed since the last successful one, or of an
    /// add-on on some of its nodes. Null if all are ready.
    /// </returns>
    /// <exception cref="CommandException">The release has failed.</exception>
    public async Task<CommandException?> RunAsync(CancellationToken cancellation)
    {
        var pending = plan.Services.Where(step => step.IsChange).ToList();
        while (pending is [var step, ..])
        {
            foreach (var (other, readiness) in DependenciesOf(step).Where(dependency => !pending.Contains(dependency.Step)))
                await _wait.UntilReadyAsync([other], readiness, cancellation, meanwhile: () => OvertakeAsync(pending, cancellation));
            if (step is { Action: ServiceAction.Update, RestartsTasks: true } && !plan.Release.IsAddon)
                await _wait.WhileNewOnesStartAsync(cancellation);
            await ApplyAsync(step, cancellation);
            pending.Remove(step);
        }
        var open = plan.Services.Where(step => step.IsChange || step.IsUnfinished)
            .ToLookup(step => step is { Changes: [], IsReleased: true, Present: not null });
        var partial = await UntilChangesAreReadyAsync([.. open[false]], cancellation);
        foreach (var step in plan.Services.Where(step => step.TakesOverRoutes))
            await writer.UpdateAsync(await ReadAsync(step, cancellation), step.Spec, restartsTasks: false, cluster, cancellation);
        foreach (var service in plan.Removed)
            await RemoveAsync(service, cancellation);
        try
        {
            await _wait.UntilReadyAsync(open[true], readiness: null, cancellation);
            if (!plan.Release.IsAddon)
                await _wait.UntilUnchangedRunAsync(cancellation);
        }
        catch (ServiceFailedException e)
        {
            partial = new($"{e.Message.TrimEnd('.')}. This deployment did not change that service") { Details = e.Details };
        }
        await _homes.ReleaseAsync(cancellation);
        return partial;
    }

    /// <summary>Applies a plan that undoes another. What fails is reported, and the rest goes on.</summary>
    /// <param name="waits">False if the user has interrupted the deployment, and wants the command to end.</param>
    public async Task UndoAsync(bool waits)
    {
        await TryAsync(() => writer.CreateObjectsAsync(plan, CancellationToken.None));
        var restored = new List<ServiceStep>();
        foreach (var step in plan.Services)
        {
            // The service that has its routes now is removed without a wait.
            if (!step.IsChange || await TryAsync(() => ApplyAsync(step with { TakesOverRoutes = false }, CancellationToken.None)))
                restored.Add(step);
        }
        foreach (var service in plan.Removed)
            await TryAsync(() => RemoveAsync(service, CancellationToken.None));
        foreach (var step in restored.Where(step => step.IsStranded))
            context.Progress.Report($"warning: {step.Name} does not run until {step.Node?.Hostname} is back");
        if (!waits)
            restored.RemoveAll(step => step.StaysOn is null);
        while (restored.Count > 0)
        {
            try
            {
                await _wait.UntilReadyAsync(restored, waits ? Readiness.Healthy : Readiness.Started, CancellationToken.None);
                break;
            }
            catch (ServiceFailedException e)
            {
                context.Progress.Report($"warning: {e.Message}");
                restored.Remove(e.Step);
            }
        }
        await ReleaseHomesAsync();
    }

    /// <summary>Removes the constraints that a failed run has left. See <see cref="TaskHomes"/>.</summary>
    public Task ReleaseHomesAsync() => TryAsync(() => _homes.ReleaseAsync(CancellationToken.None));

    private IEnumerable<(ServiceStep Step, Readiness Readiness)> DependenciesOf(ServiceStep step) =>
        step.Wanted.After.Join(plan.Services, after => after.Key, other => other.Wanted.Key, (after, other) => (other, after.Value));

    private async Task OvertakeAsync(List<ServiceStep> pending, CancellationToken cancellation)
    {
        var candidates = Overtaking.Candidates(plan, pending, cluster);
        var ready = await _wait.FindReadyAsync([.. candidates.SelectMany(DependenciesOf)], cancellation);
        foreach (var step in candidates.Where(step => DependenciesOf(step).All(ready.Contains)))
        {
            await ApplyAsync(step, cancellation);
            pending.Remove(step);
        }
    }

    /// <summary>One node that cannot run an add-on must not take it from the others.</summary>
    private async Task<CommandException?> UntilChangesAreReadyAsync(List<ServiceStep> steps, CancellationToken cancellation)
    {
        try
        {
            await _wait.UntilReadyAsync(steps, readiness: null, cancellation);
            return null;
        }
        catch (ServiceFailedException e) when (plan.Release.IsAddon && _wait.RunsPartly(e.Step))
        {
            return await UntilChangesAreReadyAsync([.. steps.Where(step => step != e.Step)], cancellation)
                ?? new($"{e.Message.TrimEnd('.')}. The service does run on other nodes") { Details = e.Details };
        }
    }

    private async Task<bool> TryAsync(Func<Task> action)
    {
        try
        {
            await action();
            return true;
        }
        catch (CommandException e) when (e is not LeaseLostException)
        {
            context.Progress.Report($"warning: cannot roll back: {e.Message}");
            return false;
        }
    }

    private async Task ApplyAsync(ServiceStep step, CancellationToken cancellation)
    {
        // The service is down from here on, and only this step starts it again.
        if (files is not null && await files.RunBeforeAsync(step, _seeding, cancellation))
            cancellation = CancellationToken.None;
        foreach (var service in step.RemovesFirst)
            await RemoveAsync(service, cancellation);
        await UntilVolumesAreFreeAsync(step, cancellation);
        foreach (var volume in plan.Volumes.Where(volume => volume.IsAbandoned && step.Wanted.DataNames.Contains(volume.Name)))
        {
            await leases.KeepAsync(cancellation);
            await new VolumeRecordStore(context.Api, context.NewId).WriteAsync(volume.Name, volume.NewRecord, cancellation);
        }
        await new HostFolders(context, writer, leases, timeout).CreateAsync(step, cancellation);
        await _seeding.RunAsync(step, cancellation);
        step = await _homes.HoldAsync(step, cancellation);

        var isNew = step.Action is ServiceAction.Create or ServiceAction.Replace;
        if (isNew)
            await writer.CreateAsync(
                step.TakesOverRoutes ? step.Spec.WithoutRoutes() : step.Spec, plan.Release.Networks, cancellation);
        else
            await writer.UpdateAsync(step.Present!, step.Spec, step.ForcesRestart, cluster, cancellation);
        _wait.Expect(await ReadAsync(step, cancellation));
        context.Progress.Report(
            $"{(isNew ? "created" : step.Action == ServiceAction.Retry ? "restarted" : "updated")} {step.Name}");
    }

    private async Task<Types.Service> ReadAsync(ServiceStep step, CancellationToken cancellation) =>
        await context.Api.Services.FindAsync(step.Name, cancellation)
        ?? throw new CommandException($"somebody has removed {step.Name} during the deployment");

    private async Task RemoveAsync(Types.Service service, CancellationToken cancellation)
    {
        if (!_removed.Add(service.ID))
            return;
        if (!cluster.HasSkepManagers && service.Spec.IsJob())
        {
            writer.Written.Add(service.Spec.Name);
            await new StockJobs(context, leases, timeout).StopAsync(service, cancellation);
        }
        await writer.RemoveAsync(service.Spec.Name, service.ID, cancellation);
        context.Progress.Report($"removed {service.Spec.Name}");
    }

    /// <summary>
    /// Waits until the tasks that are giving up the step's volumes have stopped, whoever ended them: this run, an
    /// interrupted one, docker stack rm or docker service scale.
    /// </summary>
    private async Task UntilVolumesAreFreeAsync(ServiceStep step, CancellationToken cancellation)
    {
        for (var wait = new TaskWait(context, timeout, leases); VolumeHandover.IsNeeded(step);)
        {
            var services = await wait.NextAsync(() => _reader.ServicesAsync(cancellation), cancellation);
            if (VolumeHandover.BusySource(step, services, await _reader.AllTasksAsync(cancellation), cluster) is not { } busy)
                return;
            var node = step.Node is { } home ? await context.Api.Nodes.FindAsync(home.Id, cancellation) : null;
            var where = node is { Status.State: NodeState.Down } ? $" on {node.Description.Hostname}, which is down" : "";
            wait.ShowOrFail($"{step.Name}: waiting until the old task has released {busy}{where}",
                $"{step.Name} was not started: after {timeout.TotalSeconds:0} s, an old task still uses {busy}{where}");
        }
    }
}
