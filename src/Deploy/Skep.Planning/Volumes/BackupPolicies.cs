using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>A backup policy belongs to the volume, although its services carry it. Only a deployment changes it.</summary>
internal static class BackupPolicies
{
    /// <summary>Gives the specs of a rollback the policies that their volumes have now.</summary>
    public static void Keep(IReadOnlyList<ServiceSpec> specs, ClusterFacts cluster)
    {
        var present = Present(cluster);
        foreach (var spec in specs)
            FolderRules.KeepChoice(spec, present);
        var heirs = present.Where(other => PolicyOf(other).Any()).ToLookup(other => specs
            .Where(spec => VolumesOf(spec).Intersect(VolumesOf(other)).Any())
            .OrderBy(spec => (spec.Name != other.Name, spec.IsJob() || spec.IsGlobal())).FirstOrDefault());
        foreach (var spec in specs.Where(spec => VolumesOf(spec).Intersect(present.SelectMany(VolumesOf)).Any()))
        {
            var donor = heirs[spec].MinBy(other => other.Name != spec.Name);
            // A dump command, and what it lets a backup exclude, fit only the mounts that they were written for.
            bool IsKept(string label) =>
                IsSchedule(label) || donor is null || (donor.Name == spec.Name && MountsOf(donor).SetEquals(MountsOf(spec)));
            foreach (var label in PolicyOf(spec).Where(IsKept).ToList())
                spec.Labels!.Remove(label);
            foreach (var label in PolicyOf(donor).Where(IsKept))
                (spec.Labels ??= [])[label] = donor!.Labels![label];
        }
    }

    /// <summary>Notes on the volumes whose scheduled backups end, or that get another retention.</summary>
    public static IEnumerable<Finding> Changes(DeployPlan plan, ClusterFacts cluster)
    {
        var untouched = cluster.Services.Except(plan.Removed).Where(service => plan.Services.All(step => step.Name != service.Spec.Name));
        var after = plan.FinalSpecs.Concat(untouched.Concat(cluster.Others).Select(service => service.Spec));
        foreach (var volume in Scheduled(cluster.Services.Select(service => service.Spec)).Except(Scheduled(after)))
            yield return new("x-backup",
                $"{volume} is no longer backed up on a schedule. Its existing snapshots are kept", IsRefusal: false);
        foreach (var step in plan.Services.Where(step => PolicyOf(step.Present?.Spec).Any()))
        {
            var keep = KeepOf(step.Spec);
            if (keep.Count > 0 && keep.All(label => label.Value != "all") && !keep.SetEquals(KeepOf(step.Present!.Spec)))
                yield return new($"services.{step.Wanted.Key}.x-backup",
                    "the next backup deletes the snapshots that the new 'keep' setting does not cover", IsRefusal: false);
        }
    }

    /// <summary>After skep down, the last release has the policies.</summary>
    private static List<ServiceSpec> Present(ClusterFacts cluster) =>
    [
        .. cluster.Services.Select(service => service.Spec)
            .Concat(cluster.Releases.Current?.Content?.Services.Select(service => service.Spec) ?? []).DistinctBy(spec => spec.Name),
    ];

    private static IEnumerable<string> Scheduled(IEnumerable<ServiceSpec> specs) =>
        specs.Where(spec => VolumeLabels.HasSchedule(spec.Labels)).SelectMany(VolumesOf);

    private static IEnumerable<string> VolumesOf(ServiceSpec spec) => MountsOf(spec).Select(mount => mount.Source);

    private static HashSet<(string Source, string Target)> MountsOf(ServiceSpec spec) =>
        [.. SavedFolder.WithVolumes(spec).Select(mount => (mount.Source, mount.Target))];

    private static IEnumerable<string> PolicyOf(ServiceSpec? spec) => spec?.Labels?.Keys.Where(VolumeLabels.IsPolicy) ?? [];

    private static HashSet<KeyValuePair<string, string>> KeepOf(ServiceSpec spec) =>
        [.. spec.Labels?.Where(label => label.Key.Split('.') is ["skep", "backup", "keep", ..]) ?? []];

    private static bool IsSchedule(string label) => label.Split('.') is [_, _] or [_, _, "schedule" or "keep" or "verify", ..];
}
