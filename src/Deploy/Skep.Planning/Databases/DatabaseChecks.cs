using Skep.Planning.Specs;

namespace Skep.Planning.Databases;

/// <summary>Refuses new databases in single files of a host or a volume, and warns before a deployed one loses its task.</summary>
internal static class DatabaseChecks
{
    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster) => [.. NewMounts(plan, cluster), .. Warnings(plan)];

    public static IEnumerable<Finding> Warnings(DeployPlan plan) =>
        from service in plan.Services.Where(step => step.RestartsTasks).Select(step => step.Present).OfType<Service>().Concat(plan.Removed)
        from mount in DatabaseFiles.InUseBy(service.Spec)
        where plan.FileMoves.All(move => move.From.Source != mount.Source)
        let key = plan.Services.FirstOrDefault(step => step.Name == service.Spec.Name)?.Wanted.Key
        select new Finding(key is null ? "services" : $"services.{key}.volumes", DatabaseFiles.Warning(service.Spec.Name, mount), false);

    /// <summary>The translation refuses the project's own files, whose content it knows.</summary>
    private static IEnumerable<Finding> NewMounts(DeployPlan plan, ClusterFacts cluster)
    {
        static string SourceOf(Mount mount) => $"{mount.Source}/{mount.VolumeOptions?.Subpath}".TrimEnd('/');
        var deployed = cluster.Services.Select(service => service.Spec)
            .Concat(cluster.Releases.Current?.Content?.Services.Select(service => service.Spec) ?? [])
            .SelectMany(spec => spec.Mounts()).Where(mount => !mount.ReadOnly).Select(SourceOf);
        return
            from step in plan.Services
            where plan.Restores is null
            from mount in DatabaseFiles.Of(step.Spec)
            where !DatabaseFiles.IsDataFile(mount) && !deployed.Contains(SourceOf(mount))
            select new Finding(
                $"services.{step.Wanted.Key}.volumes", DatabaseFiles.Refusal(SourceOf(mount), mount.Target), IsRefusal: true);
    }
}
