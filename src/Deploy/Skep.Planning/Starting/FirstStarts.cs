using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Planning.Starting;

/// <summary>Plans the <see cref="FirstStart"/> of volumes: a new one is watched, and a failed one needs a decision.</summary>
public static class FirstStarts
{
    /// <summary>What the user can do about a volume whose first start has failed.</summary>
    /// <param name="cluster">Before the deployment, and so after its rollback.</param>
    public static string Remedy(string volume, string project, ClusterFacts cluster)
    {
        var users = string.Join(' ', cluster.UsersOf(volume).Select(service => service.Spec.Name));
        // Only admins can delete a single volume, and a project that has run may have other data.
        var afresh = SavedFolder.Parse(volume) is { } folder ? $"To start afresh, empty {folder.Path}, and run: skep volume forget {volume}"
            : !cluster.Permit.IsConfined && cluster.Namespace.Length == 0
            ? $"To delete its data and start afresh: {(users.Length > 0 ? $"docker service rm {users}; " : "")}skep volume rm {volume}"
            : cluster.Releases.Current is null && cluster.Services.Count == 0
                ? $"To delete the project's data and start afresh: skep down --volumes -p {project}"
                : "To start afresh, give the volume another name in the Compose file";
        var restore = cluster.UsersOf(volume).Any(service => VolumeLabels.HasSchedule(service.Spec.Labels))
            ? $"To find a backup that you can restore: skep volume snapshots {volume}. "
            : "";
        return $"{restore}{afresh}. To use the data as it is: {PlanOptions.AbandonOption} {volume}";
    }

    /// <summary>A failed volume that the user accepts is watched again.</summary>
    internal static VolumeStep Mark(VolumeStep volume, PlanOptions options)
    {
        var isAccepted = volume.NewRecord?.FirstStart == FirstStart.Failed && options.AbandonedVolumes.Contains(volume.Name);
        return volume.NewRecord is { } record && (isAccepted || volume.State is VolumeState.New or VolumeState.Empty)
            ? volume with { NewRecord = record with { FirstStart = FirstStart.Pending } }
            : volume;
    }

    internal static IEnumerable<Finding> Refusals(DeployPlan plan, ClusterFacts cluster) =>
        from volume in plan.Volumes
        where volume.NewRecord?.FirstStart == FirstStart.Failed
        let user = plan.Services.FirstOrDefault(step => step.Wanted.DataNames.Contains(volume.Name) && step.Spec.Replicas() != 0)
        where user is not null
        select new Finding(
            $"services.{user.Wanted.Key}.volumes",
            $"{volume.Name} may be half initialised, because the first start on its data did not succeed. "
                + Remedy(volume.Name, plan.Project, cluster),
            IsRefusal: true);
}
