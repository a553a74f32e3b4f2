using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Checks;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>
/// Observes as much as the plan needs: little for an unchanged project, and nodes and managers for a changed one.
/// </summary>
internal sealed class PlanLoop(DeployContext context, string project, DeployOptions options, Leases leases, Registries registries)
{
    /// <summary>Release 0.2.0 stops services for a backup without a lease, usually for less than this.</summary>
    private static readonly TimeSpan PauseTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromMinutes(2);

    private readonly ClusterReader _reader = new(context, project);
    private readonly Dictionary<string, VolumeSearch> _searches = [];
    private readonly Dictionary<(string Owner, string Standby), TimeSpan?> _roundTrips = [];
    private int _searchedBeforeRelease;
    private bool _hasResumed;

    /// <summary>The services that a volume command has stopped. The last plan assumes that they run again.</summary>
    public IReadOnlyList<Types.Service> Paused { get; private set; } = [];

    /// <summary>For an approved plan: starts <see cref="Paused"/>, unless their command still runs.</summary>
    /// <returns>Whether there were any, so that the plan must be made again.</returns>
    public async Task<bool> ResumeAsync(CancellationToken cancellation)
    {
        _hasResumed = Paused.Count > 0;
        if (!_hasResumed)
            return false;
        await leases.ReleaseAsync();
        var volumes = Paused.SelectMany(service => service.Spec.MountedData());
        await options.Volumes!.ResumeAsync(volumes.ToHashSet(), cancellation);
        return true;
    }

    /// <param name="restores">The release that a rollback restores; null for a deployment.</param>
    public async Task<(DeployPlan Plan, ClusterFacts Cluster)> PlanAsync(
        Deployment deployment, Release? restores, CancellationToken cancellation)
    {
        var planOptions = new PlanOptions
        {
            AbandonedVolumes = FolderRules.WithNames(options.AbandonedVolumes, deployment),
            Restores = restores,
            Replacement = options.Replacement,
            Timeout = options.Timeout,
            GitOpsCommit = options.IsGitOps ? options.Commit : null,
        };
        var cluster = options.Replacement?.ApplyTo(await _reader.ReadAsync(deployment, cancellation))
            ?? await ReadUnpausedAsync(deployment, cancellation);
        cluster = cluster with { Networks = [.. cluster.Networks.Where(one => !options.ReplacedNetworks.Contains(one.Id))] };
        if (restores is null && !deployment.IsAddon)
        {
            var tags = ImageDigests.ToResolve(deployment, cluster, all: !options.IsGitOps);
            cluster = cluster with { Images = await registries.ResolveAsync(tags, cancellation) };
        }
        var plan = Planner.Plan(deployment, cluster, planOptions);
        if (plan is { IsEmpty: true, HasRecords: false, VolumesToSearch: [] } && !plan.Refusals.Any()
            && !plan.Services.Any(step => step.IsStranded))
            return (plan, cluster);

        if (_searchedBeforeRelease != cluster.Releases.NextNumber)
            _searches.Clear();
        _searchedBeforeRelease = cluster.Releases.NextNumber;
        cluster = await _reader.WithAllNodesAsync(cluster, cancellation) with { VolumeSearches = _searches, RoundTrips = _roundTrips };
        plan = await SearchAndPlanAsync(deployment, cluster, planOptions, cancellation);
        if ((plan.Refusals.Any() || _searches.Count > 0) && options.Volumes is { } access)
        {
            var finding = new CopyInspection(access, cluster, _searches)
                .FindAsync(plan, volume => Planner.Plan(deployment, cluster, planOptions.WithEmpty([volume])), cancellation);
            await using (leases.Renew(cancellation))
                planOptions = planOptions.WithEmpty(await finding);
            plan = await SearchAndPlanAsync(deployment, cluster, planOptions, cancellation);
        }
        if (!cluster.HasSkepManagers || !plan.HasChanges || plan.Refusals.Any())
            return (plan, cluster);
        if (await MeasureLinksAsync(plan, cluster, cancellation))
            plan = Planner.Plan(deployment, cluster, planOptions);
        var request = RoleChecks.RequestOf(plan);
        request.Proven = ReleaseProofs.ServicesOf(plan, cluster.Releases);
        if (await context.Api.PreviewAsync(request, cancellation) is not { } admission)
        {
            // The managers check each write again, but only with this user's permissions.
            return restores is { Writer.Length: > 0 } && cluster.Permit.Role == Docker.Access.Role.Admin
                ? throw new CommandException($"cannot roll back {project}: no admin has written release {restores.Number}, "
                    + "and the managers cannot check it. Deploy its Compose file instead")
                : (plan, cluster);
        }
        cluster = cluster with { Admission = admission };
        return (Planner.Plan(deployment, cluster, planOptions), cluster);
    }

