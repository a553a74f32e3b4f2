using Skep.Planning.Releases;
using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>Decides what happens to one service.</summary>
internal static class ServiceSteps
{
    /// <summary>Labels that skep commands set on a running service.</summary>
    private static readonly string[] s_commandLabels = ["skep.scale", "skep.rebalance", "skep.volume."];

    /// <param name="node">The node with its data.</param>
    public static ServiceStep Of(WantedService wanted, NodeTraits? node, ClusterFacts cluster, PlanOptions options, bool pins = true)
    {
        var (spec, present) = (Volumes.OutdatedConstraints.Drop(wanted, cluster, options), cluster.FindService(wanted.Name));
        var isDue = MarkIfDue(spec, present, cluster, options);
        List<string> kept = present is null
            ? []
            : [.. KeepLabels(spec, present, cluster.Releases), .. EdgeNetworks.Keep(spec, present.Spec, cluster), .. KeepReplicas(spec, present)];
        // A hostname would also match a reinstalled host. Release 0.2.0 added no pin to one, and that alone is no change.
        var isPinnedByFile = NodeConstraint.NodeIn(spec.Constraints()) is { } named
            && (named == node?.Id || !Compare(wanted, ServiceSpecs.Copy(spec), present, cluster).IsChange);
        if (node is { } home && pins && !isPinnedByFile)
            ((spec.TaskTemplate.Placement ??= new()).Constraints ??= []).Add(NodeConstraint.Pin(home.Id));
        var step = KeepCompleted(Compare(wanted, spec, present, cluster), spec, cluster, options) with { Node = node, Kept = kept };
        var isServer = options.Restores is { } target
            ? target.RunningJobs.Contains(wanted.Name)
                || (target.Number >= cluster.Releases.Latest?.Number && cluster.IsRunningJob(present))
            : cluster.IsRunningJob(present);
        step = step with
        {
            IsServer = wanted.RunsOnce && isServer,
            IsStranded = node is not null && ClusterFacts.WhyUnavailable(cluster.FindNode(node.Value.Id)) is not null,
            WaitsForLostNode = node is not null && !wanted.RunsOnce && step.Spec.Replicas() > 0
                && cluster.FindNode(node.Value.Id) is null or { Status.State: NodeState.Down },
        };
        if (wanted.RunsOnce && !step.IsServer && !isDue && (options.Restores is not null || HasRun(step, cluster)))
            return LeaveJob(step);
        var isReleased = IsReleased(step, cluster);
        // Without either, an interrupted deployment has written the service, and what ran before that is unknown.
        var shortfall = step.IsChange || isReleased ? ShortfallOf(present, step.Spec, cluster) : 0;
        return (step.IsChange ? step : Resume(step, cluster)) with { IsReleased = isReleased, Shortfall = shortfall };
    }

    /// <summary>Has a job run although it is unchanged.</summary>
    public static ServiceStep RunAgain(ServiceStep step) => step is { Action: ServiceAction.None, IsSkipped: false, Wanted.RunsOnce: true }
        ? step with { Action = ServiceAction.Retry, RestartsTasks = true, IsDue = true }
        : step;

    /// <summary>The step that gives a service the spec that it had before a failed deployment.</summary>
    public static ServiceStep OfUndo(WantedService former, ClusterFacts before, ClusterFacts cluster)
    {
        var (spec, present) = (ServiceSpecs.Copy(former.Spec), cluster.FindService(former.Name));
        if (present is not null && Labels.IsScaled(present.Spec.Labels))
            KeepReplicas(spec, present);
        // A job that a failed deployment has just started may be a migration that has not ended yet.
        var wasReleased = before.Releases.Latest == before.Releases.Current
            || Labels.VersionOf(before.Releases.Current?.FindService(former.Name)?.Spec) == Labels.VersionOf(spec);
        var node = cluster.FindNode(spec.PinnedNode());
        var step = Compare(former, spec, present, cluster, isExact: true) with
        {
            IsServer = former.RunsOnce && wasReleased && before.IsRunningJob(before.FindService(former.Name)),
            Node = node is null ? null : NodeTraits.Of(node),
            IsStranded = node is { Status.State: NodeState.Down },
            Shortfall = ShortfallOf(before.FindService(former.Name), spec, before),
        };
        if (former.RunsOnce && !step.IsServer)
            return LeaveJob(step);
        return step.IsChange ? step : Resume(step, cluster) with { IsUnfinished = !former.IsScheduled };
    }

