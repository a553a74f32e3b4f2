using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Planning.Checks;

/// <summary>
/// The record of a host folder says where its current data is, also after x-backup has stopped listing it, and after its
/// project was renamed. No service starts on the same path of another node without the user's decision.
/// </summary>
internal static class FolderHomes
{
    /// <returns>The newest record of the path that no other project uses; null if there is none.</returns>
    public static VolumeRecord? RecordOf(string source, ClusterFacts cluster) => !source.StartsWith('/') ? null
        : cluster.VolumeRecords.Values.Where(record => SavedFolder.Parse(record.Volume)?.Path == SavedFolder.Clean(source))
            .Where(record => !cluster.Others.Any(other => other.Spec.Stack() == SavedFolder.Parse(record.Volume)!.Project
                && other.Spec.TaskTemplate.Uses(source)))
            .MaxBy(record => record.Generation);

    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster, PlanOptions options) =>
        from step in plan.Services
        where step is { IsSkipped: false, Node: not null }
        from mount in StorageChange.DataOf(step.Spec)
        where MountStorage.Of(mount, step.Spec.Labels) == StorageKind.Local
        let record = RecordOf(mount.Source, cluster)
        let node = step.Node!.Value
        // A host that has rejoined has another ID, and still has the folder.
        where record is not null && record.NodeId != node.Id && record.Hostname != node.Hostname
        // VolumePlacement decides about a folder that the service saves.
        where !step.Spec.FolderVolumes().Contains(record.Volume)
        where !options.AbandonedVolumes.Contains(mount.Source) && !options.AbandonedVolumes.Contains(record.Volume)
        where !cluster.Services.Any(service => service.Spec.TaskTemplate.Uses(mount.Source) && service.Spec.PinnedNode() == node.Id)
        select new Finding(
            $"services.{step.Wanted.Key}.deploy.placement",
            $"the current data of {mount.Source} is on {record.Hostname}, where it was saved as {record.Volume}, but {step.Name} "
                + $"would run on {node.Hostname}. To keep the data, use the constraint node.hostname=={record.Hostname}. "
                + $"To use the folder of {node.Hostname} as it is: {PlanOptions.AbandonOption} {ShellWord.Quote(mount.Source)}",
            IsRefusal: true);
}
