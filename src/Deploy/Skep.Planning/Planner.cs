using Skep.Planning.Checks;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Planning.Starting;
using Skep.Planning.Volumes;
using Skep.Routes;

namespace Skep.Planning;

/// <summary>Compares a project with the cluster, and decides what a deployment does.</summary>
public static class Planner
{
    public static DeployPlan Plan(Deployment deployment, ClusterFacts cluster, PlanOptions options)
    {
        if (deployment.IsPartial)
            deployment = PartialRelease.LeaveOthers(deployment, cluster);
        // A release of 0.3.0 may have such aliases.
        if (options.Restores is not null)
            deployment = ReleaseProofs.MarkConfigs(ShortNames.OffProxyNetwork(deployment), options.Restores, cluster);
        var findings = new List<Finding>(deployment.Findings);
        var hasEdgeNetwork = cluster.Networks.Any(network => network.Name == EdgeNames.Network);
        // Edges that somebody has stopped leave their network, and stay stopped.
        var startsEdges = deployment.HasAddresses && !hasEdgeNetwork;
        var services = deployment.Services.Select(service => service with { Spec = ServiceSpecs.Copy(service.Spec) }).ToList();
        findings.AddRange(services.SelectMany(service => OldApiFields.Remove(service, cluster)));
        if (hasEdgeNetwork || startsEdges)
            services.ForEach(service => EdgeNetworks.Join(service.Spec));
        findings.AddRange(deployment.IsAddon ? [] : ShortNames.PreferOwn(services, deployment.Inactive, cluster));
        if (options.Restores is null)
            ImageDigests.Apply(services, cluster, all: options.GitOpsCommit is null, findings);
        else
            BackupPolicies.Keep(services.ConvertAll(service => service.Spec), cluster);
        deployment = deployment with { Services = services };

        options = Departures.WithAbandoned(options, deployment, cluster);
        var files = new Databases.FileMoves(deployment, cluster, options);
        findings.AddRange(files.Refusals);
        var placement = VolumePlacement.Of(files.Placed(deployment), cluster, options);
        var replicas = new ReplicaPlan(deployment, cluster);
        replicas.Add(placement);
        var steps = services.ConvertAll(service =>
            ServiceSteps.Of(service, placement.NodeOf(service), cluster, options, pins: !replicas.Places(service)));
        steps = DependentRestarts.Add(steps);
        if (!deployment.IsAddon)
            steps = steps.ConvertAll(step => StartPeriods.Extend(step, options));
        if (options.Restores is null && placement.Volumes.Exists(volume => volume.ReplacesData(options)))
            steps = steps.ConvertAll(step => deployment.Awaits(step.Name) ? ServiceSteps.RunAgain(step) : step);
        List<Service> removed = [.. RemovedBy(deployment, cluster), .. ServersInPlaceOfJobs(steps)];
        steps = StepOrder.Arrange(AffinityOrder.Of(StepOrder.NewFirst(steps), deployment.Name, cluster), removed, cluster)
            .ConvertAll(step => step with { StaysOn = step.RestartsTasks ? UnprotectedHome.Of(step, cluster, cluster) : null });
        var release = RecordedProject.Of(deployment, steps, cluster);
        var adopted = Adoption.ReleasesOf(deployment.Name, cluster);
        var last = adopted is [.., var running] ? running : cluster.Releases.Current;
        var record = release.IsPartial ? PartialRelease.Complete(release, last?.Content, cluster) : release;
        var left = PartialRelease.LeftUnfinished(release, last?.Content, cluster);
        findings.AddRange(left.Select(service => new Finding(service,
            "it stays as an interrupted release has left it. To settle that, deploy the whole project or roll back", IsRefusal: false)));
        var volumes = placement.Volumes
            .Select(volume => deployment.IsAddon || files.Fills(volume) ? volume : FirstStarts.Mark(volume, options));
        var plan = new DeployPlan
        {
            Release = release,
            Record = record,
            Restores = options.Restores,
            Networks = MissingNetworks(deployment, cluster),
            Configs = ToWrite(deployment.Configs, cluster.Configs, cluster, steps, ServiceSpecs.ConfigNames),
            Secrets = ToWrite(deployment.Secrets, cluster.Secrets, cluster, steps, ServiceSpecs.SecretNames),
            Services = steps,
            Removed = removed,
            RunningMigrations = RunningMigrations(deployment, steps, removed, cluster),
            Volumes =
            [
                .. volumes.Concat(DetachedVolumes.Of(deployment, steps, removed, cluster, files.Leaving(options), findings))
                    .Select(volume => volume with { WasEmpty = options.EmptyVolumes.Contains(volume.Name) }),
            ],
            Replicas = replicas.Steps,
            FileMoves = files.All,
            VolumesToSearch = replicas.IsRefused ? [] : placement.ToSearch,
            StartsEdges = startsEdges,
            IsolatedNetwork = deployment.IsAddon ? null : EdgeNetworks.ToAttach(services, cluster),
            IsIsolated = !deployment.IsAddon && EdgeNetworks.IsolatedOf(services, cluster) is not null,
            HasEdges = cluster.Others.Any(service => service.Spec.Name == Routes.EdgeNames.Edge),
            Managers = NeededManagers(steps, startsEdges, cluster),
            Adopted = adopted,
            LeftUnfinished = left,
            KnownNotes = (cluster.Services.Count > 0 ? cluster.Releases.Current?.Notes : null) ?? [],
            IsNewRelease = adopted.Count > 0 || cluster.Releases.Latest != cluster.Releases.Current
                || !left.SequenceEqual(cluster.Releases.Current?.Left ?? [])
                || !ReleaseContent.AreEqual(cluster.Releases.Current?.Content, record),
        };
        plan = Departures.AddTo(plan, cluster);
        // Data finds no node either while a device or a replica's host is missing, and the advice to abandon it would mislead.
        if (!replicas.IsRefused && !steps.Exists(step => GrantChecks.Refuses(step, cluster)))
            findings.AddRange(placement.Findings);
        return plan with { Findings = [.. replicas.Findings, .. findings, .. PlanChecks.Of(plan, cluster, options)] };
    }