    /// <summary>See <see cref="ServiceStep.Shortfall"/>. Fewer replicas must not cost a running task instead of a waiting one.</summary>
    private static int ShortfallOf(Service? present, ServiceSpec wanted, ClusterFacts cluster)
    {
        if (present is null || wanted.IsJob() || !cluster.Tasks[present.ID].Any(task => task.Status.State == TaskState.Pending))
            return 0;
        var progress = ServiceProgress.Of(present, cluster.Tasks[present.ID], cluster);
        var dropped = wanted.Replicas() is { } replicas && replicas < (ulong)progress.Desired ? progress.Desired - (int)replicas : 0;
        return Math.Max(0, progress.WithoutRoom - dropped);
    }

    /// <summary>See <see cref="DueJobs"/>. After a rollback the label stays, so that rolling forward runs the newer job.</summary>
    private static bool MarkIfDue(ServiceSpec spec, Service? present, ClusterFacts cluster, PlanOptions options)
    {
        var data = DueJobs.DataReleaseOf(present?.Spec);
        if (options.Restores is not { } target)
            return data is not null;
        if (present is not null && target.Content?.Awaits(spec.Name) == true)
            data = options.Replacement?.Release ?? data;
        if (!(cluster.Releases.OriginOf(target) >= data))
            return false;
        DueJobs.SetDataRelease(spec, cluster.Releases.OriginOf(target));
        return true;
    }

    /// <summary>A one-shot service runs again only if its task changes, and not in a rollback.</summary>
    private static ServiceStep KeepCompleted(ServiceStep step, ServiceSpec spec, ClusterFacts cluster, PlanOptions options) =>
        step is { Present: { } present, Wanted.RestartsAlways: false } && OneShots.IsCompleted(present.Spec) && spec.Mode.Replicated is not null
        && (!step.RestartsTasks || options.Restores is not null)
            ? Compare(step.Wanted, OneShots.Completed(spec), present, cluster)
            : step;

    /// <summary>Whether the last successful release has the service as it is wanted now.</summary>
    private static bool IsReleased(ServiceStep step, ClusterFacts cluster) =>
        cluster.Releases.Current?.FindService(step.Name) is { } recorded
            && SpecDiff.Of(recorded.Spec, step.Wanted.Spec, cluster).Count == 0;

    private static ServiceStep Compare(
        WantedService wanted, ServiceSpec spec, Service? present, ClusterFacts cluster, bool isExact = false)
    {
        if (present is null)
            return new(wanted, spec, null, ServiceAction.Create) { RestartsTasks = true };
        var changes = SpecDiff.Of(present.Spec, spec, cluster);
        if (!isExact && ImageDigests.RunsAlready(spec.Image(), present, cluster) && changes.Count(change => change.RestartsTasks) == 1)
            changes = [.. changes.Where(change => change.Field != SpecFields.Image)];
        if (changes.Count == 0)
            return new(wanted, present.Spec, present, ServiceAction.None);

        var restarts = changes.Any(change => change.RestartsTasks);
        if (!restarts)
            KeepTasks(spec, present.Spec);
        var tasks = cluster.Tasks[present.ID].Where(task => task.IsWanted() && !task.HasEnded()).ToList();
        restarts |= tasks.Exists(task => cluster.FindNode(task.NodeID) is { } node && !spec.Fits(node));
        // Managers refuse a new mode, and start a job's new tasks without waiting for the old ones.
        var mustReplace = spec.ModeName() != present.Spec.ModeName() || (wanted.RunsOnce && tasks.Count > 0)
            || GivesUpVolume(present.Spec, spec);
        return new(wanted, spec, present, mustReplace ? ServiceAction.Replace : ServiceAction.Update)
        {
            Changes = changes,
            RestartsTasks = restarts || wanted.RunsOnce,
        };
    }

    /// <summary>Such an update starts new tasks first. If they failed, its rollback would start a second writer.</summary>
    private static bool GivesUpVolume(ServiceSpec present, ServiceSpec wanted) =>
        (wanted.UpdateConfig?.Order == "start-first" || wanted.RollbackConfig?.Order == "start-first")
        && present.TaskTemplate.LocalVolumes().Intersect(present.TaskTemplate.WrittenSources())
            .Except(wanted.TaskTemplate.WrittenSources())
            .Any();

    /// <summary>Managers restart tasks for any difference in the template, even one that means nothing.</summary>
    private static void KeepTasks(ServiceSpec spec, ServiceSpec present)
    {
        var placement = spec.TaskTemplate.Placement;
        spec.TaskTemplate = ServiceSpecs.Copy(present.TaskTemplate);
        spec.TaskTemplate.Placement = placement;
        spec.EndpointSpec = present.EndpointSpec;
    }

