using System.Globalization;
using Skep.Planning.Specs;

namespace Skep.Planning.Nodes;

/// <summary>Tells the mounts that keep data on a node's own disk, or may, from all others.</summary>
public static class DataMounts
{
    /// <summary>Skep's agents and the built-in registry get their data from their peers, and its helpers keep none.</summary>
    /// <param name="service">Null if it is removed.</param>
    public static IEnumerable<Mount> Of(TaskSpec task, ServiceSpec? service)
    {
        var isOwn = VolumeLabels.IsSkeps(service?.Labels);
        if (isOwn && (service!.IsGlobal() || service!.Stack() == BuiltInRegistry.Stack))
            return [];
        // A declaration also holds for the tasks from before it.
        bool IsShared(Mount mount) => MountStorage.Of(mount, service?.Labels) == StorageKind.Shared
            || service?.Mounts().Any(now => now.Source == mount.Source && MountStorage.IsDeclared(now.VolumeOptions?.Labels)) == true;
        return (task?.ContainerSpec?.Mounts ?? []).Where(mount => !IsShared(mount) && mount.Type switch
        {
            "volume" => !MountStorage.IsInMemory(mount) && !(isOwn && mount.Source.Length == 0)
                && !VolumeLabels.IsFiles(mount.Source),
            "bind" => !isOwn && !mount.ReadOnly && !MountStorage.IsSystemPath(mount.Source),
            _ => false,
        });
    }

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
}
