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

    /// <summary>Those of its <see cref="Volumes"/> that every node reaches.</summary>
    public IEnumerable<string> Shared { get; init; } = [];

    /// <summary>The sources of its writable bind mounts.</summary>
    public IEnumerable<string> WrittenFolders { get; init; } = [];

    /// <summary>Of its present and former tasks.</summary>
    public IEnumerable<UnprotectedUse> Unprotected { get; init; } = [];
}

/// <summary>Says in words whether the data of services is safe, and within their reach.</summary>
/// <param name="backups">By volume.</param>
/// <param name="hasScheduler">Whether the cluster makes backups itself.</param>
public sealed class DataProblems(IEnumerable<DataService> services, IReadOnlyDictionary<string, BackupState> backups,
    IReadOnlyList<NodeRow> nodes, bool hasScheduler, DateTimeOffset now)
{
    internal const double FullDisk = 0.9;

    internal static readonly Remedy RepeatCommand =
        $"wait for that skep volume command (move, backup, restore or import), or repeat it if it was interrupted";

    /// <summary>A service stands still for seconds while its data is moved.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, DataService> _services = services.Where(service => service.Volumes.Count > 0 && !VolumeLabels.IsSkeps(service.Labels)).ToDictionary(service => service.Id);

    /// <summary>By id and by name.</summary>
    private readonly Lazy<ILookup<string, NodeRow>> _nodes = new(() => nodes.SelectMany(node => new[] { node.Id, node.Name }, (node, key) => (key, node)).ToLookup(pair => pair.key, pair => pair.node));

    /// <summary>The volumes that place their services, whatever the constraints say.</summary>
    internal Dictionary<string, ReplicaRow> Replicated { get; init; } = [];

    /// <summary>Only backups that somebody counts on have faults. A volume without any may be a cache, or saved by other means.</summary>
    public IReadOnlyList<VolumeRow> Volumes => field ??=
    [
        .. _services.Values.OrderBy(service => service.Name, StringComparer.Ordinal).SelectMany(RowsOf)
            .OrderBy(volume => !volume.IsScheduled).ThenBy(ClaimOf).DistinctBy(volume => volume.Name),
    ];

    internal IReadOnlyList<Problem> LeftBehind { get; } =
        [.. services.Select(LeftBehindData.Of).OfType<Problem>().OrderBy(problem => problem.Subject.Name, StringComparer.Ordinal)];

    /// <summary>By service ID: the host folders that its x-backup leaves out. They are no problem.</summary>
    internal IReadOnlyList<(string ServiceId, string Text)> Notes { get; } =
    [
        .. from service in services
           let note = UnsavedFolders.NoteOn(service.Name, service.Labels, service.WrittenFolders)
           where note is not null
           orderby service.Name
           select (service.Id, note),
    ];

    /// <summary>All about the backups of one service, and the data that it has left behind.</summary>
    public IEnumerable<Problem> Of(string serviceId) => LeftBehind.Where(problem => problem.Subject.Id == serviceId).Concat(
        _services.GetValueOrDefault(serviceId) is { } service
            ? Faults(service).Concat(service.Volumes.Select(volume => Standing(service, volume)))
            : []);

    internal bool HasVolumes(string serviceId) => _services.ContainsKey(serviceId);

    /// <returns>Null unless skep volume has paused the service.</returns>
    internal Problem? Paused(string serviceId) =>
        _services.GetValueOrDefault(serviceId) is { } service && service.Labels?.ContainsKey(VolumeLabels.Pause) == true
            ? About(service, Cause.PausedForData, Severity.Warning,
                $"{service.Name} was stopped by skep volume, which moves, backs up or restores its data.", RepeatCommand)
            : null;

    /// <returns>Null unless skep rollback --with-data has stopped the service. Scaling it up would start the wrong version.</returns>
    internal static Problem? RollingBack(ServiceRow service) => service.Wanted == 0 && RollbackStop.Parse(service.Labels) is { } stop
        ? new(Cause.RestoreIncomplete, Severity.Critical, Subject.Of(service),
            $"{service.Name} is stopped until a rollback with data is complete.",
            $"if the rollback was interrupted, {Run.AsAdmin(stop.CommandFor(service.Stack))} finishes it")
        : null;

    /// <param name="isLocked">Whether a running command holds a volume's lease. One of 0.2.0 holds none.</param>
    /// <returns>Null unless a skep volume command has left the service stopped, or may have.</returns>
    internal Problem? Stopped(ServiceRow service, Func<string, bool> isLocked) =>
        _services.GetValueOrDefault(service.Id) is not { } own ? null
        : Restoring(own)
            ?? (now - service.UpdatedAt > (own.Volumes.Any(isLocked) ? LongestPause : LongestPause / 2) && Paused(service.Id) is { } paused
                ? paused with { Since = service.UpdatedAt }
                : null);

    /// <param name="tasks">Those of the service.</param>
    /// <returns>Null unless several of them write to one volume. They may share a folder of uploads on purpose.</returns>
    internal Problem? SharedByReplicas(string serviceId, IEnumerable<TaskRow> tasks)
    {
        if (WriterOf(serviceId) is not var (service, volumes))
            return null;
        var crowded = tasks.Where(task => task.IsServing())
            .GroupBy(task => task.NodeId).Where(onNode => onNode.Count() > 1).Select(onNode => onNode.First().Node).ToList();
        return crowded.Count == 0 ? null : TwoWriters(service,
            $"Several tasks of {service.Name} write to {volumes} on {ServiceProblems.Names(crowded)}.", Run.Scale(service.Name, 1));
    }

    /// <returns>Null unless the old and the new task of an update write to one volume.</returns>
    internal Problem? SharedInUpdates(string serviceId) => WriterOf(serviceId) is not ({ StartsFirst: true } service, var volumes) ? null
        : TwoWriters(service, $"{service.Name} is updated start-first, so its old and new task write to {volumes} at the same time.",
            Run.Update(service.Name, "--update-order stop-first"));

    private (DataService Service, string Volumes)? WriterOf(string serviceId) =>
        _services.GetValueOrDefault(serviceId) is { } service && service.Written.Any()
            ? (service, ServiceProblems.Names([.. service.Written.Distinct()]))
            : null;

    private static Problem TwoWriters(DataService service, string text, RemedyCommand fix) =>
        About(service, Cause.TwoWriters, Severity.Warning, $"{text} That corrupts a database.",
            $"unless the tasks can safely share files, {fix}");

    /// <returns>Null unless the service is tied to a node that is down or was removed.</returns>
    public Problem? LostNode(string serviceId)
    {
        if (_services.GetValueOrDefault(serviceId) is not { } service || NodeConstraint.NodeIn(service.Constraints) is not { } tie
            || service.Volumes.Any(Replicated.ContainsKey))
            return null;
        var (node, saved) = (NodeOf(service),
            service.Volumes.Except(service.Shared).Select(volume => backups.GetValueOrDefault(volume)?.Saved).ToList());
        // A node that nobody knows may be a slip of the pen.
        if (saved.Count == 0 || (node is null ? saved.Contains(null) : node.State != NodeState.Down))
            return null;
        if (node is not null && _nodes.Value[node.Name].Any(other => other.State == NodeState.Ready))
        {
            return new(Cause.DataNodeRejoined, Severity.Critical, Subject.Service(service.Id, service.Name),
                $"{service.Name} cannot start: its data is on {node.Name}, which has rejoined the cluster under a new node ID.",
                $"{Run.AsAdmin($"skep node recover {node.Name}")}, which uses the data if the host still has it");
        }
        var (name, isSaved) = (node?.Name ?? tie, !saved.Contains(null));
        var recover = Run.AsAdmin($"skep node recover {name}");
        return new(Cause.DataNodeLost, Severity.Critical, Subject.Service(service.Id, service.Name),
            $"{service.Name} cannot start: its data is on {name}, which is "
            + $"{(node is null ? "no longer in the cluster" : "down")}. "
            + $"{(isSaved ? $"The newest backup is {Age(saved.Min())} old." : "Not all of its data has a backup.")}",
            node is null ? recover : ForSilentNode(name))
        {
            LostNode = node?.Name,
            DataNode = name,
            Nodes = node is null ? [] : [node.Id],
            Place = new(PathStep.Engine, name),
            HasBackup = isSaved,
        };
    }

    /// <summary>Its containers may still run and take writes, so recovery comes last.</summary>
    internal static Remedy ForSilentNode(string name) => Remedy
        .Of($"{name} may still be running: {Run.AsAdmin("skep status")} checks that over SSH. If it is off, start {name} again")
        .Then($"Only if it is permanently lost, {Run.AsAdmin($"skep node recover {name}")} restores its backups");

    internal static Problem FullDiskOf(NodeRow node, Usage used) => new(Cause.DiskFull, Severity.Warning, Subject.Of(node),
        string.Create(CultureInfo.InvariantCulture,
            $"The disk of {node.Name} is {used.Disk / used.DiskLimit:P0} full: "
            + $"{Quantities.Size(used.DiskLimit - used.Disk)} free."),
        $"{Run.AsAdmin("docker system prune")} on {node.Name}; {Run.AsAdmin("skep volume ls")} lists volumes that you could move");

    private static Problem? Restoring(DataService service) =>
        service.Labels?.GetValueOrDefault(VolumeLabels.Restoring) is not { } restored ? null
        : About(service, Cause.RestoreIncomplete, Severity.Critical,
            $"{service.Name} is stopped until the restore of {restored} is complete.",
            $"if the restore was interrupted, repeat it with the same options; "
            + $"{Run.AsAdmin($"skep volume restore {restored}")} restores the newest backup");

    /// <summary>A volume is shown with the project whose name it has, or else with one that writes to it.</summary>
    private (bool, bool) ClaimOf(VolumeRow volume)
    {
        var service = _services[volume.ServiceId];
        var project = service.Labels?.GetValueOrDefault(DockerLabels.Stack);
        return (!volume.Name.StartsWith($"{project}_", StringComparison.Ordinal), !service.Written.Contains(volume.Name));
    }

    private IEnumerable<Problem> Faults(DataService service) =>
        ((Problem?[])[Restoring(service)]).OfType<Problem>().Concat(RowsOf(service).SelectMany(volume => volume.Faults).Distinct());

    private IEnumerable<VolumeRow> RowsOf(DataService service)
    {
        var isScheduled = VolumeLabels.HasSchedule(service.Labels);
        Problem[] disabled = isScheduled && !hasScheduler
            ? [About(service, Cause.BackupsDisabled, Severity.Warning,
                $"{service.Name} has a backup schedule, but scheduled backups are not enabled.", Run.AsAdmin(VolumeLabels.UpCommand))]
            : [];
        foreach (var volume in service.Volumes)
        {
            var (backup, faults) = (backups.GetValueOrDefault(volume), disabled.ToList());
            var replica = Replicated.GetValueOrDefault(volume);
            var node = replica?.Owner ?? NodeOf(service)?.Name;
            if (isScheduled && volume.Contains("{{", StringComparison.Ordinal))
            {
                faults.Add(About(service, Cause.NoBackup, Severity.Warning,
                    $"{service.Name} has a backup schedule, but its volume for each task ({volume}) cannot be backed up.",
                    $"make each replica a service with a volume of its own"));
            }
            if (backup is not null && VolumeLabels.ForbidsRestoreTests(service.Labels))
                backup = backup with { VerifyFailure = null };
            foreach (var fault in backup?.Faults(node, now) ?? [])
            {
                var (remedy, shared) = BackupAdvice.For(fault, volume, node);
                var text = $"{char.ToUpperInvariant(fault.Text[0])}{fault.Text[1..].TrimEnd('.')}.";
                faults.Add(About(service, fault.Cause, Severity.Warning, text, remedy) with { Shared = shared });
            }
            if (backup is { Due: null, Failure: null } && now - backup.Saved > BackupState.Old)
            {
                faults.Add(About(service, Cause.BackupOld, Severity.Warning,
                    $"The last backup of {volume} was {Age(backup.Saved)} ago.",
                    $"{Run.AsAdmin($"skep volume backup {volume}")}, "
                    + $"and set {Run.AsDeveloper("x-backup: daily")} in its Compose file"));
            }
            yield return new(volume, service.Id, service.Name, node ?? "", backup, isScheduled) { Faults = faults, Replica = replica };
        }
    }

    private Problem Standing(DataService service, string volume) => backups.GetValueOrDefault(volume) switch
    {
        { Saved: { } saved } backup => About(service, Cause.Status,
            backup.Due is null && now - saved > BackupState.Old
                ? Severity.Warning
                : Severity.Good, string.Create(CultureInfo.InvariantCulture,
            $"{volume} was backed up {Age(saved)} "
            + $"ago{(backup.Away > 0 ? $", with {Quantities.Time((long)(backup.Away * 1e9))} of downtime" : "")}. "
            + $"{(backup.Verified is null ? "No restore test has passed yet" : $"A restore test last passed {Age(backup.Verified)} ago")}."),
            Remedy.None),
        { Due: { } due } => About(service, Cause.NoBackup, Severity.Warning,
            string.Create(CultureInfo.InvariantCulture,
                $"{volume} has no backup yet. The first one is due at {due.UtcDateTime:yyyy-MM-dd HH:mm} UTC."),
            $"{Run.AsAdmin($"skep volume backup {volume}")} makes one now"),
        _ => About(service, Cause.NoBackup, Severity.Warning,
            Replicated.ContainsKey(volume) ? $"{volume} has no backup, and replication copies mistakes too."
                : $"{volume} has no backup: if its {(service.Shared.Contains(volume) ? "storage" : "node")} is lost, so is the data.",
            Remedy.If(!VolumeLabels.HasSchedule(service.Labels),
                $"set {Run.AsDeveloper("x-backup: daily")} in the Compose file, "
                + $"or {Run.Update(service.Name, "--label-add skep.backup=daily")}")),
    };

    private NodeRow? NodeOf(DataService service) =>
        NodeConstraint.NodeIn(service.Constraints) is { } tie ? _nodes.Value[tie].MinBy(node => node.State == NodeState.Down) : null;

    private string Age(DateTimeOffset? time) => ServiceProblems.Ago(now - time!.Value);

    private static Problem About(DataService service, Cause cause, Severity severity, string text, Remedy remedy) =>
        new(cause, severity, Subject.Service(service.Id, service.Name), text, remedy) { IsAboutData = true };
}
