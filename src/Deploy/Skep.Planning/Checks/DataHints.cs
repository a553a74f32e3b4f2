using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Planning.Checks;

/// <summary>Notes on data that the user may expect, where nothing that runs loses any and so nothing is refused.</summary>
internal static class DataHints
{
    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster, PlanOptions options) =>
    [
        .. FormerVolumes(plan, cluster), .. UnprotectedVolumes(plan, cluster), .. RenamedProject(plan, cluster),
        .. UnknownVolumes(plan, cluster, options),
    ];

    /// <summary>They have no record and are named after their service, so they survive neither a rename nor skep down.</summary>
    private static IEnumerable<Finding> UnprotectedVolumes(DeployPlan plan, ClusterFacts cluster)
    {
        static IEnumerable<Mount> MountsOf(ServiceSpec? spec) => (spec?.Mounts() ?? []).Where(VolumeLabels.IsUnprotected);
        foreach (var step in plan.Services.Where(step => step is { Action: ServiceAction.Create, Wanted.Home: null }))
        {
            var targets = MountsOf(step.Spec).Select(mount => mount.Target).ToHashSet();
            var place = $"services.{step.Wanted.Key}.volumes";
            foreach (var mount in plan.RenamedFrom(step).SelectMany(MountsOf).Where(mount => targets.Contains(mount.Target)))
            {
                yield return new(place, $"{mount.Target} starts empty. To keep the data of the removed service, mount a volume "
                    + $"with 'name: {UnprotectedHome.NameOf(mount)}' there", IsRefusal: false);
            }
            foreach (var mount in MountsOf(cluster.Releases.Current?.FindService(step.Name)?.Spec).Where(mount => targets.Contains(mount.Target)))
            {
                yield return new(place, $"{mount.Target} is empty unless the task starts on its former node. To keep the data, "
                    + $"mount a volume with 'name: {UnprotectedHome.NameOf(mount)}' there", IsRefusal: false);
            }
        }
    }

    /// <summary>A service that was removed by hand comes back with another volume at the same path.</summary>
    private static IEnumerable<Finding> FormerVolumes(DeployPlan plan, ClusterFacts cluster) =>
        from step in plan.Services
        where step.Action == ServiceAction.Create
        from former in cluster.Releases.Current?.FindService(step.Name)?.Spec.Mounts() ?? []
        let record = cluster.VolumeRecords.GetValueOrDefault(former.Source)
        where record is not null && plan.Volumes.All(volume => volume.Name != former.Source)
        select new Finding(
            $"services.{step.Wanted.Key}.volumes",
            $"in release {cluster.Releases.Current!.Number}, {former.Target} was the volume {former.Source}. "
                + $"Its data stays on {record.Hostname}, and {step.Name} starts without it",
            IsRefusal: false);

    /// <summary>A project is named after its folder, so a renamed or copied folder gets new volumes.</summary>
    private static IEnumerable<Finding> RenamedProject(DeployPlan plan, ClusterFacts cluster)
    {
        if (cluster.Releases.Current is not null || !plan.Volumes.Any(volume => volume.State == VolumeState.New))
            yield break;
        // Many projects have a db with the same image, but each has its own settings for it.
        static string SettingsOf(ServiceSpec spec) =>
            spec.TaskTemplate is { ContainerSpec: { } container } task && task.LocalVolumes().Any()
                ? string.Join(' ', [.. (container.Env ?? []).Order(StringComparer.Ordinal), .. container.Args ?? []])
                : "";
        static IEnumerable<string> Shapes(string project, IEnumerable<ServiceSpec> specs) => specs
            .Select(spec => $"{spec.Name[Math.Min(project.Length, spec.Name.Length)..]} {spec.Repository()} {SettingsOf(spec)}")
            .Order(StringComparer.Ordinal);
        var own = Shapes(plan.Project, plan.Services.Select(step => step.Spec)).ToList();
        var twin = cluster.Others.Select(service => service.Spec).GroupBy(spec => spec.Stack() ?? "")
            .FirstOrDefault(stack => Shapes(stack.Key, stack).SequenceEqual(own));
        if (twin is not null)
        {
            yield return new("name",
                $"{plan.Project} is a new project, so its volumes start empty. "
                + $"If it is the project {twin.Key} in a renamed or copied folder, add: -p {twin.Key}", IsRefusal: false);
        }
    }

    private static IEnumerable<Finding> UnknownVolumes(DeployPlan plan, ClusterFacts cluster, PlanOptions options) =>
        options.AbandonedVolumes
            .Where(name => !plan.FinalSpecs.Concat(cluster.Services.Select(one => one.Spec)).Any(spec => spec.TaskTemplate.Uses(name)))
            .Except(cluster.Releases.Current?.Content?.Services.SelectMany(service => service.Data) ?? [])
            .Except(cluster.Services.SelectMany(service => service.Spec.Mounts()).Where(VolumeLabels.IsUnprotected).Select(UnprotectedHome.NameOf))
            .Except(plan.Volumes.Select(volume => volume.Name).Concat(cluster.VolumeRecords.Keys))
            .Except(plan.StorageChanges.Select(change => change.From.Source))
            .Except(cluster.VolumeRecords.Values.Concat(cluster.StorageRecords.Values).Select(record => record.Left?.Successor))
            .Select(name => new Finding(
                PlanOptions.AbandonOption,
                $"{plan.Project} has no volume {name}. Use its name in the cluster, which usually begins with {plan.Project}_",
                IsRefusal: false));
}
