using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Skep.Planning.Projects;

namespace Skep.Volumes;

/// <summary>A volume of one node, as far as managers know it: they hear of volumes only from services.</summary>
/// <param name="Node">The node's id; empty while no task has made the volume.</param>
public sealed partial record VolumeUse(string Volume, string Node, IReadOnlyList<Types.Service> Services)
{
    /// <param name="records">By volume. A record counts where no task runs.</param>
    public static IReadOnlyList<VolumeUse> Of(
        IReadOnlyList<Types.Service> services, IReadOnlyList<Types.Task> tasks, IReadOnlyList<Types.Node> nodes, IReadOnlyDictionary<string, VolumeRecord>? records = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var places = tasks.Where(task => task.NodeID.Length > 0).ToLookup(task => task.ServiceID);
        return [.. services.SelectMany(service => Volumes(service).SelectMany(volume => NodesOf(service, places[service.ID], nodes, records?.GetValueOrDefault(volume.Source)), (volume, node) => (volume.Source, Node: node, Service: service)))
            .GroupBy(use => (use.Source, use.Node), use => use.Service).Select(use => new VolumeUse(use.Key.Source, use.Key.Node, [.. use.Distinct()]))
            .OrderBy(use => use.Volume, StringComparer.Ordinal).ThenBy(use => use.Node, StringComparer.Ordinal)];
    }

    /// <summary>
    /// The named volumes and saved folders of a service. Those of skep's own helpers and of skep run are somebody else's.
    /// </summary>
    public static IEnumerable<Types.Mount> Volumes(Types.Service service)
    {
        ArgumentNullException.ThrowIfNull(service);
        return service.Spec.Labels?.GetValueOrDefault(DockerLabels.Stack) == VolumeProgram.Stack || service.Spec.IsOneOff()
            ? []
            : SavedFolder.WithVolumes(service.Spec);
    }

    /// <summary>The volumes whose services ask for scheduled backups.</summary>
    public static IEnumerable<string> Scheduled(IEnumerable<Types.Service> services) =>
        services.Where(service => VolumeLabels.HasSchedule(service.Spec.Labels)).SelectMany(Volumes).Select(mount => mount.Source).Distinct();

    /// <summary>By volume. Where its services disagree, a volume's storage is unknown.</summary>
    internal static Dictionary<string, StorageKind> StorageOf(IEnumerable<Types.Service> services) => services
        .SelectMany(Volumes).GroupBy(mount => mount.Source, mount => MountStorage.Of(mount))
        .ToDictionary(kinds => kinds.Key, kinds => kinds.Distinct().ToList() is [var only] ? only : StorageKind.Unknown);

    /// <summary>Whether a service that started on another node would certainly miss this volume's data.</summary>
    internal static bool NeedsPin(Types.Mount mount) => MountStorage.Of(mount) == StorageKind.Local && !MountStorage.IsInMemory(mount);

    /// <summary>The services that use a volume, and those that share another volume with one of them.</summary>
    internal static List<Types.Service> Together(string volume, IReadOnlyList<Types.Service> services)
    {
        var (volumes, users) = (new HashSet<string> { volume }, new List<Types.Service>());
        for (var known = -1; known < users.Count;)
        {
            known = users.Count;
            users = [.. services.Where(service => Volumes(service).Any(mount => volumes.Contains(mount.Source)))];
            volumes.UnionWith(users.SelectMany(Volumes).Select(mount => mount.Source));
        }
        return users;
    }

    /// <summary>Whether each task gets a volume of its own, such as data-{{.Task.Slot}}.</summary>
    public static bool IsTemplate(string source) => source?.Contains("{{", StringComparison.Ordinal) == true;

    /// <summary>Whether a mount's source, which may be a template, can mean this volume.</summary>
    public static bool Matches(string source, string volume) => IsTemplate(source)
        ? FileSystemName.MatchesSimpleExpression(Placeholder().Replace(source, "?*"), volume, ignoreCase: false)
        : source == volume;

    /// <summary>Stands for a volume that no service mounts.</summary>
    internal static Types.Mount Plain(string volume) =>
        SavedFolder.Parse(volume)?.MountAt(target: "") ?? new() { Type = "volume", Source = volume };

    /// <summary>
    /// Where its tasks are; while it has none, the recorded node, the one to which it is pinned, or that on which it
    /// ran last.
    /// </summary>
    private static IEnumerable<string> NodesOf(
        Types.Service service, IEnumerable<Types.Task> tasks, IReadOnlyList<Types.Node> nodes, VolumeRecord? record) =>
        tasks.Where(task => task.DesiredState == TaskState.Running).Select(task => task.NodeID).Distinct().DefaultIfEmpty(record?.NodeId
            ?? (NodeConstraint.NodeIn(service.Spec.TaskTemplate.Placement?.Constraints) is { } tie
                ? nodes.FirstOrDefault(
                    node => node.Description.Hostname.Equals(tie, StringComparison.OrdinalIgnoreCase))?.ID ?? tie
                : tasks.MaxBy(task => task.CreatedAt)?.NodeID ?? ""));

    [GeneratedRegex(@"\{\{.*?\}\}")]
    private static partial Regex Placeholder();
}
