using Skep.Planning.Specs;

namespace Skep.Hosts.Doctor;

/// <summary>What a host has in the place of a path or volume that is declared shared.</summary>
/// <param name="FileSystem">Empty if it does not answer; for a volume, "plain" or "driver".</param>
/// <param name="IsMountPoint">Whether the path itself is mounted, and not only a folder above it.</param>
public sealed record SharedMount(string Host, string Name, string FileSystem, bool IsMountPoint);

/// <summary>Checks that nodes have what x-shared declares. Where the mount is missing, tasks write to the node's own disk.</summary>
internal static class SharedMountChecks
{
    private static readonly string[] s_ownDisks = ["ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "tmpfs", "overlay"];

    /// <summary>The declared paths and external volumes of the services that may run on a node.</summary>
    public static Dictionary<string, List<string>> NamesByNode(IEnumerable<Types.Node> nodes, IEnumerable<Types.Service> services) => (
        from service in services
        from name in NamesOf(service.Spec)
        from node in nodes
        where node.Spec.Availability != "drain" && service.Spec.Fits(node)
        where DockerLabels.NamespaceOf(node) == service.Spec.Name.Split('@').ElementAtOrDefault(1)
        group name by node.ID).ToDictionary(names => names.Key, names => names.Distinct().ToList());

    public static IEnumerable<SharedMount> Parse(string host, IEnumerable<string> names, string output) =>
        names.Zip(output.Split('\n').Select(line => line.TrimEnd('.').Split(' ')),
            (name, words) => new SharedMount(host, name, words[0], words.Length > 1));

    public static IEnumerable<Finding> Find(Examination seen)
    {
        foreach (var hosts in seen.SharedMounts.GroupBy(mount => mount.Name).OrderBy(hosts => hosts.Key, StringComparer.Ordinal))
        {
            var name = hosts.Key;
            var own = hosts.Where(mount => s_ownDisks.Contains(mount.FileSystem)).ToList();
            // One node may be the file server.
            var lacking = hosts.Where(mount => mount.FileSystem is "missing" or "plain")
                .Concat(own is [{ IsMountPoint: true }] ? [] : own);
            if (Checks.Some(lacking.Select(mount => mount.Host)) is { Length: > 0 } without)
            {
                yield return new(Severity.Problem, without,
                    $"{name} is declared shared, but is missing or on the node's own disk, so tasks there do not get the shared data",
                    name.StartsWith('/')
                        ? $"mount {name} there, also in /etc/fstab. On the file server itself, use a bind mount"
                        : $"save what tasks have written to {name} there, and create the volume again with its driver or options");
            }
            if (Checks.Some(hosts.Where(mount => mount.FileSystem.Length == 0).Select(mount => mount.Host)) is { Length: > 0 } silent)
                yield return new(Severity.Problem, silent, $"the shared path {name} does not respond", "check its file server");
        }
    }

    /// <summary>Only what the service mounts counts, because anybody may set the label.</summary>
    private static IEnumerable<string> NamesOf(Types.ServiceSpec spec) =>
    [
        .. MountStorage.DeclaredPaths(spec.Labels)
            .Where(path => spec.Mounts().Any(mount => mount.Type == "bind" && MountStorage.IsWithin(mount.Source, path))),
        .. spec.Mounts().Where(mount => MountStorage.IsDeclared(mount.VolumeOptions?.Labels)).Select(NameOf).OfType<string>(),
    ];

    /// <returns>An external volume, or the folder that a volume binds; null if the engine mounts the storage itself.</returns>
    private static string? NameOf(Types.Mount volume)
    {
        if (!MountStorage.HasDriver(volume))
            return volume.Source.StartsWith('/') ? null : volume.Source;
        var options = volume.VolumeOptions?.DriverConfig?.Options ?? [];
        return options.GetValueOrDefault("o", "").Split(',').Contains("bind") ? options.GetValueOrDefault("device") : null;
    }
}
