using Skep.Planning.Specs;

namespace Skep.Volumes.Moving;

/// <summary>A service on its way to another node.</summary>
/// <param name="Before">The constraints that keep it where it is.</param>
/// <param name="After">Those that keep it on the other node.</param>
public sealed record MovedService(Types.Service Service, IReadOnlyList<string> Before, IReadOnlyList<string> After)
{
    public string Name => Service.Spec.Name;

    public ulong Replicas => PauseNote.Of(Service)?.Replicas ?? Service.Spec.Mode.Replicated!.Replicas ?? 1;

    internal IReadOnlyList<string> Constraints => Service.Spec.TaskTemplate.Placement?.Constraints ?? [];

    /// <summary>The same with the replicas that it has now.</summary>
    /// <exception cref="CommandException">It has another place now.</exception>
    internal MovedService Again(Types.Service now) =>
        this with { Service = now } is var again && (again.Constraints.SequenceEqual(Before) || again.Constraints.SequenceEqual(Constraints))
            ? again
            : throw new CommandException(
                $"the placement constraints of {Name} have changed meanwhile, so it was not stopped: try again");
}

/// <summary>What moves together. It is found before anything is changed.</summary>
/// <param name="Volumes">The volume, and those that the same services use beside it.</param>
/// <param name="Notes">What the user should know before it begins.</param>
public sealed record MovePlan(Types.Node From, Types.Node To, IReadOnlyList<Types.Mount> Volumes, IReadOnlyList<MovedService> Services, IReadOnlyList<string> Notes)
{
    /// <summary>The services, and the jobs with the same volumes. Jobs are not stopped, and must not run meanwhile.</summary>
    public required IReadOnlyList<Types.Service> Users { get; init; }

    internal VolumeGroup Group { get => field ?? new(Volumes[0].Source, Users); private init; }

    /// <summary>With the other volumes of its services, so that no two commands stop one service.</summary>
    internal IEnumerable<string> LockedNames => Names.Union(Users.SelectMany(VolumeUse.Volumes).Select(mount => mount.Source));

    /// <summary>Those of the volumes that had one when the plan was made.</summary>
    internal IReadOnlyDictionary<string, VolumeRecord> Records { get; init; } = new Dictionary<string, VolumeRecord>();

    public IEnumerable<string> Names => Volumes.Select(volume => volume.Source);

    public bool Stays => From.ID == To.ID;

    /// <summary>Whether a restore was cut off while it exchanged the data.</summary>
    public bool IsMixed => Users.Any(PauseNote.IsMixed) || Records.Values.Any(record => record.IsRestoring);

    public string VolumeNames => string.Join(", ", Names);

    /// <summary>The project whose releases the data belongs to: its owner, or else one that writes to it.</summary>
    internal string? Project => Group.Owners.Of(Group.Volume) is [_, ..] owner ? owner
        : Users.OrderBy(user => Group.MountsOf(user).All(mount => mount.ReadOnly)).FirstOrDefault()?.Spec.Stack();

    public string ServiceNames => string.Join(", ", Services.Count > 0 ? Services.Select(service => service.Name) : Users.Select(job => job.Spec.Name));

    /// <summary>Whether the node that had the data is lost, so that nothing can be asked of it.</summary>
    public bool IsSourceLost => From.Status.State != NodeState.Ready;

    /// <summary>Asks the managers, and finds out what moves together.</summary>
    public static async Task<MovePlan> ReadAsync(
        DockerApi api, string volume, string? to, bool isSaved, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(api, cancellation);
        await RequireTrustedAsync(api, to, map.Nodes, cancellation);
        return map.Plan(volume, to, isSaved);
    }

    /// <summary>Refuses a node that docker node ls lists, but that may hold no data.</summary>
    /// <param name="trusted">The trusted nodes.</param>
    public static async Task RequireTrustedAsync(DockerApi api, string? name, IReadOnlyList<Types.Node> trusted,
        CancellationToken cancellation, string advice = "Choose a trusted node")
    {
        bool IsNamed(Types.Node node) => node.ID == name || node.Description.Hostname == name;
        if (name is not null && !trusted.Any(IsNamed) && (await api.Nodes.ListAllAsync(cancellation)).Any(IsNamed))
            throw new CommandException($"{name} is untrusted or awaits approval, so it has no volumes or backups. {advice}");
    }

