using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>Records which storage the services of a deployment have left, and keeps its undo from returning there.</summary>
internal sealed class DepartureRun(DeployContext context, DeployPlan plan, DeployOptions options, Leases leases)
{
    /// <summary>A file's time is by the clock of its node or file server, and a task's by the leader's.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(2);

    private readonly VolumeRecordStore _store = new(context.Api, context.NewId);
    private readonly ClusterReader _reader = new(context, plan.Project);
    private readonly List<string> _recorded = [];
    private readonly List<StorageChange> _served = [];

    /// <summary>The changes that the undo leaves as they are.</summary>
    public List<StorageChange> Kept { get; } = [];

    /// <summary>Lets tasks start on the storage that a restored state has blocked, since the user has chosen it.</summary>
    public Task BeginAsync() => WriteAsync(plan.Departures.Where(IsBlockedReturn));

    public Task PassAsync() => WriteAsync(plan.Departures.Where(step => !IsBlockedReturn(step)));

    /// <summary>For a deployment that is about to be undone: finds the services that have written to their new storage.</summary>
    /// <param name="before">The cluster as the plan saw it.</param>
    /// <param name="staying">The services that the undo leaves alone anyway.</param>
    public async Task FailAsync(ClusterFacts before, ProjectWriter writer, IEnumerable<string> staying)
    {
        foreach (var storage in plan.StorageChanges.GroupBy(change => change.To.Source))
        {
            var changes = storage.Where(change => writer.Written.Except(staying).Contains(change.Step.Name)).ToList();
            if (changes.Count == 0 || !await HasTakenWritesAsync(changes, writer))
                continue;
            _served.AddRange(changes);
            Kept.AddRange(changes.Where(change =>
                before.FindService(change.Former.Name)?.Spec.TaskTemplate.Writes(change.From.Source) == true));
        }
    }

    /// <summary>The services that the undo leaves alone: the kept ones, and any that would be second writers of their data.</summary>
    /// <param name="before">The cluster as the plan saw it.</param>
    public HashSet<string> Staying(ClusterFacts before)
    {
        IEnumerable<string> Planned(string name) =>
            plan.Services.FirstOrDefault(step => step.Name == name)?.Spec.TaskTemplate.WrittenSources() ?? [];
        var staying = Kept.SelectMany(change => new[] { change.Step.Name, change.Former.Name }).ToHashSet();
        for (var known = 0; known < staying.Count;)
        {
            known = staying.Count;
            var taken = staying.SelectMany(Planned).ToHashSet();
            staying.UnionWith(before.Services.Select(service => service.Spec)
                .Where(spec => taken.Overlaps(spec.TaskTemplate.WrittenSources().Except(Planned(spec.Name)))).Select(spec => spec.Name));
        }
        return staying;
    }

    /// <param name="cluster">After the undo.</param>
    /// <returns>A sentence for each service that stays on its new storage.</returns>
    public async Task<IEnumerable<string>> EndUndoAsync(ClusterFacts cluster)
    {
        var specs = cluster.Services.Select(service => service.Spec).ToList();
        await WriteAsync(Departures.Of(plan.Project, _served, specs, _served.Select(change => change.To), cluster));
        return Kept.Select(change =>
            $"{change.Step.Name} was not rolled back, because {change.To.Source} may have writes that {change.From.Source} lacks. "
            + $"To keep them, deploy again. To return without them: skep rollback {plan.Project} "
            + $"{PlanOptions.AbandonOption} {ShellWord.Quote(change.To.Source)}");
    }

    /// <summary>Tells the nodes, once the leases are no longer needed. For a user who cannot, the leader does that.</summary>
    public async Task StampAsync(CancellationToken cancellation)
    {
        if (_recorded.Count == 0 || options.Volumes is not { } access || cancellation.IsCancellationRequested)
            return;
        await leases.ReleaseAsync();
        await access.ConfirmAsync(_recorded, cancellation);
    }

    private static bool IsBlockedReturn(DepartureStep step) => step is { Left: null, Record.Doubt: VolumeDoubt.Left };