    private async Task<DeployPlan> SearchAndPlanAsync(
        Deployment deployment, ClusterFacts cluster, PlanOptions planOptions, CancellationToken cancellation)
    {
        DeployPlan plan;
        while ((plan = Planner.Plan(deployment, cluster, planOptions)).VolumesToSearch.Except(_searches.Keys).ToList() is [_, ..] unknown)
        {
            foreach (var (volume, search) in await new VolumeProbe(context, leases).SearchAsync(unknown, cluster, cancellation))
                _searches[volume] = search;
        }
        return plan;
    }

    /// <returns>Whether it has measured any.</returns>
    private async Task<bool> MeasureLinksAsync(DeployPlan plan, ClusterFacts cluster, CancellationToken cancellation)
    {
        var links = plan.Replicas.Where(step => !cluster.Replications.ContainsKey(step.Volume))
            .Select(step => (Owner: step.Owner.Id, Standby: step.Standby.Id)).Except(_roundTrips.Keys).ToList();
        if (links.Count == 0 || options.Volumes is not { } access)
            return false;
        await using var renewal = leases.Renew(cancellation);
        foreach (var link in links)
        {
            var address = cluster.FindNode(link.Standby)!.Spec.Labels![ReplicaLabels.Address];
            _roundTrips[link] = await access.PingAsync(cluster.FindNode(link.Owner)!, address, cancellation);
        }
        return true;
    }

    /// <summary>A deployment would start a service while its data is being copied, or before its record is confirmed.</summary>
    private async Task<ClusterFacts> ReadUnpausedAsync(Deployment deployment, CancellationToken cancellation)
    {
        var access = _hasResumed ? null : options.Volumes;
        Paused = [];
        for (var began = context.Clock.GetTimestamp(); ; await leases.PauseAsync(cancellation))
        {
            var cluster = await _reader.ReadAsync(deployment, cancellation);
            var paused = deployment.Services.SelectMany(service => service.Data).SelectMany(cluster.UsersOf).Where(_ => access is not null)
                .Concat(cluster.Services).Where(service => service.Spec.Labels?.ContainsKey(VolumeLabels.Pause) == true)
                .Distinct().ToList();
            if (paused.Count == 0)
            {
                if (Unconfirmed(deployment, cluster) is not { } record || options.IsDryRun
                    || context.Clock.GetElapsedTime(began) > ConfirmationTimeout)
                    return cluster;
                context.Progress.Waiting(
                    $"waiting until the nodes have confirmed which copy of {record.Source ?? record.Volume} is current");
            }
            else if (access is not null && ResumedServices.In(cluster, paused) is { } resumed)
            {
                Paused = paused;
                return resumed;
            }
            else if (access is not null)
            {
                access = null;
            }
            else
            {
                var state = $"{paused[0].Spec.Name} is stopped while its data is moved, backed up or restored";
                if (context.Clock.GetElapsedTime(began) > PauseTimeout)
                {
                    throw new CommandException($"{state}: try again later. "
                        + "If a skep volume command was interrupted, repeat that command");
                }
                context.Progress.Waiting(state);
            }
        }
    }

    /// <summary>The storage that the deployment would detach counts too, because its services may have left it already.</summary>
    private VolumeRecord? Unconfirmed(Deployment deployment, ClusterFacts cluster) => deployment.Services
        .Select(service => service.Spec).Concat(cluster.Services.Select(service => service.Spec)).SelectMany(spec => spec.Mounts())
        .Where(mount => !options.AbandonedVolumes.Contains(mount.Source)).Select(mount => Departures.RecordOf(project, mount, cluster))
        .Concat(deployment.Services.SelectMany(service => service.Spec.FolderVolumes())
            .Except(FolderRules.WithNames(options.AbandonedVolumes, deployment)).Select(cluster.VolumeRecords.GetValueOrDefault))
        .FirstOrDefault(record => record?.Doubt == VolumeDoubt.Unconfirmed
            && (record.Source is not null || cluster.FindNode(record.NodeId) is { Status.State: not NodeState.Down }));
}
