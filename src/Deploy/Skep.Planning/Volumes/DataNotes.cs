using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>Findings on what the data's own history, and its other users, mean for a plan.</summary>
internal static class DataNotes
{
    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster, PlanOptions options) => plan.Release.IsAddon ? [] :
    [
        .. BackupPolicies.Changes(plan, cluster),
        .. Checks.FolderChecks.Of(plan, cluster),
        .. Checks.FolderHomes.Of(plan, cluster, options),
        .. plan.Services.SelectMany(step => Constraints(step, cluster, options)),
        .. OtherProjects(plan, cluster, options),
        .. UnfinishedRollback(plan, cluster, options),
        .. from volume in plan.Volumes
           where volume is { State: VolumeState.New, OldRecord.IsStamped: true }
           select new Finding("volumes", $"{volume.Name} had data on {volume.OldRecord!.Hostname}, and was deleted there. "
               + $"To get its newest backup instead of an empty volume: skep volume restore {volume.Name}", IsRefusal: false),
        .. from step in plan.Services
           where step.IsChange && (DueJobs.DataReleaseOf(step.Present?.Spec) ?? DueJobs.DataReleaseOf(step.Spec)) is not null
           select new Finding(
               $"services.{step.Wanted.Key}", $"{step.Name} runs again, because its data may have been replaced", IsRefusal: false),
    ];

    /// <summary>Any other release could start on the restored data.</summary>
    private static IEnumerable<Finding> UnfinishedRollback(DeployPlan plan, ClusterFacts cluster, PlanOptions options) =>
        from spec in cluster.Services.Select(service => service.Spec)
        let stop = spec.AwaitedRollback()
        where stop is not null && options.Replacement is null && stop.Release != plan.Restores?.Number
        group $"{spec.Name}={stop.Replicas}" by stop with { Replicas = 0 } into stopped
        select new Finding(
            "volumes",
            $"a rollback with data has not finished, so the data may be that of release {stopped.Key.Release}. "
                + $"An admin can finish it: {stopped.Key.CommandFor(plan.Project)}. "
                + $"To go on with the data as it is: docker service scale -d {string.Join(' ', stopped)}",
            IsRefusal: true);

    private static IEnumerable<Finding> Constraints(ServiceStep step, ClusterFacts cluster, PlanOptions options) =>
        from constraint in OutdatedConstraints.Of(step.Wanted, cluster, options)
        select new Finding(
            $"services.{step.Wanted.Key}.deploy.placement",
            $"{step.Name} stays with its data on {step.Node?.Hostname}, and the constraint {constraint} is ignored"
                + (options.Restores is null ? ". Remove it from the file" : ""),
            IsRefusal: false);

    private static IEnumerable<Finding> OtherProjects(DeployPlan plan, ClusterFacts cluster, PlanOptions options) =>
        from step in plan.Services
        from source in step.Wanted.Data.Union(step.Spec.Mounts().Where(Docker.VolumeLabels.IsNamed).Select(mount => mount.Source))
        from other in cluster.UsersOf(source).Except(cluster.Services).Select(service => service.Spec)
            .DistinctBy(spec => spec.Stack() ?? spec.Name)
        where !Docker.VolumeLabels.IsSkeps(other.Labels) && other.Labels?.ContainsKey(Docker.RecordLabels.RunProject) != true
        let writers = new[] { step.Spec, other }.Count(spec => spec.TaskTemplate.WrittenSources().Contains(source))
        where writers > 0
        let isElsewhere = step.Wanted.Data.Contains(source) && other.PinnedNode() is { } node && step.Node?.Id != node
        let effect = isElsewhere ? ", on another node, so the two see different data"
            : writers > 1 ? ", and both write to it. That corrupts a database"
            : ""
        let user = other.Stack() is { } stack ? $"the project {stack} ({other.Name})" : $"the service {other.Name}"
        let twin = isElsewhere || options.AbandonedVolumes.Contains(source) ? null : TwinOf(step, source, other.Stack(), cluster)
        let remedy = twin is null ? ""
            : $". If {twin} is this project under another name, add -p {twin}, or first run: skep down -p {twin}. "
                + $"To let both write: {PlanOptions.AbandonOption} {source}"
        select new Finding(
            $"services.{step.Wanted.Key}.volumes", $"{user} also uses {source}{effect}{remedy}", IsRefusal: twin is not null);

    /// <summary>Projects may share a volume, but a second instance of one service on it is the result of a rename.</summary>
    /// <returns>The other project, if the step adds a writer to a local volume on which that project runs the same service.</returns>
    private static string? TwinOf(ServiceStep step, string volume, string? project, ClusterFacts cluster)
    {
        bool IsWriter(ServiceSpec? spec) => spec is not null && !spec.IsJob() && spec.Replicas() > 0
            && spec.TaskTemplate.LocalVolumes().Intersect(spec.TaskTemplate.WrittenSources()).Contains(volume);
        var twin = cluster.Others.Select(service => service.Spec).FirstOrDefault(spec => spec.Name == $"{project}_{step.Wanted.Key}");
        return IsWriter(step.Spec) && !IsWriter(step.Present?.Spec) && IsWriter(twin)
            && twin!.Repository() == step.Spec.Repository() && RecordLabels.IsPlainName(project!) ? project : null;
    }
}