    /// <summary>Only while the services are stopped can their storage prove that it has taken no write.</summary>
    private async Task<bool> HasTakenWritesAsync(List<StorageChange> changes, ProjectWriter writer)
    {
        var cluster = await _reader.ReadWithAllNodesAsync(plan.Release, CancellationToken.None);
        var tasks = changes.SelectMany(change => change.ServingTasks(cluster, writer.Ready.Contains(change.Step.Name))).ToList();
        if (tasks.Count == 0)
            return false;
        var services = changes.Select(change => cluster.FindService(change.Step.Name)).OfType<Types.Service>().Distinct().ToList();
        if (services.Exists(service => service.Spec.Mode.Replicated is null || Labels.HasAutomaticReplicas(service.Spec.Labels))
            || await MayHaveChangedAsync(changes[0].To, tasks, cluster))
            return true;

        foreach (var service in services)
            await ScaleAsync(service, 0, writer, cluster);
        if (await HaveStoppedAsync(services) && !await MayHaveChangedAsync(changes[0].To, tasks, cluster))
            return false;
        foreach (var service in services)
            await ScaleAsync(service, service.Spec.Replicas(), writer, cluster);
        return true;
    }

    private async Task<bool> MayHaveChangedAsync(Types.Mount storage, List<Types.Task> tasks, ClusterFacts cluster)
    {
        if (options.Volumes is not { } access || tasks.Min(task => task.CreatedAt?.ToDateTimeOffset()) is not { } began)
            return true;
        await using var renewal = leases.Renew(CancellationToken.None);
        foreach (var node in tasks.Select(task => task.NodeID).Distinct().Select(cluster.FindNode))
        {
            if (node?.TakesTasks() != true || await access.MayHaveChangedAsync(storage, node, began - ClockTolerance, renewal.Token))
                return true;
        }
        return false;
    }

    private async Task ScaleAsync(Types.Service service, ulong? replicas, ProjectWriter writer, ClusterFacts cluster)
    {
        var spec = ServiceSpecs.Copy(service.Spec);
        spec.Mode.Replicated!.Replicas = replicas;
        var present = await context.Api.Services.FindAsync(service.ID, CancellationToken.None);
        await writer.UpdateAsync(present ?? service, spec, restartsTasks: false, cluster, CancellationToken.None);
    }

    private async Task<bool> HaveStoppedAsync(List<Types.Service> services)
    {
        for (var wait = new TaskWait(context, options.Timeout, leases); !wait.HasTimedOut;)
        {
            var tasks = await wait.NextAsync(() => _reader.AllTasksAsync(CancellationToken.None), CancellationToken.None);
            if (!tasks.Any(task => services.Exists(service => service.ID == task.ServiceID) && task.NodeID is [_, ..] && !task.HasEnded()))
                return true;
            context.Progress.Waiting($"stopping {string.Join(", ", services.Select(service => service.Spec.Name))}");
        }
        return false;
    }

    /// <summary>The releases know the same, so a failure here does not fail the deployment.</summary>
    private async Task WriteAsync(IEnumerable<DepartureStep> steps)
    {
        foreach (var step in steps)
        {
            var name = step.Record.Volume;
            try
            {
                await leases.LockVolumesAsync([name], options.Timeout, CancellationToken.None);
                await leases.KeepAsync(CancellationToken.None);
                var (volumes, storage) = await _store.ReadBothKindsAsync(CancellationToken.None);
                var present = (step.Record.Source is null ? volumes : storage).GetValueOrDefault(name);
                if (step.ApplyTo(present, context.Clock.GetUtcNow()) is not { } record)
                    continue;
                await _store.WriteAsync(name, record, CancellationToken.None);
                _recorded.Add(name);
            }
            catch (CommandException e) when (e is not LeaseLostException)
            {
                context.Progress.Report($"note: cannot record whether {step.Record.Source ?? name} has current data ({e.Message}). "
                    + "After a restore of the cluster's state, deploy the current Compose file");
            }
        }
    }
}
