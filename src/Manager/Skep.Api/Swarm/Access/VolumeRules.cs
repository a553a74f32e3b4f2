using Skep.Leader.Permissions;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>A deployer mounts another project's volume as an admin has granted it. Its backups stay the owner's.</summary>
internal sealed class VolumeRules(Tenant tenant)
{
    public IEnumerable<Denial> WiderMounts(List<ServiceSpec> grants, ServiceSpec spec)
    {
        var granted = grants.SelectMany(tenant.MountsOf).ToLookup(use => use.Volume, use => use.Mount);
        return
            from use in tenant.MountsOf(spec)
            where !tenant.OwnsVolume(use.Volume) && !granted[use.Volume].Any(grant => Covers(grant, use.Mount))
            select new Denial(AccessRule.Mount,
                $"{tenant.Foreign($"the volume {use.Volume}")}, and the mount at {use.Mount.Target} gives more access to it");
    }

    /// <summary>The volumes that the deployer has mounted as its own, before there was the project that they belong to.</summary>
    public IEnumerable<Denial> Taken(ServiceSpec spec) =>
        from use in VolumeName.In(spec)
        let space = tenant.Permit.Namespace
        let volume = use.Name.Within(space)
        let record = WriterRecords.Find(tenant.State, new(WriterRecord.Volume, volume.AnyVersion) { Namespace = space })
        where record?.Project == tenant.Project && !tenant.OwnsVolume(volume.Text)
        select new Denial(AccessRule.Reference, $"{tenant.Foreign($"the volume {use.Name}")}, and no admin has granted it. "
            + $"Remove the mount, or ask an admin to accept it: docker config rm {WriterRecords.ConfigOf(tenant.State, record, spec)}");

    public IEnumerable<Denial> ForeignBackups(List<ServiceSpec> services) =>
        from service in services
        let policy = PolicyOf(service)
        where policy.Length > 0
        from volume in ForeignVolumesWith(tenant.VolumesOf(service), services)
        select new Denial(AccessRule.Backup,
            $"{tenant.Foreign($"the volume {volume}")}, and this x-backup would apply to it too", policy);

    /// <summary>A backup includes all volumes of each service that mounts one of its volumes.</summary>
    public IEnumerable<string> ForeignVolumesWith(IEnumerable<string> first, List<ServiceSpec> services)
    {
        var volumes = first.ToHashSet();
        for (var known = 0; known < volumes.Count;)
        {
            known = volumes.Count;
            volumes.UnionWith(services.Select(tenant.VolumesOf).Where(volumes.Overlaps)
                .SelectMany(shared => shared).ToList());
        }
        return volumes.Where(volume => !tenant.OwnsVolume(volume));
    }

    /// <summary>What a deployed service does to the volumes that other projects use.</summary>
    public IEnumerable<Denial> Audit(ServiceSpec spec)
    {
        bool IsShared(string volume) =>
            !tenant.OwnsVolume(volume) && tenant.Neighbors.SelectMany(tenant.VolumesOf).Contains(volume);
        var written = tenant.MountsOf(spec).Where(use => !use.Mount.Readonly).Select(use => use.Volume);
        foreach (var volume in written.Where(IsShared))
            yield return new(AccessRule.Mount, $"it can write to {volume}, a volume of another project");
        var saved = PolicyOf(spec).Length > 0 ? ForeignVolumesWith(tenant.VolumesOf(spec), tenant.Services) : [];
        foreach (var volume in saved.Where(IsShared))
            yield return new(AccessRule.Backup, $"its x-backup applies to {volume}, a volume of another project");
    }

    private static string PolicyOf(ServiceSpec service) => string.Join('\0', service.Annotations.Labels
        .Where(label => VolumeLabels.IsPolicy(label.Key))
        .Select(label => $"{label.Key}={label.Value.Length}:{label.Value}").Order(StringComparer.Ordinal));

    private static bool Covers(Mount granted, Mount wanted)
    {
        var (old, now) = (granted.VolumeOptions ?? new(), wanted.VolumeOptions ?? new());
        // By these labels, skep down --volumes takes a volume for the project's own.
        var owners = now.Labels.Where(label =>
            label.Key is DockerLabels.Stack or VolumeLabels.Files or VolumeLabels.Unprotected);
        return (wanted.Readonly || !granted.Readonly)
            && (old.Subpath.Length == 0 || old.Subpath == now.Subpath)
            // Without nocopy, the engine fills an empty volume from the image, also for a read-only mount.
            && (!granted.Readonly || !old.Nocopy || now.Nocopy)
            // Volume records neither place nor hold a mount that is declared shared, and backups ask every mount.
            && MountStorage.IsDeclared(old.Labels) == MountStorage.IsDeclared(now.Labels)
            && !owners.Except(old.Labels).Any();
    }
}