    /// <summary>The same plan, with the services as they are now.</summary>
    /// <exception cref="CommandException">Another command has changed where the volumes are, or who uses them.</exception>
    internal async Task<MovePlan> RefreshAsync(DockerApi api, CancellationToken cancellation)
    {
        var records = await MoveRecords.ReadAsync(api, cancellation);
        var group = Group.Again(await api.Services.ListAsync(cancellation));
        var users = group.Users.ToDictionary(service => service.ID);
        if (!group.IsSameAs(Group))
            throw new CommandException($"the services of {VolumeNames} have changed meanwhile, so none was stopped: try again");
        bool IsAsPlanned(VolumeRecord now) => now.NodeId == From.ID || now.NodeId == Records.GetValueOrDefault(now.Volume)?.NodeId;
        var present = Group.OnNode.Select(records.GetValueOrDefault).OfType<VolumeRecord>().ToList();
        if (!present.TrueForAll(IsAsPlanned) || (!IsMixed && (present.Exists(record => record.IsRestoring) || users.Values.Any(PauseNote.IsMixed))))
            throw new CommandException($"another command has moved or restored {VolumeNames} meanwhile: try again");
        return this with { Users = [.. users.Values], Services = [.. Services.Select(service => service.Again(users[service.Service.ID]))] };
    }

    /// <inheritdoc cref="Of(VolumeMap, string, string?, bool, GroupScope, bool)"/>
    public static MovePlan Of(string volume, string? to, IReadOnlyList<Types.Service> services,
        IReadOnlyList<Types.Task> tasks, IReadOnlyList<Types.Node> nodes, bool isSaved = false,
        IReadOnlyDictionary<string, VolumeRecord>? records = null, bool activatesSource = false) =>
        Of(new(services, tasks, nodes, records ?? new Dictionary<string, VolumeRecord>()),
            volume, to, isSaved, GroupScope.Project, activatesSource);

    /// <param name="volume">The volume's name.</param>
    /// <param name="inPlace">What belongs to it if it stays on its node.</param>
    /// <param name="to">The name or id of a node; null if all stays where it is. It may also name that node.</param>
    /// <param name="isSaved">Whether the data is elsewhere too, so that the node which had it is not needed.</param>
    /// <param name="activatesSource">Whether the caller makes the node with the data active first.</param>
    /// <exception cref="CommandException">It cannot move there. The message says why, and what helps.</exception>
    internal static MovePlan Of(VolumeMap map, string volume, string? to, bool isSaved, GroupScope inPlace, bool activatesSource = false)
    {
        var (nodes, owners) = (map.Nodes, map.Owners);
        VolumeGroup GroupOf(bool stays, bool isWide) => new(volume, map.Services, isWide, owners, stays ? inPlace : GroupScope.Node);
        var group = GroupOf(stays: to is null, isWide: false);
        var source = group.IsShared(volume)
            ? SharedSource(GroupOf(stays: to is null, isWide: true), map, to, isSaved)
            : LocalSource(group, map, to, isSaved);
        var target = to is null ? source : Find(to, nodes);
        if (source.ID == target.ID)
        {
            // Shared volumes never move. They join a backup or restore in place if one node reaches all the volumes.
            var wide = GroupOf(stays: true, isWide: true);
            group = wide.NodesIn(map).TrueForAll(node => node == source.ID) ? wide : GroupOf(stays: true, isWide: false);
        }
        var moved = group.Users;
        var replicated = group.OnNode.Select(map.Records.GetValueOrDefault).FirstOrDefault(record => record?.IsReplicated == true);
        if (replicated is not null && (source.ID != target.ID || source.ID != replicated.NodeId))
        {
            throw new CommandException($"{replicated.Volume} is replicated, so this works only on its owner {replicated.Hostname}. "
                + $"To change the owner: skep volume move {replicated.Volume} NODE. If it does not run, see: skep status");
        }
        if (new[] { source, target }.FirstOrDefault(node => node.Status.State != NodeState.Ready && !(isSaved && node != target))
            is { } lost)
        {
            var name = lost.Description.Hostname;
            throw new CommandException(lost == source && Rejoined(source, nodes) is not null
                ? $"{name} has rejoined the cluster under a new node ID. To use its data again: skep node recover {name}"
                : $"{name} is {lost.Status.State.Name()}, and this operation on {volume} needs that node. "
                    + (lost == source ? $"If it is lost for good: skep node recover {name}" : "See: docker node ls"));
        }
        if ((isSaved || activatesSource ? [target] : new[] { target, source }).FirstOrDefault(node => node.Spec.Availability != "active") is { Description.Hostname: var resting })
            throw new CommandException($"{resting} is drained or paused, so skep cannot run a helper container there. "
                + $"Run: docker node update --availability active {resting}");
        if (!MayFollow(source, target, nodes))
            throw new CommandException($"{source.Description.Hostname} and {target.Description.Hostname} are in different namespaces, and the services of {volume} run only in their own. See: skep namespace ls");
        moved.ForEach(service => MoveChecks.CheckMounts(service, source, stays: source.ID == target.ID));
        if (source.ID != target.ID)
            moved.ForEach(service => MoveChecks.CheckFit(service, source, target));
        if (source.ID != target.ID && !isSaved)
            MoveChecks.CheckDrivers(group, source);
        MoveChecks.CheckFolders(group, target, map.Services, isMove: source.ID != target.ID && !isSaved);
        bool NeedsPin(Types.Service service) => replicated is null && group.MountsOf(service).Any(VolumeUse.NeedsPin);
        var placed = moved.Where(service => service.Spec.Mode.Replicated is not null)
            .Select(service => Place(service, source, target, NeedsPin(service)));
        var notes = moved.SelectMany(service => NotesOf(service, source, target, NeedsPin(service), isSaved))
            .Concat(GlobalUsers.Check(group, map, source, target, replacesData: isSaved || source.ID != target.ID))
            .Concat(group.Folders.Select(folder => $"{folder.Volume} is the host folder {folder.Path}"))
            .Concat(group.OnNode.Where(other => source.ID != target.ID && owners.Of(other) != owners.Of(volume))
                .Select(other => $"{other} {VolumeOwners.Describe(owners.Of(other))}. It moves too, because a service mounts both"));
        var plan = new MovePlan(source, target, group.Mounts, [.. placed], [.. notes])
        {
            Users = moved,
            Group = group,
            Records = group.OnNode.Select(map.Records.GetValueOrDefault).OfType<VolumeRecord>().ToDictionary(found => found.Volume),
        };
        // A restore of this project's volumes must not start a service on another's, which is half restored.
        if (moved.Select(service => service.Spec.Labels?.GetValueOrDefault(VolumeLabels.Restoring)).OfType<string>().Except(plan.Names)
            .FirstOrDefault(other => plan.LockedNames.Contains(other) && owners.Of(other) != owners.Of(volume)) is { } unfinished)
            throw UnfinishedRestore(unfinished);
        return isSaved || !plan.IsMixed ? plan : throw UnfinishedRestore(volume);
    }

