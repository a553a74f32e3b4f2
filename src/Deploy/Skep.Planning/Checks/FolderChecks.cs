using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Planning.Checks;

/// <summary>Refuses host folders that x-backup cannot save, and names those that it leaves out.</summary>
internal static class FolderChecks
{
    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster) =>
        plan.Services.SelectMany(step => OfService(step, plan, cluster)).DistinctBy(finding => finding.Text);

    private static IEnumerable<Finding> OfService(ServiceStep step, DeployPlan plan, ClusterFacts cluster)
    {
        var (spec, place) = (step.Spec, $"services.{step.Wanted.Key}");
        var written = spec.Mounts().Where(mount => mount is { Type: "bind", ReadOnly: false }).Select(mount => mount.Source);
        if (UnsavedFolders.NoteOn(spec.Name, spec.Labels, written) is { } note)
            yield return new($"{place}.x-backup", note, IsRefusal: false);
        // What runs already must not keep other services from being deployed. Its backups fail with the same reason.
        foreach (var fault in SavedFolder.ListedIn(spec.Labels).Select(path => FaultOf(path, step, plan, cluster)).OfType<string>())
            yield return new($"{place}.x-backup.folders", fault, IsRefusal: step.IsChange);
        foreach (var fault in step.IsChange ? Intrusions(step, cluster) : [])
            yield return new($"{place}.volumes", fault, IsRefusal: true);
        foreach (var folder in SavedFolder.AllOf(spec).Except(SavedFolder.AllOf(step.Present?.Spec)))
        {
            if (FaultOf(folder.Path, step, plan, cluster) is null)
                yield return new($"{place}.x-backup", $"{folder.Path} is backed up as the volume {folder.Volume}", IsRefusal: false);
        }
    }

    private static string? FaultOf(string path, ServiceStep step, DeployPlan plan, ClusterFacts cluster)
    {
        if (cluster.Namespace.Length > 0)
            return "host folders cannot be backed up in a namespace. Use a named volume";
        if (!path.StartsWith('/'))
            return $"'{path}' is not an absolute path on the host. Volumes and the project's own data folders need not be listed";
        if (SavedFolder.AllOf(step.Spec).FirstOrDefault(folder => folder.Path == SavedFolder.Clean(path)) is not { } folder)
            return $"{step.Name} does not mount {path} from the host. List the path that is left of the colon under volumes";
        if (MountStorage.OfPath(folder.Path, step.Spec.Labels) == StorageKind.Shared)
            return $"{path} is listed under {MountStorage.ComposeKey}. Back it up on its file server, or mount it as a named volume";
        if (FolderRules.PathFault(folder) is { } fault)
            return fault;
        var home = plan.Services.FirstOrDefault(other => other.Node is not null && SavedFolder.AllOf(other.Spec).Contains(folder))?.Node;
        if (home is null)
        {
            // A service that has found no node has a refusal of its own.
            return cluster.Nodes.Any(step.Spec.Fits)
                ? $"each node that runs {step.Name} has its own {path}, and those cannot be backed up. Run the service on one node"
                : null;
        }
        var untouched = cluster.Services.Except(plan.Removed).Where(service => plan.Services.All(other => other.Name != service.Spec.Name));
        var specs = plan.Services.Select(other => other.Spec).Concat(untouched.Concat(cluster.Others).Select(service => service.Spec));
        return cluster.FindNode(home.Value.Id) is { } node ? FolderRules.Conflict(folder, node, specs) : null;
    }

    /// <summary>New mounts that would end the backups of another project's folder, or pass for such a folder.</summary>
    private static IEnumerable<string> Intrusions(ServiceStep step, ClusterFacts cluster)
    {
        foreach (var mount in step.Spec.Mounts().Where(mount => mount.Type == "volume" && SavedFolder.Parse(mount.Source) is not null))
            yield return $"the name {mount.Source} is reserved for the backups of a host folder. Give the volume another name";
        foreach (var other in cluster.Others.Select(service => service.Spec))
        {
            var node = cluster.FindNode(other.PinnedNode());
            foreach (var folder in SavedFolder.AllOf(other))
            {
                if (FolderRules.Conflict(folder, node, [step.Spec]) is { } conflict
                    && (step.Present is null || FolderRules.Conflict(folder, node, [step.Present.Spec]) is null))
                    yield return conflict;
            }
        }
    }
}
