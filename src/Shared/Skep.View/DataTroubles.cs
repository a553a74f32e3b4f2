using System.Globalization;
using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>A service, as far as its data is concerned.</summary>
/// <param name="Volumes">Those with a name.</param>
public sealed record DataService(string Id, string Name, IReadOnlyDictionary<string, string>? Labels, IReadOnlyList<string> Volumes, IEnumerable<string>? Constraints)
{
    /// <summary>The writable volumes that are on a node's own disk, and shared by its tasks there.</summary>
    public IEnumerable<string> Written { get; init; } = [];

    /// <summary>Whether an update starts the new task before it stops the old one.</summary>
    public bool StartsFirst { get; init; }
}

/// <summary>Says in words whether the data of services is safe, and within their reach.</summary>
/// <param name="backups">By volume.</param>
/// <param name="hasScheduler">Whether the cluster makes backups itself.</param>
public sealed class DataTroubles(IEnumerable<DataService> services, IReadOnlyDictionary<string, BackupState> backups, IReadOnlyList<NodeRow> nodes, bool hasScheduler, DateTimeOffset now)
{
    internal const double FullDisk = 0.9;

    internal const string RepeatCommand = "wait for that command, or repeat it if it was interrupted";

    /// <summary>A service stands still for seconds while its data is moved.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, DataService> _services = services.Where(service => service.Volumes.Count > 0 && !VolumeLabels.IsSkeps(service.Labels)).ToDictionary(service => service.Id);

    /// <summary>By id and by name.</summary>
    private readonly Lazy<ILookup<string, NodeRow>> _nodes = new(() => nodes.SelectMany(node => new[] { node.Id, node.Name }, (node, key) => (key, node)).ToLookup(pair => pair.key, pair => pair.node));

    /// <summary>Only backups that somebody counts on have faults. A volume without any may be a cache, or saved by other means.</summary>
    public IReadOnlyList<VolumeRow> Volumes => field ??=
    [
        .. _services.Values.OrderBy(service => service.Name, StringComparer.Ordinal).SelectMany(RowsOf)
            .OrderBy(volume => !volume.IsScheduled).DistinctBy(volume => volume.Name),
    ];

    /// <summary>All about the backups of one service.</summary>
    public IEnumerable<Trouble> Of(string serviceId) => _services.GetValueOrDefault(serviceId) is { } service ? Faults(service).Concat(service.Volumes.Select(volume => Standing(service, volume))) : [];

    internal bool HasVolumes(string serviceId) => _services.ContainsKey(serviceId);

    /// <returns>Null unless skep volume has paused the service.</returns>
    internal Trouble? Paused(string serviceId) =>
        _services.GetValueOrDefault(serviceId) is { } service && service.Labels?.ContainsKey(VolumeLabels.Pause) == true
            ? About(service, "warning",
                $"{service.Name} was stopped by skep volume, which moves, backs up or restores its data.", RepeatCommand)
            : null;

    /// <returns>Null unless a skep volume command has left the service stopped, or may have.</returns>
    internal Trouble? Stopped(ServiceRow service) => _services.GetValueOrDefault(service.Id) is not { } own ? null
        : Restoring(own) ?? (now - service.UpdatedAt > LongestPause && Paused(service.Id) is { } paused ? paused with { Since = service.UpdatedAt } : null);

    /// <summary>Not for the first screen, because replicas may share a folder of uploads on purpose.</summary>
    /// <param name="tasks">Those of the service.</param>
    internal IEnumerable<Trouble> TwoWriters(string serviceId, IEnumerable<TaskRow> tasks)
    {
        const string Risk = "That corrupts a database.";
        if (_services.GetValueOrDefault(serviceId) is not { } service || !service.Written.Any())
            yield break;
        var (name, volumes) = (service.Name, ServiceTroubles.Names([.. service.Written.Distinct()]));
        var crowded = tasks.Where(task => task is { State: "running", DesiredState: "running" })
            .GroupBy(task => task.NodeId).Where(onNode => onNode.Count() > 1).Select(onNode => onNode.First().Node).ToList();
        if (crowded.Count > 0)
        {
            yield return About(service, "warning",
                $"Several tasks of {name} write to {volumes} on {ServiceTroubles.Names(crowded)}. {Risk}",
                $"unless they can share files, `docker service scale {name}=1`");
        }
        if (service.StartsFirst)
        {
            yield return About(service, "warning",
                $"{name} is updated start-first, so its old and new task write to {volumes} at the same time. {Risk}",
                $"unless they can share files, `docker service update --update-order stop-first {name}`");
        }
    }