    /// <summary>Plans the way back from a failed deployment: the services that it wrote get their former specs.</summary>
    /// <param name="before">The cluster before the deployment.</param>
    /// <param name="written">The names of the services that it created, updated or removed.</param>
    public static DeployPlan PlanUndo(DeployPlan failed, ClusterFacts before, IReadOnlySet<string> written, ClusterFacts cluster)
    {
        var deployment = ToRestore(failed.Project, before, written) with { IsAddon = failed.Release.IsAddon };
        var steps = deployment.Services.Select(service => ServiceSteps.OfUndo(service, before, cluster)).ToList();
        var created = cluster.Services.Where(
            service => written.Contains(service.Spec.Name) && before.FindService(service.Spec.Name) is null).ToList();
        created.AddRange(ServersInPlaceOfJobs(steps));
        // The constraint of the failed deployment must stay until the former task is back, whoever restarts it.
        steps = StepOrder.Arrange(steps, created, cluster).ConvertAll(step => step with { StaysOn = UnprotectedHome.Of(step, before, cluster) });
        // A migration is not stopped halfway, unless it keeps a former service from starting.
        bool MayFinish(Service service) => cluster.IsRunningJob(service) && before.Services.Count > 0
            && !steps.Exists(step => step.RemovesFirst.Contains(service));
        return new()
        {
            Release = deployment,
            Networks = MissingNetworks(deployment, cluster),
            Services = steps,
            Removed = [.. created.Where(service => !MayFinish(service))],
        };
    }