    internal static CommandException UnfinishedRestore(string volume) => new($"a restore of {volume} has not ended. "
        + $"If it was interrupted, repeat it with the same options. For the newest backup: skep volume restore {volume}");

    /// <summary>Whether services of one node may run on another. Of a removed node that is not known.</summary>
    private static bool MayFollow(Types.Node source, Types.Node target, IReadOnlyList<Types.Node> nodes) => DockerLabels.NamespaceOf(source) == DockerLabels.NamespaceOf(target) || !nodes.Contains(source);

    /// <summary>Stands for a node that only the constraints of services remember.</summary>
    internal static Types.Node Removed(string name, VolumeRecord? record = null) => new()
    {
        ID = name,
        Description = new() { Hostname = record?.NodeId == name ? record.Hostname : name },
        Status = new() { State = NodeState.Removed },
    };

    /// <summary>A host that leaves the cluster and joins again has a new node ID.</summary>
    /// <returns>Null if the host of a lost node has not.</returns>
    internal static Types.Node? Rejoined(Types.Node lost, IEnumerable<Types.Node> nodes) =>
        lost.Status.State != NodeState.Ready && nodes.Where(node =>
            node.Description.Hostname == lost.Description.Hostname && node.Status.State == NodeState.Ready).ToList() is [var only]
            ? only
            : null;

    /// <summary>Of several nodes with one hostname, the one that is ready is meant.</summary>
    /// <exception cref="CommandException">No node has this name or id, or several.</exception>
    public static Types.Node Find(string name, IReadOnlyList<Types.Node> nodes) => nodes.Where(node => node.ID == name || node.Description.Hostname == name).ToList() switch
    {
        [var node] => node,
        [] => throw new CommandException($"there is no node {name} among the trusted nodes. See: docker node ls"),
        var several when several.FindAll(node => node.Status.State == NodeState.Ready) is [var ready] => ready,
        _ => throw new CommandException($"several nodes are called {name}: give the id instead. See: docker node ls"),
    };