    /// <summary>Keeps the skep.* labels that the file does not set, and did not set before either.</summary>
    private static List<string> KeepLabels(ServiceSpec spec, Service present, ReleaseHistory releases)
    {
        var deployed = releases.SinceCurrent.Where(release => release.Action != Release.Adopt)
            .Select(release => release.FindService(spec.Name)?.Spec.Labels)
            .OfType<Dictionary<string, string>>()
            .ToList();
        var isSameFile = present.Spec.Labels?.GetValueOrDefault(Labels.Version) == spec.Labels?.GetValueOrDefault(Labels.Version);
        // Without a release, nobody knows what the former file had.
        bool IsSetByHand(string name) => deployed.Count > 0
            ? !deployed.Exists(labels => labels.ContainsKey(name))
            : isSameFile || Array.Exists(s_commandLabels, prefix => name.StartsWith(prefix, StringComparison.Ordinal));

        var kept = new List<string>();
        foreach (var (name, value) in (present.Spec.Labels ?? []).OrderBy(label => label.Key, StringComparer.Ordinal))
        {
            var isSkeps = name.StartsWith("skep.", StringComparison.Ordinal)
                && name is not (Labels.Version or Labels.Deployed or Labels.Completed or Labels.FilesOwner);
            if (name == AffinityRule.ScopeLabel)
                (spec.Labels ??= []).TryAdd(name, value);
            else if (isSkeps && IsSetByHand(name) && (spec.Labels ??= []).TryAdd(name, value)
                && name is not (VolumeLabels.Pause or VolumeLabels.Restoring))
                kept.Add($"the label {name}");
        }
        return kept;
    }

    private static List<string> KeepReplicas(ServiceSpec spec, Service present)
    {
        if (Labels.IsScaled(spec.Labels) && spec.AwaitedRollback() is null && present.Spec.AwaitedRollback() is { } stop)
            spec.Mode.Replicated?.Replicas = stop.Replicas;
        if (!spec.KeepsReplicasOf(present.Spec) || spec.Replicas() == present.Spec.Replicas())
            return [];
        spec.Mode.Replicated!.Replicas = present.Spec.Replicas();
        return [FormattableString.Invariant($"replicas: {spec.Replicas()} (autoscaled)")];
    }

    /// <summary>Whether the current release has this version of a job, and a later attempt has left another one.</summary>
    private static bool HasRun(ServiceStep step, ClusterFacts cluster)
    {
        return step is { Action: ServiceAction.Update, Present: { } present }
            && IsReleased(step, cluster)
            && cluster.Releases.All.Any(release => release.FindService(step.Name) is { } other
                && other.Spec.Labels?.GetValueOrDefault(Labels.Version) == present.Spec.Labels?.GetValueOrDefault(Labels.Version)
                && other.Spec.Image() == present.Spec.Image()
                && SpecDiff.Of(other.Spec, step.Wanted.Spec, cluster).Count > 0);
    }

    /// <summary>Any update starts a job again, and an old migration must not run against a new schema.</summary>
    private static ServiceStep LeaveJob(ServiceStep step) => step with
    {
        Action = ServiceAction.None,
        IsSkipped = true,
        RestartsTasks = false,
        Spec = step.Present?.Spec ?? step.Spec,
        Kept = step.IsChange && step.Present?.Spec.IsJob() == true ? ["the job is not run again"] : step.Kept,
    };

    /// <summary>For a service whose spec is right: finds whether its tasks are.</summary>
    private static ServiceStep Resume(ServiceStep step, ClusterFacts cluster)
    {
        if (step.Wanted.IsScheduled || step.IsStranded)
            return step;
        var progress = ServiceProgress.Of(step.Present!, cluster.Tasks[step.Present!.ID], cluster);
        if (progress.HasGivenUp || progress.IsStuck || (progress.IsPaused && !progress.IsReady))
            return step with { Action = ServiceAction.Retry, RestartsTasks = true };
        // An interrupted deployment has written it, and has not seen whether it stays up.
        var isUnverified = cluster.Releases.Latest != cluster.Releases.Current && !step.Wanted.IsJob
            && !IsReleased(step, cluster);
        var isRunningJob = step.Wanted.IsJob && progress.Running.Count > 0;
        return step with { IsUnfinished = isUnverified || !(progress.IsReady || progress.Yields || isRunningJob) };
    }
}
