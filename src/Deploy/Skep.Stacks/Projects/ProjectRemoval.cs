using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Checks;
using Skep.Planning.Projects;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Stacks.Projects;

/// <summary>What skep down removes.</summary>
/// <param name="Volumes">Empty unless they are to be removed.</param>
public sealed record RemovalPlan(
    ClusterFacts Cluster, IReadOnlyList<ProjectObject> Objects, IReadOnlyList<ProjectVolume> Volumes)
{
    public IEnumerable<ProjectVolume> RemovedVolumes => Volumes.Where(volume => volume.KeptBecause is null);

    /// <summary>The IDs of removed services whose tasks still run, as after an interrupted removal.</summary>
    public IEnumerable<string> Stopping => Cluster.Tasks
        .Where(tasks => tasks.Any(task => !task.HasEnded() && Cluster.FindNode(task.NodeID)?.Status.State == NodeState.Ready))
        .Select(tasks => tasks.Key)
        .Except(Cluster.Services.Concat(Cluster.Others).Select(service => service.ID));

    /// <summary>The services of other projects whose affinity rules require one that is removed.</summary>
    public IEnumerable<(string Service, string Required)> Dependents =>
        from other in Cluster.Others
        from rule in Docker.AffinityRule.Of(other.Spec.Labels)
        where rule.Kind == Docker.AffinityRule.Require
        let names = rule.NamesIn(other.Spec.Labels?.GetValueOrDefault(Docker.DockerLabels.Stack) ?? "")
        where !Cluster.Others.Any(service => names.Contains(service.Spec.Name))
        from removed in Cluster.Services
        where names.Contains(removed.Spec.Name)
        select (other.Spec.Name, removed.Spec.Name);

    public bool IsEmpty => Cluster.Services.Count + Objects.Count == 0 && !Stopping.Any()
        && !RemovedVolumes.Any(volume => volume.Copies.Count > 0 || Cluster.VolumeRecords.ContainsKey(volume.Name));
}

/// <summary>Removes one project. Its releases stay, so a rollback can bring it back.</summary>
/// <param name="timeout">How long to wait for a lease, and for tasks to stop.</param>
public sealed class ProjectRemoval(DeployContext context, string project, INodeEngines engines, TimeSpan timeout)
{
    private static readonly TimeSpan NetworkTimeout = TimeSpan.FromSeconds(20);

    private readonly DockerApi _api = context.Api;
    private readonly ProjectReader _reader = new(context.Api, project);

    public IVolumeRemover? WithoutSsh { get; init; }

    public async Task<RemovalPlan> PlanAsync(bool removesVolumes, CancellationToken cancellation)
    {
        var plan = await ReadAsync(removesVolumes, new Dictionary<string, VolumeSearch>(), cancellation);
        if (plan.Cluster.Permit != Docker.Access.Permit.All && plan.RemovedVolumes.FirstOrDefault(volume => volume.IsReplicated) is { } one)
        {
            throw new CommandException($"{one.Name} is replicated, so only an admin can delete it. Nothing was changed. "
                + $"Leave out --volumes, or as an admin, run: skep down -p {project} --volumes");
        }
        if (plan.Cluster.Permit.IsConfined)
            return await PlanThroughManagerAsync(plan, removesVolumes, cancellation);
        if (!plan.RemovedVolumes.Any())
            return plan;
        await using var leases = new Leases(context, "");
        var searches = await new VolumeProbe(context, leases)
            .SearchAsync([.. plan.RemovedVolumes.Select(volume => volume.Name)], plan.Cluster, cancellation);
        return await ReadAsync(removesVolumes, searches, cancellation);
    }

    /// <returns>Why volumes could not be removed, by volume.</returns>
    public async Task<IReadOnlyDictionary<string, string>> RunAsync(RemovalPlan approved, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(approved);
        await using var leases = new Leases(context, "skep down");
        await leases.LockProjectAsync(project, timeout, cancellation);
        var volumes = approved.Cluster.Services.SelectMany(service => service.Spec.RecordedVolumes())
            .Concat(approved.RemovedVolumes.Select(volume => volume.Name));
        await leases.LockVolumesAsync(volumes, timeout, cancellation);

        var plan = await ReadAsync(approved.Volumes.Count > 0, approved.Cluster.VolumeSearches, cancellation);
        static IEnumerable<string> Deletions(RemovalPlan plan) => plan.RemovedVolumes
            .SelectMany(volume => volume.Copies.Select(copy => $"{volume.Name} {copy.NodeId}").Append(volume.Name));
        if (Deletions(plan).Except(Deletions(approved)).Any())
            throw new CommandException($"the volumes of {project} have changed meanwhile, so nothing was removed. Try again");

        await RemoveServicesAsync(plan.Cluster, leases, cancellation);
        // The health report would go on blaming that release for the missing services.
        if (await new ReleaseStore(_api).ReadAsync(project, cancellation) is { Latest: { } last } && last.Outcome != Release.Succeeded
            && (last.Removed.Count > 0 || last.Doubt != RecoveryDoubt.None))
            await new ReleaseStore(_api).UpdateAsync(last with { Removed = [], Doubt = RecoveryDoubt.None }, cancellation);
        await UntilStoppedAsync([.. plan.Stopping], "the containers of removed services", leases, cancellation);
        foreach (var one in plan.Objects)
            await RemoveAsync(one, leases, cancellation);
        await using var renewal = leases.Renew(cancellation);
        return await new VolumeRemoval(context, project, engines, WithoutSsh).RunAsync(plan, renewal.Token);
    }

