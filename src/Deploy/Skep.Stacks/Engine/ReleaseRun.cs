using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Nodes;
using Skep.Planning.Releases;
using Skep.Planning.Routing;
using Skep.Planning.Specs;
using Skep.Stacks.Nodes;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>
/// Carries out an approved plan under its leases: records the release, applies it, and undoes it if it fails. A run that
/// is killed leaves only what it has done, and the next one continues from there. See also <see cref="ReleaseRecovery"/>.
/// </summary>
/// <param name="before">The cluster as the plan saw it.</param>
internal sealed class ReleaseRun(DeployContext context, DeployPlan plan, ClusterFacts before,
    DeployOptions options, Leases leases, Registries registries, DepartureRun departures)
{
    private readonly ReleaseStore _store = new(context.Api);
    private readonly VolumeRecordStore _volumes = new(context.Api, context.NewId);
    private readonly ClusterReader _reader = new(context, plan.Project);
    private readonly ProjectWriter _writer = new(context, plan.Project, leases, registries);
    private readonly UntriedVolumes _untried = new(context, plan, before, leases, options.Timeout);
    private readonly FileMoving _files = new(plan, before, options.Volumes, leases);
    private readonly RouteCheck _routes = new(context, plan.Project, leases);
    private ReleaseHistory _releases = before.Releases;

    /// <returns>The plan, with the number of the release that runs now.</returns>
    /// <exception cref="DeployFailedException">It has failed.</exception>
    public async Task<DeployPlan> RunAsync(CancellationToken cancellation)
    {
        foreach (var job in plan.RunningMigrations)
            await UntilEndedAsync(job, cancellation);
        if (options.ChecksRoutes)
            await _routes.BeginAsync(KeptRoute.Of(plan, before), cancellation);
        var release = await BeginAsync(cancellation);
        CommandException? unrelated;
        try
        {
            await departures.BeginAsync();
            await _untried.BeginAsync(cancellation);
            unrelated = await ApplyAsync(cancellation);
            if (unrelated is null)
                await _untried.PassAsync();
            await _routes.EndAsync(cancellation);
            await departures.PassAsync();
            var left = plan.LeftUnfinished;
            if (release is not null)
                await SaveAsync(
                    release with { Outcome = Release.Succeeded, IsMixed = left.Count > 0, Left = left }, CancellationToken.None);
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            throw await UndoAsync(release, e, cancellation);
        }
        await PruneAsync();
        var number = _releases.Current!.Number;
        if (unrelated is null)
            return plan with { Number = number, RouteWait = _routes.Elapsed };
        throw new DeployFailedException($"{unrelated.Message}, so release {number} stays deployed")
        {
            Details = unrelated.Details,
            IsDeployed = true,
        };
    }

    private async Task UntilEndedAsync(Types.Service job, CancellationToken cancellation)
    {
        var (wait, name) = (new TaskWait(context, options.Timeout, leases), job.Spec.Name);
        // See StockJobs.
        var stop = before.HasSkepManagers || job.Spec.IsGlobal() ? $"rm {name}" : $"scale -d {name}=0";
        while ((await wait.NextAsync(() => context.Api.TasksOfAsync([job.ID], cancellation), cancellation)).Any(task => task.IsRunning()))
        {
            wait.ShowOrFail($"waiting until the last run of {name} has ended",
                $"the job {name} is still running, so nothing was changed. Try again when it has ended, or stop it: docker service {stop}");
        }
    }

    /// <returns>Null if the current release only needs to be waited for.</returns>
    private async Task<Release?> BeginAsync(CancellationToken cancellation)
    {
        foreach (var killed in _releases.All.Where(release => release.Outcome == Release.Deploying))
            await SaveAsync(killed with { Outcome = Release.Interrupted, IsMixed = true }, cancellation);
        foreach (var adopted in plan.Adopted)
            await CreateAsync(adopted, ReleaseContent.Write(adopted.Content!), cancellation);
        // Only now is it known which jobs do not end. See Release.RunningJobs.
        var servers = before.Services.Except(plan.RunningMigrations).Where(before.IsRunningJob)
            .Select(service => service.Spec.Name).ToList();
        if (_releases.Current is { } current && current == _releases.Latest && servers.Except(current.RunningJobs).Any())
            await SaveAsync(current with { RunningJobs = servers }, cancellation);
        foreach (var volume in plan.Volumes.Where(volume => volume is { ChangesRecord: true, IsAbandoned: false }))
        {
            await leases.KeepAsync(cancellation);
            await _volumes.WriteAsync(volume.Name, volume.NewRecord, cancellation);
        }

        var keep = options.KeepReleases ?? _releases.Latest?.Keep ?? ReleaseHistory.DefaultKeep;
        if (!plan.IsNewRelease && !plan.HasChanges && keep == _releases.Latest?.Keep)
            return null;
        var isSame = ReleaseContent.AreEqual(_releases.Current?.Content, plan.Record)
            || (plan.Adopted.Count > 0 && !plan.HasChanges);
        var release = new Release(plan.Project, _releases.NextNumber)
        {
            Action = plan.Restores is null ? Release.Deploy : Release.Rollback,
            Restored = plan.Restores?.Number ?? 0,
            // Rolling back to the same specs would do nothing, and a second rollback goes further back.
            Previous = plan.Restores?.Previous ?? (isSame ? _releases.Current?.Previous : _releases.Current?.Number) ?? 0,
            // An admin does not vouch for content that is copied from another release.
            Writer = (plan.Restores ?? (plan.Release.IsPartial ? _releases.Current : null))?.Writer ?? "",
            User = context.User,
            Time = context.Clock.GetUtcNow(),
            Commit = plan.Restores?.Commit ?? options.Commit,
            Keep = keep,
            RunningJobs = plan.Restores?.RunningJobs ?? [],
            Containers = plan.Containers,
            Notes = PlanNotes.ToRemember(plan),
            Content = plan.Record,
        };
        var journal = ReleaseJournal.Of(plan, before, release.Time.ToUnixTimeSeconds(), options.IsTakeover);
        // Whatever the clocks say, no service may seem to have been written by this release already.
        while (before.Services.Any(journal.HasWritten))
            journal = journal with { Began = journal.Began + 1 };
        _writer.Began = journal.Began;
        var data = ReleaseContent.Write(plan.Record, journal);
        await leases.NoteReleaseAsync(LeaseLabels.DigestOf(data), cancellation);
        await CreateAsync(release, data, cancellation);
        _writer.Removing = NoteRemovalAsync;
        return release;
    }

    private Task NoteRemovalAsync(string service) =>
        before.FindService(service) is not null && _releases.Latest is { } release && !release.Removed.Contains(service)
            ? SaveAsync(release with { Removed = [.. release.Removed, service] }, CancellationToken.None)
            : Task.CompletedTask;

    private async Task<CommandException?> ApplyAsync(CancellationToken cancellation)
    {
        foreach (var manager in plan.Managers)
        {
            await leases.KeepAsync(cancellation);
            await DrainedNodes.UseAgainAsync(context.Api, manager.Id, cancellation);
        }
        foreach (var step in plan.Replicas)
            await new ReplicaRun(context, leases, options.Timeout).RunAsync(step, cancellation);
        await _writer.CreateObjectsAsync(plan, cancellation);
        return await new Rollout(context, plan, before, _writer, leases, options.Timeout, _untried, _files).RunAsync(cancellation);
    }

    private async Task<DeployFailedException> UndoAsync(Release? release, Exception failure, CancellationToken cancellation)
    {
        var isInterrupted = failure is OperationCanceledException;
        var (reason, details) =
            (isInterrupted ? "interrupted" : failure.Message.TrimEnd('.'), (failure as CommandException)?.Details ?? []);
        try
        {
            if (failure is LeaseLostException lost)
                throw lost;
            var ended = release is null ? null : release with
            {
                Outcome = isInterrupted ? Release.Interrupted : Release.Failed,
                SkippedJobs = [.. plan.Services.Where(step => step.Wanted.RunsOnce).Select(step => step.Name).Except(_writer.Written)],
            };
            if (ended is not null)
                await SaveAsync(ended with { IsMixed = true, Removed = _releases.Latest!.Removed }, CancellationToken.None);
            var damaged = await _untried.FailAsync(cancellation);
            await departures.FailAsync(before, _writer, _files.Kept);
            await RestoreAsync(waits: !isInterrupted && !cancellation.IsCancellationRequested);
            // What ran before may itself have been half a release.
            if (ended is not null && before.Releases.Latest?.IsUnfinished != true && departures.Kept.Count == 0 && !_files.Kept.Any())
                await SaveAsync(ended, CancellationToken.None);
            await PruneAsync();
            var after = await ReadAsync(_releases.Current?.Content ?? plan.Release);
            var state = UndoResult.Of(plan.Project, before, after);
            return new(string.Join(". ", [reason, state.Text, .. await departures.EndUndoAsync(after), .. _files.Notes, .. damaged]))
            {
                Details = details,
                Differences = state.Differences,
                Cause = reason,
                HasCrashedOnData = failure is ServiceFailedException { HasCrashed: true, Step.Wanted.Data.Count: > 0 },
            };
        }
        catch (CommandException e)
        {
            List<string> unknown =
            [
                .. before.Services.Select(service => service.Spec.Name).Union(_writer.Written)
                    .Union(_releases.Current?.Content?.Services.Select(service => service.Name) ?? [])
                    .Order(StringComparer.Ordinal),
            ];
            var state = e is LeaseLostException
                ? $"This command has lost its lock, and changes nothing more. To see what runs: skep releases {plan.Project}"
                : $"Not rolled back: {e.Message.TrimEnd('.')}";
            return new($"{reason}. {state}. Check these services, or deploy again: {string.Join(", ", unknown)}")
            {
                HasLostLease = e is LeaseLostException,
                Details = details,
                Differences = unknown,
            };
        }
    }

    private async Task RestoreAsync(bool waits)
    {
        var kept = departures.Kept;
        var undone = _writer.Written.Except(departures.Staying(before)).Except(_files.Kept).ToHashSet();
        foreach (var volume in plan.Volumes.Where(volume => volume is { ChangesRecord: true, IsAbandoned: true }
            && !kept.Exists(change => change.Step.Wanted.Data.Contains(volume.Name))))
        {
            await leases.KeepAsync(CancellationToken.None);
            await _volumes.WriteAsync(volume.Name, volume.OldRecord, CancellationToken.None);
        }
        if (undone.Count > 0)
        {
            context.Progress.Report($"rolling back {plan.Project}");
            var cluster = await ReadAsync(plan.Release);
            var undo = Planner.PlanUndo(plan, before, undone, cluster);
            await new Rollout(context, undo, cluster, _writer, leases, options.Timeout).UndoAsync(waits);
        }
        if (before.Services.Count == 0)
            await _writer.RemoveNetworksAsync(plan.Networks);
        foreach (var manager in plan.Managers)
            await DrainAgainAsync(manager.Id);
    }

    /// <summary>Drains a manager that this run has activated, unless a service that stays needs it or has data there.</summary>
    private async Task DrainAgainAsync(string id)
    {
        var services = await context.Api.Services.ListAsync(CancellationToken.None);
        var needed = NodeTraits.NeededManagers(
            before.Nodes.Select(NodeTraits.Of), services.Select(service => service.Spec.Constraints()));
        if (needed.Any(manager => manager.Id == id))
            return;
        var guard = new NodeGuard();
        var costs = await guard.CostsAsync(
            context.Api, new Dictionary<string, NodeAction> { [id] = NodeAction.Drain }, CancellationToken.None);
        if (costs.Any(cost => cost.Data.Any(data => data is { Evidence: DataEvidence.Current, Service.Length: > 0 }))
            || NodeCost.Refusal(costs, guard.Abandoned) is not null)
            return;
        await leases.KeepAsync(CancellationToken.None);
        if ((await context.Api.Nodes.FindAsync(id, CancellationToken.None))?.Spec.Availability == "active")
            await new NodeDrain(context.Api, guard, context.Clock, context.Progress.Waiting).DrainAsync(id, isSpare: true, CancellationToken.None);
    }

    private Task<ClusterFacts> ReadAsync(Deployment deployment) => _reader.ReadWithAllNodesAsync(deployment, CancellationToken.None);

    private async Task PruneAsync()
    {
        try
        {
            await new Pruning(context, plan.Project, leases).RunAsync(_releases, CancellationToken.None);
        }
        catch (CommandException e)
        {
            context.Progress.Report($"note: old releases were not removed; the next deployment retries: {e.Message}");
        }
    }

    private async Task CreateAsync(Release release, byte[] data, CancellationToken cancellation)
    {
        await leases.KeepAsync(cancellation);
        await _store.CreateAsync(release, data, cancellation);
        _releases = _releases.With(release);
    }

    private async Task SaveAsync(Release release, CancellationToken cancellation)
    {
        await leases.KeepAsync(cancellation);
        await _store.UpdateAsync(release, cancellation);
        _releases = _releases.With(release);
    }
}
