using Skep.Planning.Releases;
using Skep.Planning.Volumes;

namespace Skep.Planning.Checks;

/// <summary>
/// Refuses to return a service to storage that it has left, whatever the kind of either storage. The user decides by
/// abandoning the storage that has the current data.
/// </summary>
internal static class ReturnChecks
{
    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster, PlanOptions options) => plan.Release.IsAddon ? [] :
        from step in plan.Services
        where !step.IsSkipped
        from mount in StorageChange.DataOf(step.Spec)
        let current = CurrentStorage(step, mount, plan, cluster)
        where current is not null && current != mount.Source && !options.AbandonedVolumes.Contains(current)
        // DetachedVolumes asks for the same decision, unless both the service's name and the path differ.
        where !plan.Volumes.Any(volume => volume.Name == current && volume.State == VolumeState.Detached)
            || !cluster.Services.Any(service => service.Spec.Name == step.Name || StorageChange.Writes(service.Spec, current, mount.Target))
        select new Finding(
            $"services.{step.Wanted.Key}.volumes",
            $"{step.Name} has its current data in {current}, and {mount.Target} would be {mount.Source}, which lacks the later writes. "
                + $"To keep the data, deploy a Compose file that mounts {current} there. "
                + $"To continue without it, or after you have copied it: {PlanOptions.AbandonOption} {ShellWord.Quote(current)}",
            IsRefusal: true);

    /// <returns>Null unless the mount may be a step back.</returns>
    private static string? CurrentStorage(ServiceStep step, Mount mount, DeployPlan plan, ClusterFacts cluster)
    {
        var record = Departures.RecordOf(plan.Project, mount, cluster);
        var left = record?.Left?.IsUndoneBy(mount) == true ? record.Left : null;
        var change = plan.StorageChanges.FirstOrDefault(
            change => change.IsPresent && change.Step.Name == step.Name && change.To.Target == mount.Target);
        if (change is null)
        {
            // A killed command, plain docker or a skep before 0.5.0 may have returned the service already.
            var hasReturned = record?.Doubt != VolumeDoubt.Left
                && cluster.Services.Any(service => StorageChange.Writes(service.Spec, mount.Source, mount.Target));
            return hasReturned ? null : left?.Successor;
        }
        if (Departures.RecordOf(plan.Project, change.From, cluster) is { Doubt: VolumeDoubt.Left, Left: { } stale })
            return stale.Successor;
        return plan.Restores is not null || left is not null || WasLeft(step, mount, record, cluster.Releases) ? change.From.Source : null;
    }

    /// <summary>The releases also know the departures that no record has, such as those before 0.5.0.</summary>
    private static bool WasLeft(ServiceStep step, Mount mount, VolumeRecord? record, ReleaseHistory history)
    {
        var releases = history.All.Where(release => release.Outcome == Release.Succeeded).ToList();
        var last = releases.FindLastIndex(
            release => StorageChange.Writes(release.FindService(step.Name)?.Spec, mount.Source, mount.Target));
        // An import or restore since then was meant to fill it.
        var isRefilled = record is { Replaced: > 0 } && record.Replaced > releases.ElementAtOrDefault(last + 1)?.Time.ToUnixTimeSeconds();
        return last >= 0 && !isRefilled;
    }
}