    /// <exception cref="CommandException">The user's role could not finish the removal.</exception>
    private async Task<RemovalPlan> PlanThroughManagerAsync(
        RemovalPlan plan, bool removesVolumes, CancellationToken cancellation)
    {
        var permit = plan.Cluster.Permit;
        var command = permit.AsAdmin($"skep down -p {project}{(removesVolumes ? " --volumes" : "")}");
        CommandException Refusal(string reason, string remedy) =>
            new($"cannot remove {project}: {reason}. Nothing was changed. {remedy}");
        var request = new Types.AdmissionRequest
        {
            Removed = [.. plan.Cluster.Services.Select(service => service.Spec.Name)],
            Configs = [.. plan.RemovedVolumes.Select(volume => RoleChecks.RecordOf(volume.Name))],
        };
        if (await _api.PreviewAsync(request, cancellation) is { } admission
            && admission.Refusals.Concat(admission.ObjectRefusals).FirstOrDefault().Value is { } refused)
            throw Refusal(refused, $"As an admin, run: {command}");
        if (!plan.RemovedVolumes.Any())
            return plan;
        try
        {
            return await ReadAsync(removesVolumes,
                await new ManagerVolumes(context, project).SearchAsync(plan, cancellation), cancellation);
        }
        catch (CommandException e)
        {
            // In a namespace, an admin takes the same way.
            throw Refusal(e.Message, permit.Namespace.Length > 0
                ? "To keep the volumes, leave out --volumes"
                : $"Leave out --volumes, or as an admin, run: {command}");
        }
    }

    private async Task<RemovalPlan> ReadAsync(
        bool removesVolumes, IReadOnlyDictionary<string, VolumeSearch> searches, CancellationToken cancellation)
    {
        var services = await _reader.ServicesAsync(cancellation);
        var all = await _api.Services.ListAsync(cancellation);
        var store = new ReleaseStore(_api);
        var cluster = new ClusterFacts
        {
            Services = [.. services.OrderBy(service => service.Spec.Name, StringComparer.Ordinal)],
            Others = [.. all.ExceptBy(services.Select(service => service.ID), service => service.ID)],
            Tasks = await _reader.TasksAsync(cancellation),
            Nodes = await _api.Nodes.ListAsync(cancellation),
            Releases = await store.ReadAsync(project, cancellation),
            VolumeRecords = await new VolumeRecordStore(_api).ReadAllAsync(cancellation),
            VolumeSearches = searches,
            HasSkepManagers = await _api.IsSkepAsync(cancellation),
            Permit = await _api.PermitAsync(cancellation),
        };
        var volumes = removesVolumes ? ProjectVolume.Of(project, cluster, await store.ReadAllAsync(cancellation)) : [];
        return new(cluster, await _reader.ObjectsAsync(cancellation), volumes);
    }

    /// <summary>As in Compose, a service stops before those that it depends on.</summary>
    private async Task RemoveServicesAsync(ClusterFacts cluster, Leases leases, CancellationToken cancellation)
    {
        WantedService? Released(Types.Service service) => cluster.Releases.Current?.FindService(service.Spec.Name);
        for (var left = cluster.Services.ToList(); left.Count > 0;)
        {
            var needed = left.SelectMany(service => Released(service)?.After.Keys ?? []).ToHashSet();
            var next = left.FindAll(service => !needed.Contains(Released(service)?.Key ?? "")) is [_, ..] free
                ? free
                : [.. left];
            foreach (var service in next)
            {
                if (!cluster.HasSkepManagers)
                    await new StockJobs(context, leases, timeout).StopAsync(service, cancellation);
                await leases.KeepAsync(cancellation);
                await _api.Services.EnsureDeletedAsync(service.ID, cancellation);
                left.Remove(service);
            }
            var names = string.Join(", ", next.Select(service => service.Spec.Name));
            await UntilStoppedAsync([.. next.Select(service => service.ID)], names, leases, cancellation);
            foreach (var service in next.Where(service => !service.Spec.IsFileService()))
                context.Progress.Report($"removed {service.Spec.Name}");
        }
    }

    /// <param name="services">Their IDs.</param>
    private async Task UntilStoppedAsync(List<string> services, string title, Leases leases, CancellationToken cancellation)
    {
        for (var wait = new TaskWait(context, timeout, leases); services.Count > 0;)
        {
            var tasks = await wait.NextAsync(() => _reader.TasksAsync(cancellation), cancellation);
            var active = services.SelectMany(id => tasks[id]).Where(task => !task.HasEnded()).ToList();
            // A lost node reports nothing.
            if ((await _reader.NodesAsync(active, cancellation))
                .FirstOrDefault(node => node.Status.State == NodeState.Ready) is not { } node)
                return;
            var container = active.First(task => task.NodeID == node.ID).Status.ContainerStatus?.ContainerID;
            var remedy = container is [_, ..] ? $", or first run on {node.Description.Hostname}: docker stop {container}" : "";
            wait.ShowOrFail($"stopping {title}",
                $"{title} did not stop within {timeout.TotalSeconds:0} s. Run the command again to continue{remedy}");
        }
    }

    private async Task RemoveAsync(ProjectObject one, Leases leases, CancellationToken cancellation)
    {
        for (var began = context.Clock.GetTimestamp(); ; await leases.PauseAsync(cancellation))
        {
            try
            {
                await leases.KeepAsync(cancellation);
                await one.EnsureDeletedAsync(_api, cancellation);
                return;
            }
            catch (DockerException e) when (e.IsInUse)
            {
                // The managers forget a stopped task a moment later. A service of another project stays.
                if (e.Error == DockerError.InUseByService || context.Clock.GetElapsedTime(began) > NetworkTimeout)
                {
                    context.Progress.Report($"note: the {one.Kind} {one.Name} was kept: {e.Message}");
                    return;
                }
            }
        }
    }
}