    /// <summary>
    /// A deployer cannot put aliases back on the proxy's network. Once it has moved one, the rest of the project must
    /// follow, or its services would not find each other.
    /// </summary>
    private static Deployment ToRestore(string project, ClusterFacts before, IReadOnlySet<string> written)
    {
        Deployment Snapshot(Func<ServiceSpec, bool> includes) =>
            Adoption.Snapshot(project, before.Services.Select(service => service.Spec).Where(includes), before, keepsPins: true);
        var exact = Snapshot(spec => written.Contains(spec.Name));
        if (before.Permit.Project.Length == 0 || !exact.Services.Any(ShortNames.HasProxyAlias))
            return exact;
        var all = Snapshot(_ => true);
        var moved = ShortNames.OffProxyNetwork(all);
        var changed = moved.Services.Where((service, index) =>
            written.Contains(service.Name) || SpecDiff.Of(all.Services[index].Spec, service.Spec, before).Count > 0);
        return moved with { Services = [.. changed] };
    }

    private static List<Service> RemovedBy(Deployment deployment, ClusterFacts cluster) =>
    [
        .. cluster.Services
            .Where(service => deployment.Services.All(wanted => wanted.Name != service.Spec.Name))
            .Where(service => !deployment.Inactive.Contains(service.Spec.Name))
            .OrderBy(service => service.Spec.Name, StringComparer.Ordinal),
    ];

    /// <summary>A job that is not run again leaves no service in its place.</summary>
    private static IEnumerable<Service> ServersInPlaceOfJobs(List<ServiceStep> steps) =>
        steps.Where(step => step.IsSkipped).Select(step => step.Present).OfType<Service>()
            .Where(service => !service.Spec.IsJob());

    /// <summary>A job that another service waits for is meant to end. Any other may be a server.</summary>
    private static List<Service> RunningMigrations(
        Deployment deployment, List<ServiceStep> steps, List<Service> removed, ClusterFacts cluster)
    {
        var projects = cluster.Releases.All.Select(release => release.Content).OfType<Deployment>().Append(deployment);
        return
        [
            .. steps.Where(step => step.IsChange).Select(step => step.Present).OfType<Service>().Concat(removed)
                .Where(cluster.IsRunningJob)
                .Where(job => projects.Any(project => project.Awaits(job.Spec.Name))),
        ];
    }

    private static List<NetworkCreateRequest> MissingNetworks(Deployment deployment, ClusterFacts cluster) =>
        [.. deployment.Networks.Where(network => cluster.Networks.All(present => present.Name != network.Name))];

    /// <summary>A release has no secret's content. The managers refuse a rollback that gives an unproven one host access.</summary>
    private static List<WantedFile> ToWrite(
        IReadOnlyList<WantedFile> files, IReadOnlySet<string> present, ClusterFacts cluster, List<ServiceStep> steps,
        Func<ServiceSpec, IEnumerable<string>> namesOf)
    {
        var used = steps.Where(step => step.IsChange).SelectMany(step => namesOf(step.Spec)).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. files.Where(file => used.Contains(file.Name))
                .Select(file => file with { Replaces = file.Content.Length > 0 && cluster.UnprovenFiles.Contains(file.Name) })
                .Where(file => file.Replaces || !present.Contains(file.Name)),
        ];
    }

    private static List<NodeTraits> NeededManagers(List<ServiceStep> steps, bool startsEdges, ClusterFacts cluster)
    {
        var usable = cluster.Nodes
            .Where(node => ClusterFacts.WhyUnavailable(node) is null && DockerLabels.NamespaceOf(node) is null)
            .Where(node => !node.Spec.IsManager() || SpareManagers.IsSpare(node));
        var placements = steps.Where(step => step.IsChange || step.IsUnfinished).Select(step => step.Spec.Constraints());
        var needed = NodeTraits.NeededManagers(
            usable.Select(NodeTraits.Of), placements.Append(startsEdges ? [Constraint.OnManager] : []));
        return [.. needed.OrderBy(node => node.Hostname, StringComparer.Ordinal)];
    }
}