    /// <returns>Null unless the service is tied to a node that is down or was removed.</returns>
    public Trouble? LostNode(string serviceId)
    {
        if (_services.GetValueOrDefault(serviceId) is not { } service || VolumeLabels.NodeIn(service.Constraints) is not { } tie)
            return null;
        var (node, saved) = (NodeOf(service), service.Volumes.Select(volume => backups.GetValueOrDefault(volume)?.Saved).ToList());
        // A node that nobody knows may be a slip of the pen.
        if (node is null ? saved.Contains(null) : node.State != "down")
            return null;
        if (node is not null && _nodes.Value[node.Name].Any(other => other.State == "ready"))
        {
            return new("critical", "service", service.Id, service.Name,
                $"{service.Name} cannot start: its data is on {node.Name}, which has rejoined the cluster under a new node ID.",
                $"`skep node recover {node.Name}`, which uses the data if the host still has it")
            { Cause = "its data's node is lost" };
        }
        var (name, isSaved) = (node?.Name ?? tie, !saved.Contains(null));
        return new("critical", "service", service.Id, service.Name,
            $"{service.Name} cannot start: its data is on {name}, which is "
            + $"{(node is null ? "no longer in the cluster" : "down")}. "
            + $"{(isSaved ? $"The newest backup is {Age(saved.Min())} old." : "Not all of its data has a backup.")}",
            node is null ? $"`skep node recover {name}`" : $"start {name} again{(isSaved ? $"; if it is permanently lost, `skep node recover {name}`" : "")}")
        { Cause = "its data's node is lost", LostNode = node?.Name };
    }

    internal static Trouble FullDiskOf(NodeRow node, Usage used) => new("warning", "node", node.Id, node.Name,
        string.Create(CultureInfo.InvariantCulture,
            $"The disk of {node.Name} is {used.Disk / used.DiskLimit:P0} full: "
            + $"{Quantities.Size(used.DiskLimit - used.Disk)} free."),
        $"`docker system prune` on {node.Name}; `skep volume ls` lists volumes that you could move")
    { Cause = "full disk" };

    private static Trouble? Restoring(DataService service) => service.Labels?.GetValueOrDefault(VolumeLabels.Restoring) is not { } restored ? null
        : About(service, "critical", $"{service.Name} is stopped until the restore of {restored} is complete.",
            $"if the restore was interrupted, repeat it with the same options; `skep volume restore {restored}` takes the newest backup");

    private IEnumerable<Trouble> Faults(DataService service) =>
        ((Trouble?[])[Restoring(service)]).OfType<Trouble>().Concat(RowsOf(service).SelectMany(volume => volume.Faults).Distinct());

    private IEnumerable<VolumeRow> RowsOf(DataService service)
    {
        var (isScheduled, node) = (VolumeLabels.HasSchedule(service.Labels), NodeOf(service)?.Name);
        Trouble[] disabled = isScheduled && !hasScheduler
            ? [About(service, "warning", $"{service.Name} has a backup schedule, but scheduled backups are not enabled.", $"`{VolumeLabels.UpCommand}`")]
            : [];
        foreach (var volume in service.Volumes)
        {
            var (backup, faults) = (backups.GetValueOrDefault(volume), disabled.ToList());
            if (isScheduled && volume.Contains("{{", StringComparison.Ordinal))
            {
                faults.Add(About(service, "warning",
                    $"{service.Name} has a backup schedule, but its volume for each task ({volume}) cannot be backed up.",
                    "make each replica a service with a volume of its own"));
            }
            foreach (var (text, command) in backup?.Faults(node, now) ?? [])
            {
                var (remedy, shared) = BackupAdvice.For(text, command, volume, node);
                faults.Add(About(service, "warning", $"{char.ToUpperInvariant(text[0])}{text[1..].TrimEnd('.')}.", remedy) with { Shared = shared });
            }
            if (backup is { Due: null, Failure: null } && now - backup.Saved > BackupState.Old)
            {
                faults.Add(About(service, "warning", $"The last backup of {volume} was {Age(backup.Saved)} ago.",
                    $"`skep volume backup {volume}`, and `x-backup: daily` in its Compose file"));
            }
            yield return new(volume, service.Id, service.Name, node ?? "", backup, isScheduled) { Faults = faults };
        }
    }

    private Trouble Standing(DataService service, string volume) => backups.GetValueOrDefault(volume) switch
    {
        { Saved: { } saved } backup => About(service, backup.Due is null && now - saved > BackupState.Old ? "warning" : "good", string.Create(CultureInfo.InvariantCulture,
            $"{volume} was backed up {Age(saved)} "
            + $"ago{(backup.Away > 0 ? $", with {Quantities.Time((long)(backup.Away * 1e9))} of downtime" : "")}. "
            + $"{(backup.Verified is null ? "No restore test has passed yet" : $"A restore test last passed {Age(backup.Verified)} ago")}."), ""),
        { Due: { } due } => About(service, "warning", string.Create(CultureInfo.InvariantCulture, $"{volume} has no backup yet. The first one is due at {due.UtcDateTime:yyyy-MM-dd HH:mm} UTC."), $"`skep volume backup {volume}` makes one now"),
        _ => About(service, "warning", $"{volume} has no backup: if its node is lost, so is the data.", VolumeLabels.HasSchedule(service.Labels) ? "" : $"`x-backup: daily` in the Compose file, or `docker service update --label-add skep.backup=daily {service.Name}`"),
    };

    private NodeRow? NodeOf(DataService service) => VolumeLabels.NodeIn(service.Constraints) is { } tie ? _nodes.Value[tie].MinBy(node => node.State == "down") : null;

    private string Age(DateTimeOffset? time) => ServiceTroubles.Ago(now - time!.Value);

    private static Trouble About(DataService service, string severity, string text, string remedy) =>
        new(severity, "service", service.Id, service.Name, text, remedy) { Cause = "backups", IsAboutData = true };
}
