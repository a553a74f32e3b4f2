using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Planning.Starting;

namespace Skep.Planning.Checks;

/// <summary>Finds what would fail halfway or do nothing, so that the plan can say so before any write.</summary>
internal static class PlanChecks
{
    private const int CrashLoopMinutes = 5;

    private static readonly (string Label, string Key)[] s_automation =
    [
        ("skep.schedule", "x-schedule"), ("skep.scale", "x-scale"), ("skep.rebalance", "x-rebalance"),
        (Docker.PriorityLabel.Name, "x-priority"),
        // The plan itself follows skep.affinity.data.
        .. new[] { "require", "prefer", "avoid", "forbid" }.Select(kind => ($"skep.affinity.{kind}", "x-affinity")),
    ];

    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster, PlanOptions options) =>
    [
        .. Name(plan),
        .. EndedRollback(plan, cluster, options),
        .. MissingObjects(plan, cluster),
        .. Networks(plan, cluster),
        .. AddressChecks.Of(plan, cluster),
        .. NameChecks.Of(plan),
        .. CiphertextChecks.Of(plan),
        .. PortChecks.Of(plan, cluster),
        .. RouteChecks.Of(plan, cluster),
        .. plan.Services.SelectMany(step => OfService(step, plan, cluster)),
        .. plan.Services.SelectMany(step => GrantChecks.Of(step, cluster)),
        .. AffinityChecks.Of(plan, cluster),
        .. MountChecks.Of(plan, cluster, options),
        .. ReturnChecks.Of(plan, cluster, options),
        .. Databases.DatabaseChecks.Of(plan, cluster),
        .. FirstStarts.Refusals(plan, cluster),
        .. DataHints.Of(plan, cluster, options),
        .. Volumes.DataNotes.Of(plan, cluster, options),
        .. Size(plan),
        .. RoleChecks.Of(plan, cluster),
    ];

    private static IEnumerable<Finding> Name(DeployPlan plan)
    {
        if (!plan.Release.IsAddon
            && plan.Project is Routes.EdgeNames.Stack or BuiltInRegistry.Stack or VolumeLabels.Stack or "skep-monitor")
            yield return new("name", $"{plan.Project} is one of Skep's own stacks. Choose another name with -p", IsRefusal: true);
    }

    /// <summary>A commit that changes only a README would bring the bad version back. Its own commit is a retry.</summary>
    private static IEnumerable<Finding> EndedRollback(DeployPlan plan, ClusterFacts cluster, PlanOptions options)
    {
        if (options.GitOpsCommit is null || !plan.HasChanges || cluster.Releases.RolledBack is not { Content: { } bad } release
            || release.Commit == options.GitOpsCommit || bad.Services.Count != plan.Services.Count)
            yield break;
        if (plan.Services.All(step => release.FindService(step.Name) is { } same
            && SpecDiff.Of(same.Spec, step.Wanted.Spec, cluster).Count == 0))
        {
            yield return new("services",
                $"this commit has the same services as release {release.Number}, which was rolled back. "
                + "Push a fix, or deploy this commit by hand",
                IsRefusal: true);
        }
    }

    private static IEnumerable<Finding> MissingObjects(DeployPlan plan, ClusterFacts cluster)
    {
        bool Has(ExternalThing thing) => thing.Kind switch
        {
            "network" => cluster.NetworkNames.Values.Contains(thing.Name)
                || (plan.StartsEdges && thing.Name == Routes.EdgeNames.Network),
            "config" => cluster.Configs.Contains(thing.Name),
            _ => cluster.Secrets.Contains(thing.Name),
        };
        foreach (var thing in plan.Release.External.Where(thing => !Has(thing)))
        {
            // A deployer does not see the secrets and configs of others.
            var text = cluster.Permit.Project.Length == 0 ? $"does not exist. Create it first: {thing.Command}"
                : thing.Name.StartsWith($"{plan.Project}_", StringComparison.Ordinal)
                    ? $"is not in the project. Create it first: {thing.Command} --label {DockerLabels.Stack}={plan.Project}"
                : "is not the project's, so an admin must make the first deployment that uses it. "
                    + RoleChecks.AdminCommand(plan, cluster);
            yield return new($"{thing.Kind}s", $"the external {thing.Kind} {thing.Name} {text}", IsRefusal: true);
        }
        if (plan.Restores is not { } release)
            yield break;

        var changed = plan.Services.Where(step => step.IsChange).Select(step => step.Spec).ToList();
        var restorable = plan.Configs.Where(config => config.Content.Length > 0).Select(config => config.Name);
        var networks = changed.SelectMany(spec => spec.TaskTemplate.Networks ?? []).Select(network => network.Target)
            .Except([.. cluster.NetworkNames.Keys, .. cluster.NetworkNames.Values, "host", "none", "bridge"])
            .Except(plan.Networks.Select(network => network.Name));
        var missing = changed.SelectMany(ServiceSpecs.ConfigNames).Except(cluster.Configs.Concat(restorable))
            .Select(name => ("config", name))
            .Concat(changed.SelectMany(ServiceSpecs.SecretNames).Except(cluster.Secrets).Select(name => ("secret", name)))
            .Concat(networks.Select(name => ("network", name)));
        foreach (var (kind, name) in missing)
        {
            var otherwise = cluster.Permit.Project.Length > 0 && !name.StartsWith($"{plan.Project}_", StringComparison.Ordinal)
                ? $". If it is external, it may only be hidden from a deployer. {RoleChecks.AdminCommand(plan, cluster)}"
                : "";
            yield return new($"release {release.Number}",
                $"its {kind} {name} has been removed. Deploy that release's Compose file instead{otherwise}", IsRefusal: true);
        }
    }

    private static IEnumerable<Finding> Networks(DeployPlan plan, ClusterFacts cluster)
    {
        foreach (var wanted in plan.Release.Networks)
        {
            if (cluster.Networks.Where(network => network.Name == wanted.Name)
                .OrderBy(network => network.Scope != "swarm").FirstOrDefault() is not { } present)
                continue;
            if (present.Scope == "local")
            {
                yield return new("networks",
                    $"the manager has a local network {wanted.Name}, which services cannot use. If docker compose "
                    + "runs this project there, stop it first: docker compose down", IsRefusal: true);
            }
            else if (ChangedSetting(wanted, present) is { } setting)
            {
                // What an earlier release accepted, and what a rollback finds, cannot be helped by refusing.
                var recorded = cluster.Releases.Current?.Content?.Networks.FirstOrDefault(network => network.Name == wanted.Name);
                var isNew = plan.Restores is null && (cluster.Releases.Current is { Action: not Release.Adopt }
                    ? recorded is null || ChangedSetting(recorded, present) != setting
                    : setting == "internal");
                yield return new("networks",
                    $"the network {wanted.Name} exists with another value for '{setting}', and networks cannot be "
                    + $"changed. Give it a new name, or first run: docker stack rm {plan.Project}", isNew);
            }
        }
    }

    private static string? ChangedSetting(NetworkCreateRequest wanted, NetworkResource present)
    {
        var subnets = (present.IPAM.Config ?? []).Select(range => range.Subnet).ToHashSet();
        if (wanted.Internal != present.Internal)
            return "internal";
        if (wanted.Attachable && !present.Attachable)
            return "attachable";
        if (subnets.Count > 0
            && wanted.IPAM?.Config?.Exists(range => range.Subnet.Length > 0 && !subnets.Contains(range.Subnet)) == true)
            return "subnet";
        return wanted.Options?.Any(option => present.Options?.GetValueOrDefault(option.Key) != option.Value) == true
            ? "driver_opts"
            : null;
    }

    private static IEnumerable<Finding> OfService(ServiceStep step, DeployPlan plan, ClusterFacts cluster)
    {
        var place = $"services.{step.Wanted.Key}";
        if (step.Present is null && cluster.Others.Any(other => other.Spec.Name == step.Name))
            yield return new(
                place, $"the service {step.Name} exists, and does not belong to this project. Rename one of them", IsRefusal: true);
        if (step.IsChange && Malformed(step.Spec) is { } error)
            yield return new($"{place}.deploy.placement", $"invalid constraint: {error}", IsRefusal: true);
        if (!GrantChecks.Refuses(step, cluster) && Placement(step, plan, cluster) is { } placement)
            yield return placement;
        if (!step.IsChange && !step.Wanted.IsJob && RecentFailures(step, cluster) is >= 2 and var failures)
            yield return new(
                place, $"{failures} of its tasks failed in the last {CrashLoopMinutes} minutes. See: skep why {step.Name}", IsRefusal: false);
        if (step is { IsChange: true, Wanted.IsScheduled: false, Present: { } job }
            && LostTasks.OfJob(job, cluster.Tasks[job.ID], cluster) is { } lost)
            yield return new(place, $"it starts again, although its last run did not complete: {lost}", IsRefusal: false);
        if (step is { Action: ServiceAction.Update, RestartsTasks: true, Shortfall: > 0 } && !cluster.HasSkepManagers)
            yield return new(
                place, "stock managers cannot finish its update while tasks wait for room. Lower its replicas", IsRefusal: false);
        if (Backups(step, cluster) is { } backups)
            yield return new($"{place}.x-backup", backups, IsRefusal: false);
        if (step.IsChange && cluster.HasSkepManagers && Priority(step.Spec, $"{place}.x-priority") is { } priority)
            yield return priority;
        if (step is { IsChange: false, IsUnfinished: false, Present: { } present } && PriorityLabel.Of(present.Spec.Labels) < 0
            && ServiceProgress.Of(present, cluster.Tasks[present.ID], cluster) is { Yields: true } progress)
        {
            yield return new(place, $"it runs {progress.Running.Count} of {progress.Desired} tasks, and the others wait for room. "
                + $"See: skep why {step.Name}", IsRefusal: false);
        }

        foreach (var (label, key) in s_automation.Where(pair => !cluster.HasSkepManagers && Labels.Has(step.Wanted.Spec.Labels, pair.Label)))
        {
            // A stock manager runs a scheduled job at every update.
            var isRefused = step.IsChange && (!Labels.Has(step.Present?.Spec.Labels, label) || step.Wanted.IsJob);
            yield return new($"{place}.{key}",
                $"Docker's built-in managers ignore {key}. "
                + "Remove the key, or switch to Skep's managers: skep cluster adopt", isRefused);
        }
    }

    private static Finding? Priority(ServiceSpec spec, string place) =>
        Docker.PriorityLabel.Mistake(spec.Labels) is { } mistake ? new(place, mistake, IsRefusal: true)
        : Docker.PriorityLabel.Of(spec.Labels) is > 0 and var priority
            ? new(place, spec.TaskTemplate.Resources?.Reservations is null
                ? "it has no effect, because the service reserves no resources. Set deploy.resources.reservations"
                : $"if no node has room, its tasks evict those with a priority below {priority}, also of other projects", IsRefusal: false)
            : null;

    private static Finding? Placement(ServiceStep step, DeployPlan plan, ClusterFacts cluster)
    {
        var place = $"services.{step.Wanted.Key}";
        if (step is { IsStranded: true, Node: { } home })
        {
            var node = cluster.FindNode(home.Id);
            var problem = $"its data is on {home.Hostname}, which is {ClusterFacts.WhyUnavailable(node)}";
            if (!step.IsChange || (!step.RestartsTasks && node is not null) || step.Spec.Replicas() == 0)
                return new(place, $"{problem}, so {step.Name} does not run", IsRefusal: false);
            var volume = step.Spec.TaskTemplate.LocalVolumes().FirstOrDefault() ?? step.Wanted.Data[0];
            var remedy = node?.Status.State == NodeState.Ready
                ? $"Activate the node: docker node update --availability active {home.Hostname}"
                : $"Bring the node back, or if it is lost for good, restore a backup: skep node recover {home.Hostname}";
            return new(place, $"{problem}. {remedy}. To start without the data: {PlanOptions.AbandonOption} {volume}",
                IsRefusal: true);
        }
        // Constraints that contradict the volume pin have a refusal of their own.
        var spec = step.Spec;
        if (!step.IsChange || step.Node is not null || spec.Replicas() == 0
            || cluster.Nodes.Concat(cluster.UntrustedNodes).Any(node => ClusterFacts.WhyUnavailable(node) is null && spec.Fits(node)))
        {
            return null;
        }
        if (PausedHome(step, cluster) is { } paused)
        {
            return new(place, $"{step.Name} runs on {paused}, which is paused, and no available node can take its new task. "
                + $"Activate the node: docker node update --availability active {paused}", IsRefusal: true);
        }
        if (spec.Constraints().Count == 0)
            return null;
        // A project may wait for a node that is being added. Skep's own services would only stop.
        var hint = cluster.Nodes.FirstOrDefault(
            node => node.Status.State == NodeState.Ready && spec.Fits(node))?.Description.Hostname is { } inactive
            ? $"Run: docker node update --availability active {inactive}. If cluster.yaml sets another availability for it, remove that line"
            : !NodeTrust.OptsIn(spec.Constraints())
                && cluster.UntrustedNodes.Any(node => Constraint.AreMet(Constraint.Of(spec.Constraints()), NodeTraits.Of(node)))
            ? $"Only nodes that are untrusted or await approval do. To use untrusted nodes, add the constraint {NodeTrust.OptIn}"
            : "See: docker node ls";
        return new(place, $"no available node meets the constraints {string.Join(", ", spec.Constraints())}. {hint}",
            plan.Release.IsAddon);
    }

    /// <summary>The paused node on which the step would stop a task, and its rollback could start none.</summary>
    private static string? PausedHome(ServiceStep step, ClusterFacts cluster)
    {
        // Managers do not update the task of a global service on a paused node.
        if (step is not { RestartsTasks: true, Present: { } present } || (step.Spec.IsGlobal() && step.Action != ServiceAction.Replace))
            return null;
        return cluster.Tasks[present.ID].Where(task => task.IsRunning()).Select(task => cluster.FindNode(task.NodeID))
            .FirstOrDefault(node => node?.Spec.Availability == "pause")?.Description.Hostname;
    }

    private static int RecentFailures(ServiceStep step, ClusterFacts cluster) => cluster.Tasks[step.Present!.ID]
        .Where(task => task.HasFailed()
            && cluster.Time - task.Status.Timestamp?.ToDateTimeOffset() < TimeSpan.FromMinutes(CrashLoopMinutes))
        .Count(task => SpecDiff.IsCurrent(task, step.Present, cluster));

    private static string? Backups(ServiceStep step, ClusterFacts cluster)
    {
        if (!VolumeLabels.HasSchedule(step.Spec.Labels))
            return null;
        if (!SavedFolder.WithVolumes(step.Spec).Any())
            return "the service has no named volume, so nothing is backed up";
        var hasTemplate = step.Spec.Mounts().Any(mount => VolumeLabels.IsNamed(mount) && mount.Source.Contains("{{", StringComparison.Ordinal));
        if (hasTemplate || step.Spec.IsPerNode())
            return "each of its tasks has a volume of its own, and those cannot be backed up. Make each replica a service";
        // A namespace cannot see the scheduler. skep why says if there is none.
        return cluster.Namespace.Length > 0 || cluster.Others.Any(other => other.Spec.Name == VolumeLabels.Scheduler)
            ? null
            : $"nothing is backed up until backups are enabled: {VolumeLabels.UpCommand}";
    }

    private static string? Malformed(ServiceSpec spec)
    {
        try
        {
            _ = Constraint.Parse(spec.Constraints());
            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }

    private static IEnumerable<Finding> Size(DeployPlan plan)
    {
        if (plan.IsNewRelease && ReleaseContent.Write(plan.Record).Length > ReleaseContent.MaxBytes)
            yield return new("services",
                $"the compressed specs exceed {ReleaseContent.MaxBytes / 1024} KB, the limit of a release. Split the project",
                IsRefusal: true);
    }
}
