using Skep.Planning.Checks;
using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>Finds the volumes that a deployment leaves unused, and refuses it if a service would miss their data.</summary>
internal static class DetachedVolumes
{
    public static List<VolumeStep> Of(
        Deployment deployment, IReadOnlyList<ServiceStep> services, IReadOnlyList<Service> removed,
        ClusterFacts cluster, PlanOptions options, List<Finding> findings)
    {
        if (deployment.IsAddon)
            return [];
        var staying = cluster.Services.Where(service => deployment.Inactive.Contains(service.Spec.Name))
            .Select(service => service.Spec);
        var used = deployment.Services.Select(service => service.Spec).Concat(staying)
            .SelectMany(spec => spec.TaskTemplate.Sources()).ToHashSet();
        var mounts = cluster.Services
            .SelectMany(service => service.Spec.Mounts(), (service, mount) => (Service: service, Mount: mount))
            .Where(use => VolumeRecord.AppliesTo(use.Mount) && !used.Contains(use.Mount.Source))
            .OrderBy(use => use.Service.Spec.Name, StringComparer.Ordinal)
            .ToList();
        var isOtherProject = options.Restores is null && removed.Count == cluster.Services.Count
            && !cluster.Services.Any(service => service.Spec.TaskTemplate.LocalVolumes().Any(used.Contains));

        var started = services.Where(step => !step.IsSkipped).Select(step => step.Wanted).ToList();
        var steps = new List<VolumeStep>();
        foreach (var uses in mounts.GroupBy(use => use.Mount.Source))
        {
            var (name, record) = (uses.Key, cluster.VolumeRecords.GetValueOrDefault(uses.Key));
            var home = VolumeLocation.Of(name, canHaveRecord: true, cluster).Home;
            var found = home is { } node && cluster.FindNode(node.Id) is not null
                ? new VolumeRecord(name, "", node.Id, node.Hostname)
                : null;
            steps.Add(new(name, VolumeState.Detached, home?.Hostname ?? "") { OldRecord = record, NewRecord = record ?? found });
            if (options.AbandonedVolumes.Contains(name))
                continue;
            var remedy =
                $"Its data stays on {home?.Hostname ?? "the nodes"}. To continue without it: {PlanOptions.AbandonOption} {name}";
            if (uses.Select(use => Successor(use.Service, use.Mount, started, cluster))
                .FirstOrDefault(found => found is not null) is var (service, target))
            {
                var subpath = uses.First().Mount.VolumeOptions?.Subpath is [_, ..] part ? $" and 'volume.subpath: {part}'" : "";
                var problem = service.Spec.Mounts().FirstOrDefault(mount => mount.Target == target) switch
                {
                    { } now when MountChecks.IsShipped(now) => $"{MountChecks.HiddenByFiles(target, name)}. ",
                    { Source: [_, ..] other } => $"{target} would mount {other} instead of the volume {name}. "
                        + (options.Restores is null && record?.Doubt is null or VolumeDoubt.None
                            ? $"To keep the data, mount a volume with 'name: {name}'{subpath} there. "
                            : ""),
                    _ => $"{target} would no longer be the volume {name}. ",
                };
                findings.Add(new($"services.{service.Key}.volumes", problem + remedy, IsRefusal: true));
            }
            else if (isOtherProject)
            {
                findings.Add(new(
                    "name", $"this would remove every service of {deployment.Name}, and leave its volume {name} unused. "
                    + $"If this is another project, give it another name with -p. {remedy}", IsRefusal: true));
            }
        }
        return steps;
    }

    /// <summary>The service that expects the data at its path: the same one, or a new one that mounts something there.</summary>
    private static (WantedService Service, string Target)? Successor(
        Service user, Mount mount, List<WantedService> services, ClusterFacts cluster)
    {
        var successor = services.Find(service => service.Name == user.Spec.Name)
            ?? services.Find(service => cluster.FindService(service.Name) is null
                && service.Spec.Repository() == user.Spec.Repository()
                && service.Spec.Mounts().Any(other => other.Target == mount.Target));
        return successor is null ? null : (successor, mount.Target);
    }
}
