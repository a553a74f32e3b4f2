using Skep.Planning.Nodes;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Planning.Checks;

/// <summary>Finds mounts that would show a service other data than its file says, or than it had.</summary>
internal static class MountChecks
{
    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster, PlanOptions options)
    {
        foreach (var step in plan.Services.Where(step => step.IsChange))
        {
            foreach (var mount in step.Spec.Mounts().Where(mount => mount is { Type: "volume", Source.Length: > 0 }))
            {
                var old = step.Present?.Spec.Mounts().FirstOrDefault(other => other.Target == mount.Target);
                (string Text, bool IsRefusal)?[] found =
                [
                    OtherVolume(old, mount, plan, options), Unprotected(old, mount, plan, options), DriverOptions(old, mount, cluster),
                    Subpath(old, mount, step, cluster), Unseeded(mount, plan, options),
                ];
                foreach (var (text, isRefusal) in found.OfType<(string, bool)>())
                    yield return new($"services.{step.Wanted.Key}.volumes", text, isRefusal);
            }
            foreach (var finding in ReplacedBinds(step, plan, cluster, options))
                yield return finding;
        }
    }

    /// <summary>Whether it shows a folder of the project.</summary>
    public static bool IsShipped(Mount mount) => mount is { Type: "tmpfs", ReadOnly: true } || VolumeLabels.IsFiles(mount.Source);

    public static string HiddenByFiles(string target, string volume) =>
        $"{target} is currently the volume {volume}. "
        + "As a read-only folder it would show the project's files, and hide the volume";

    /// <summary>A bind mount has no record, so nothing else notices that its data is left behind.</summary>
    private static IEnumerable<Finding> ReplacedBinds(ServiceStep step, DeployPlan plan, ClusterFacts cluster, PlanOptions options)
    {
        var running = step.Present?.Spec ?? plan.RenamedFrom(step).FirstOrDefault();
        if ((running ?? cluster.Releases.Current?.FindService(step.Name)?.Spec) is not { } former)
            yield break;
        var place = $"services.{step.Wanted.Key}.volumes";
        var binds = DataMounts.Of(former.TaskTemplate, former)
            .Where(old => old.Type == "bind" && !options.AbandonedVolumes.Contains(Departure.StorageOf(old.Source)));
        foreach (var old in binds)
        {
            var mount = DataMounts.Of(step.Spec.TaskTemplate, step.Spec).FirstOrDefault(mount => mount.Target == old.Target);
            var volume = plan.Volumes.FirstOrDefault(volume => volume.Name == mount?.Source);
            if (mount is null || Departure.StorageOf(mount.Source) == Departure.StorageOf(old.Source)
                || volume?.State == VolumeState.Existing)
                continue;
            var node = cluster.FindNode(former.PinnedNode())?.Description.Hostname ?? "its node";
            var change = $"{old.Target} would be {(mount.Source.Length > 0 ? mount.Source : "empty")} instead of {old.Source}, "
                + $"whose data stays on {node}";
            yield return volume?.State == VolumeState.New
                ? new(place,
                    $"{change}. To keep the data, stop the service, "
                    + $"and run on that node: skep volume import {volume.Name} {old.Source}. "
                    + $"To start with an empty volume: {PlanOptions.AbandonOption} {old.Source}", IsRefusal: running is not null)
                : new(place, change, IsRefusal: false);
        }
    }

    /// <summary>The former volume stays in use by another service. Otherwise <see cref="DetachedVolumes"/> refuses.</summary>
    private static (string, bool)? OtherVolume(Mount? old, Mount mount, DeployPlan plan, PlanOptions options)
    {
        VolumeState? StateOf(string name) => plan.Volumes.FirstOrDefault(volume => volume.Name == name)?.State;
        if (old is null || old.Source == mount.Source || StateOf(old.Source) != VolumeState.Existing
            || options.AbandonedVolumes.Contains(old.Source))
            return null;
        var change = IsShipped(mount)
            ? HiddenByFiles(mount.Target, old.Source)
            : $"{mount.Target} would mount {mount.Source} instead of the volume {old.Source}";
        return StateOf(mount.Source) == VolumeState.New
            ? ($"{change}, and so be empty. To continue without its data: {PlanOptions.AbandonOption} {old.Source}", true)
            : (change, false);
    }

    /// <summary>Who adds a named volume where the image has declared one expects the data that is there.</summary>
    private static (string, bool)? Unprotected(Mount? old, Mount mount, DeployPlan plan, PlanOptions options)
    {
        if (old is null || !VolumeLabels.IsUnprotected(old))
            return null;
        var name = UnprotectedHome.NameOf(old);
        if (options.AbandonedVolumes.Contains(name) || !plan.Volumes.Any(volume => volume.Name == mount.Source && volume.State == VolumeState.New))
            return null;
        return ($"{mount.Target} has its data in {name}, and {mount.Source} would be empty. To keep the data, use a volume "
            + $"with 'name: {name}'. To continue without it: {PlanOptions.AbandonOption} {name}", true);
    }

    /// <summary>Engines apply a volume's driver and options only when they create it.</summary>
    private static (string, bool)? DriverOptions(Mount? old, Mount mount, ClusterFacts cluster)
    {
        static string DriverOf(Mount mount) => mount.VolumeOptions?.DriverConfig is { } driver && !VolumeRecord.AppliesTo(mount)
            ? $"{driver.Name} {string.Join(' ', (driver.Options ?? []).OrderBy(option => option.Key, StringComparer.Ordinal))}"
            : "";
        var isSame = old?.Source == mount.Source;
        if (isSame && DriverOf(old!) == DriverOf(mount))
            return null;
        var isLocal = isSame ? VolumeRecord.AppliesTo(old!) : cluster.VolumeRecords.ContainsKey(mount.Source);
        if (isLocal && DriverOf(mount).Length > 0)
        {
            return ($"{mount.Source} exists as a local volume, and Docker would ignore its new driver options. Give the "
                + "new volume another name, and copy the data. If you have removed the old one from its node, remove "
                + $"the service too, and run: skep volume forget {mount.Source}", true);
        }
        return isSame ? ($"nodes that have the volume {mount.Source} ignore its new driver options. Rename the volume", false) : null;
    }

    /// <summary>No task starts before its data file is in the volume, and only a seed puts it there.</summary>
    private static (string, bool)? Unseeded(Mount mount, DeployPlan plan, PlanOptions options) =>
        mount.VolumeOptions is { Subpath: VolumeLabels.SingleFile, NoCopy: true } && options.Replacement is null
        && plan.Volumes.Any(volume => volume.Name == mount.Source && volume.State == VolumeState.New)
        && !plan.Services.Any(step => step.Wanted.Seeds.Any(seed => seed.Volume == mount.Source))
            ? ($"the new volume {mount.Source} would lack the file for {mount.Target}. An admin's 'skep deploy' creates that "
                + "file, except in a namespace. Otherwise mount the file's folder, or add :ro if the service only reads it", true)
            : null;

    private static (string, bool)? Subpath(Mount? old, Mount mount, ServiceStep step, ClusterFacts cluster)
    {
        if (mount.VolumeOptions?.Subpath is not { Length: > 0 } subpath
            || cluster.Nodes.FirstOrDefault(node => node.IgnoresSubpaths() && ClusterFacts.WhyUnavailable(node) is null
                && step.Spec.Fits(node)) is not { Description: var host })
            return null;
        if (subpath == VolumeLabels.SingleFile)
        {
            var why = VolumeLabels.IsFiles(mount.Source) ? "is too large for a config" : "is a file with data";
            return ($"{mount.Target} {why}, and {host.Hostname} cannot mount one file of a volume: that "
                + $"needs Docker {Subpaths.FirstEngine}. Upgrade the engine, or mount the file's folder instead", true);
        }
        return ($"{host.Hostname} ignores subpath, and mounts the whole volume: it needs Docker {Subpaths.FirstEngine} or newer",
            old?.VolumeOptions?.Subpath != subpath);
    }
}