    private static Types.Node LocalSource(VolumeGroup group, VolumeMap map, string? to, bool isSaved)
    {
        var (volume, users, nodes) = (group.Volume, group.Users, map.Nodes);
        var record = map.Records.GetValueOrDefault(volume);
        if (record is null && group is { Users: [], Globals: [var global, ..] })
            throw new CommandException($"{global.Spec.Name} is a global service, so each node has its own {volume}, "
                + "which cannot be moved or backed up as one");
        // A record says where the volume of a removed project is. A restore can give a volume its first place.
        var isPlaced = record is not null || (isSaved && to is not null);
        if (users.Count == 0 && !isPlaced)
        {
            throw new CommandException(
                $"no service uses a volume {volume}. {(isSaved ? "Name the node for it with --to" : "See: skep volume ls")}");
        }
        var places = group.NodesIn(map);
        if (isPlaced && (isSaved || users.Count == 0) && places is [] or [""])
            places = [record?.NodeId ?? Find(to!, nodes).ID];
        Types.Node NodeOf(string id) => nodes.FirstOrDefault(node => node.ID == id) ?? Removed(id, record);
        // A constraint on the hostname lets some services start on a host that has rejoined, while others wait.
        places = [.. places.Except(places.Select(id => Rejoined(NodeOf(id), nodes)?.ID).OfType<string>())];
        if (places.Count > 1)
        {
            var hostnames = string.Join(", ", places.Select(id => NodeOf(id).Description.Hostname));
            throw new CommandException($"{volume} is on several nodes ({hostnames}), each with data of its own, and cannot be "
                + $"moved or backed up as one. If they all reach the same data, list it under {MountStorage.ComposeKey}");
        }
        return places[0].Length > 0 ? NodeOf(places[0]) : throw new CommandException(
            $"no node is known to have {volume}: {users[0].Spec.Name} has no running task. "
            + $"See: skep why {users[0].Spec.Name}");
    }

    /// <summary>Any node will do. The best is the one with the local volumes of the same services.</summary>
    private static Types.Node SharedSource(VolumeGroup wide, VolumeMap map, string? to, bool isSaved)
    {
        if (to is not null)
        {
            return isSaved ? Find(to, map.Nodes)
                : throw new CommandException($"{wide.Volume} is shared storage, which every node reaches: nothing needs to be copied");
        }
        return wide.NodesIn(map) switch
        {
            [] => wide.AnyNodeIn(map),
            [var id] when map.Nodes.FirstOrDefault(node => node.ID == id && node.TakesTasks()) is { } home => home,
            _ => new VolumeGroup(wide.Volume, map.Services).AnyNodeIn(map),
        };
    }

    private static MovedService Place(Types.Service service, Types.Node source, Types.Node target, bool needsPin)
    {
        var before = service.Spec.TaskTemplate.Placement?.Constraints ?? [];
        var here = before.Exists(IsOwn) || !needsPin ? before : ConstraintsOn(source.ID, before);
        return new(service, here, source.ID == target.ID ? here : ConstraintsOn(target.ID, before));
    }

    /// <summary>The same constraints, but for another node.</summary>
    internal static List<string> ConstraintsOn(string node, IEnumerable<string> constraints) =>
        [.. constraints.Where(constraint => !IsOwn(constraint)), NodeConstraint.Pin(node)];

    private static IEnumerable<string> NotesOf(Types.Service service, Types.Node source, Types.Node target, bool needsPin, bool isSaved)
    {
        var (name, here, there) = (service.Spec.Name, source.Description.Hostname, target.Description.Hostname);
        foreach (var mount in service.Spec.TaskTemplate.ContainerSpec!.Mounts!.Where(mount => mount.Type == "volume" && !mount.ReadOnly))
        {
            if (mount.Source.Length == 0)
                yield return $"{name} has an anonymous volume at {mount.Target}, which is in no backup, and empty after each stop";
            else if (VolumeLabels.IsUnprotected(mount))
                yield return $"{name} has data without a named volume at {mount.Target}, "
                    + $"which is in no backup{(source.ID == target.ID ? "" : $", and stays on {here}")}";
        }
        if (source.ID == target.ID)
        {
            if (service.Spec.TaskTemplate.Placement?.Constraints?.Exists(IsOwn) != true
                && service.Spec.Mode.Replicated is not null && needsPin)
                yield return $"{name} is pinned to {here} from now on, so that it cannot start on another node without its data";
            if (MoveChecks.WrittenFolder(service) is { } written)
                yield return $"{name} also writes to the folder {written.Source}, "
                    + "which is a bind mount and is not backed up";
            yield break;
        }
        if (service.Spec.Mode.ReplicatedJob is { } job)
            yield return $"the job {name} also moves to {there}"
                + (job.TotalCompletions == 0 || Planning.Labels.IsScheduled(service.Spec.Labels) ? ""
                    : ". It runs again only in the next deployment that includes it");
        if (service.Spec.TaskTemplate.Placement?.Constraints?.Find(constraint => NodeConstraint.Parse(constraint)?.IsId == false) is { } own
            && NodeConstraint.NodeIn([own]) != there)
            yield return $"{name} has the constraint {own}. Write {there} into its Compose file, or remove that constraint";
        foreach (var folder in service.Spec.UnsavedBinds().Where(mount => mount.ReadOnly))
            yield return $"{name} also reads {folder.Source}, which must be on {there} too";
    }

    private static bool IsOwn(string constraint) => NodeConstraint.Parse(constraint) is not null;
}
