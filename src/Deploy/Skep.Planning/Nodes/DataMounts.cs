using System.Globalization;
using Skep.Planning.Specs;

namespace Skep.Planning.Nodes;

/// <summary>Tells the mounts that keep data on a node's own disk from all others.</summary>
public static class DataMounts
{
    private static readonly string[] s_systemPaths =
        ["/dev", "/proc", "/sys", "/run", "/var/run", "/etc/localtime", "/etc/timezone"];

    private static readonly string[] s_sharedFileSystems = ["nfs", "cifs", "smb", "ceph", "glusterfs", "fuse", "tmpfs"];

    /// <summary>Skep's agents and the built-in registry get their data from their peers, and its helpers keep none.</summary>
    /// <param name="service">Null if it is removed.</param>
    public static IEnumerable<Mount> Of(TaskSpec task, ServiceSpec? service)
    {
        var isOwn = VolumeLabels.IsSkeps(service?.Labels);
        if (isOwn && (service!.IsGlobal() || service!.Stack() == BuiltInRegistry.Stack))
            return [];
        return (task?.ContainerSpec?.Mounts ?? []).Where(mount => mount.Type switch
        {
            "volume" => IsLocal(mount.VolumeOptions?.DriverConfig) && !(isOwn && mount.Source.Length == 0)
                && !VolumeLabels.IsFiles(mount.Source),
            "bind" => !isOwn && !mount.ReadOnly && !IsSystemPath(mount.Source),
            _ => false,
        });
    }

    /// <param name="type">The option "type" of a volume of the local driver.</param>
    public static bool IsSharedFileSystem(string? type) =>
        Array.Exists(s_sharedFileSystems, shared => type?.StartsWith(shared, StringComparison.Ordinal) == true);

    internal static DataKind KindOf(Mount mount) =>
        mount.Type == "bind" ? DataKind.BindMount : mount.Source.Length > 0 ? DataKind.Volume : DataKind.AnonymousVolume;

    internal static bool IsTemplate(Mount mount) => mount.Source.Contains("{{", StringComparison.Ordinal);

    /// <summary>The name that the node knows it by.</summary>
    internal static string NameOf(Mount mount, SwarmTask task, string service, Node node) => mount.Source.Length == 0
        ? mount.Target
        : mount.Source.Replace("{{ ", "{{", StringComparison.Ordinal).Replace(" }}", "}}", StringComparison.Ordinal)
            .Replace("{{.Task.Slot}}", task.Slot.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
            .Replace("{{.Service.Name}}", service, StringComparison.Ordinal)
            .Replace("{{.Node.Hostname}}", node.Description.Hostname, StringComparison.Ordinal)
            .Replace("{{.Node.ID}}", node.ID, StringComparison.Ordinal);

    /// <summary>Plugins keep volumes on other storage, except those that say otherwise, such as local-persist.</summary>
    private static bool IsLocal(Driver? driver) =>
        (driver?.Name is null or "" || driver.Name.Contains("local", StringComparison.Ordinal))
        && !IsSharedFileSystem(driver?.Options?.GetValueOrDefault("type"));

    private static bool IsSystemPath(string path) =>
        path.EndsWith(".sock", StringComparison.Ordinal) || path.EndsWith(".socket", StringComparison.Ordinal)
        || Array.Exists(s_systemPaths, system => $"{path}/".StartsWith($"{system}/", StringComparison.Ordinal));
}
