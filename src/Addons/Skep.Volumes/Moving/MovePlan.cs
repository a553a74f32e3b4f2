namespace Skep.Volumes.Moving;

/// <summary>A service on its way to another node.</summary>
/// <param name="Before">The constraints that keep it where it is.</param>
/// <param name="After">Those that keep it on the other node.</param>
public sealed record MovedService(Types.Service Service, IReadOnlyList<string> Before, IReadOnlyList<string> After)
{
    public string Name => Service.Spec.Name;

    public ulong Replicas => PauseNote.Of(Service)?.Replicas ?? Service.Spec.Mode.Replicated!.Replicas ?? 1;

    /// <summary>The same with the replicas that it has now.</summary>
    /// <exception cref="CommandException">It has other volumes now, or another place.</exception>
    internal MovedService Again(Types.Service now)
    {
        var constraints = now.Spec.TaskTemplate.Placement?.Constraints ?? [];
        return (constraints.SequenceEqual(Before) || constraints.SequenceEqual(Service.Spec.TaskTemplate.Placement?.Constraints ?? [])) && VolumeUse.Volumes(now).Select(mount => mount.Source).ToHashSet().SetEquals(VolumeUse.Volumes(Service).Select(mount => mount.Source))
            ? this with { Service = now } : throw new CommandException($"{Name} got other volumes or another place meanwhile, so it was not stopped: try again");
    }
}

/// <summary>What moves together. It is found before anything is changed.</summary>
/// <param name="Volumes">The volume, and those that the same services use beside it.</param>
/// <param name="Notes">What the user should know before it begins.</param>
public sealed record MovePlan(Types.Node From, Types.Node To, IReadOnlyList<Types.Mount> Volumes, IReadOnlyList<MovedService> Services, IReadOnlyList<string> Notes)
{
    /// <summary>The services, and the jobs with the same volumes. Jobs are not stopped, and must not run meanwhile.</summary>
    public required IReadOnlyList<Types.Service> Users { get; init; }

    public bool Stays => From.ID == To.ID;

    /// <summary>Whether a restore was cut off while it exchanged the data.</summary>
    public bool IsMixed => Users.Any(PauseNote.IsMixed);

    public string VolumeNames => string.Join(", ", Volumes.Select(volume => volume.Source));

    public string ServiceNames => string.Join(", ", Services.Count > 0 ? Services.Select(service => service.Name) : Users.Select(job => job.Spec.Name));

    /// <summary>Whether the node that had the data is lost, so that nothing can be asked of it.</summary>
    public bool IsSourceLost => From.Status.State != "ready";

    /// <summary>Asks the managers, and finds out what moves together.</summary>
    public static async Task<MovePlan> ReadAsync(DockerApi api, string volume, string? to, bool isSaved, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        return Of(volume, to, await api.ListAsync<Types.Service>("/services", cancellation),
            await api.ListAsync<Types.Task>("/tasks", cancellation), await api.ListAsync<Types.Node>(
                "/nodes", cancellation), isSaved,
            await MoveRecords.ReadAsync(api, cancellation));
    }

    /// <param name="volume">The volume's name.</param>
    /// <param name="to">The name or id of a node; null if all stays where it is. It may also name that node.</param>
    /// <param name="isSaved">Whether the data is elsewhere too, so that the node which had it is not needed.</param>
    /// <param name="activatesSource">Whether the caller makes the node with the data active first.</param>
    /// <exception cref="CommandException">It cannot move there. The message says why, and what helps.</exception>
    public static MovePlan Of(string volume, string? to, IReadOnlyList<Types.Service> services,
        IReadOnlyList<Types.Task> tasks, IReadOnlyList<Types.Node> nodes, bool isSaved = false,
        IReadOnlyDictionary<string, VolumeRecord>? records = null, bool activatesSource = false)
    {
        var uses = VolumeUse.Of(services, tasks, nodes, records);
        var moved = Together(volume, uses);
        if (moved.Count == 0)
            throw new CommandException($"no service uses a volume {volume}. See: skep volume ls");
        var places = moved.SelectMany(service => uses.Where(use => use.Services.Contains(service))).Select(use => use.Node).Distinct().ToList();
        if (places.Count > 1)
            throw new CommandException($"{volume} is on several nodes ({string.Join(", ", places.Select(NameOf))}), each with data of its own, so there is no one place to move it from");
        if (places[0].Length == 0)
            throw new CommandException($"no node is known to have {volume}: {moved[0].Spec.Name} runs nowhere. See: skep why {moved[0].Spec.Name}");
        var source = nodes.FirstOrDefault(node => node.ID == places[0]) ?? Removed(places[0], records?.GetValueOrDefault(volume));
        var target = to is null ? source : Find(to, nodes);
        if (new[] { source, target }.FirstOrDefault(node => node.Status.State != "ready" && !(isSaved && node != target)) is { } lost)
            throw new CommandException($"{lost.Description.Hostname} is {lost.Status.State}, and {volume} needs it. {(lost == source ? $"If it is lost for good: skep volume restore {volume} --to NODE" : "See: docker node ls")}");
        if ((isSaved || activatesSource ? [target] : new[] { target, source }).FirstOrDefault(node => node.Spec.Availability != "active") is { Description.Hostname: var resting })
            throw new CommandException($"{resting} takes no tasks, and skep needs one beside the data: docker node update --availability active {resting}");
        if (!MayFollow(source, target, nodes))
            throw new CommandException($"{source.Description.Hostname} and {target.Description.Hostname} are in different namespaces, and the services of {volume} run only in their own. See: skep namespace ls");
        if (!isSaved && moved.Exists(PauseNote.IsMixed))
            throw new CommandException($"a restore of {volume} has not ended. If it was cut off, repeat it: skep volume restore {volume}");
        moved.ForEach(service => Refuse(service, source, stays: source.ID == target.ID));
        if (source.ID != target.ID)
            moved.ForEach(service => RefuseMisfit(service, target));
        var mounts = moved.SelectMany(VolumeUse.Volumes).DistinctBy(mount => mount.Source).OrderBy(mount => mount.Source, StringComparer.Ordinal).ToList();
        return new(source, target, mounts, [.. moved.Where(service => service.Spec.Mode.Replicated is not null).Select(service => Place(service, source, target))], [.. moved.SelectMany(service => NotesOf(service, source, target))]) { Users = moved };

        string NameOf(string id) => nodes.FirstOrDefault(node => node.ID == id)?.Description.Hostname ?? id;
    }

    /// <summary>Whether services of one node may run on another. Of a removed node that is not known.</summary>
    private static bool MayFollow(Types.Node source, Types.Node target, IReadOnlyList<Types.Node> nodes) => DockerLabels.NamespaceOf(source) == DockerLabels.NamespaceOf(target) || !nodes.Contains(source);

    /// <summary>Stands for a node that only the constraints of services remember.</summary>
    internal static Types.Node Removed(string name, VolumeRecord? record = null) =>
        new() { ID = name, Description = new() { Hostname = record?.NodeId == name ? record.Hostname : name }, Status = new() { State = "no longer in the cluster" } };

    /// <exception cref="CommandException">No node has this name or id, or several.</exception>
    public static Types.Node Find(string name, IReadOnlyList<Types.Node> nodes) => nodes.Where(node => node.ID == name || node.Description.Hostname == name).ToList() switch
    {
        [var node] => node,
        [] => throw new CommandException($"there is no node {name}. See: docker node ls"),
        _ => throw new CommandException($"several nodes are called {name}: give the id instead. See: docker node ls"),
    };

    /// <summary>Services with a volume in common can only be on one node.</summary>
    private static List<Types.Service> Together(string volume, IReadOnlyList<VolumeUse> uses)
    {
        var (volumes, services) = (new HashSet<string> { volume }, new List<Types.Service>());
        for (var known = -1; known < services.Count;)
        {
            known = services.Count;
            services = [.. uses.Where(use => volumes.Contains(use.Volume)).SelectMany(use => use.Services).Distinct()];
            volumes.UnionWith(services.SelectMany(VolumeUse.Volumes).Select(mount => mount.Source));
        }
        return services;
    }

    private static void Refuse(Types.Service service, Types.Node source, bool stays)
    {
        var name = service.Spec.Name;
        if (service.Spec.Mode is { Replicated: null, ReplicatedJob: null })
            throw new CommandException($"{name} is no service with replicas, so it cannot be stopped and started again elsewhere");
        if (!stays && VolumeUse.Volumes(service).FirstOrDefault(IsElsewhere) is { } elsewhere)
            throw new CommandException($"the data of {elsewhere.Source} is not on {source.Description.Hostname} itself, but where its driver keeps it: nothing needs to be copied");
        if (VolumeUse.Volumes(service).FirstOrDefault(mount => mount.Source.Contains("{{", StringComparison.Ordinal)) is { } template)
            throw new CommandException($"{name} has a volume for each task ({template.Source}), which cannot move together");
        if (!stays && WrittenFolder(service) is { } folder)
            throw new CommandException($"{name} also writes to the folder {folder.Source} of {source.Description.Hostname}, which is no volume and would stay there");
    }

    private static void RefuseMisfit(Types.Service service, Types.Node target)
    {
        var constraints = ConstraintsOn(target.ID, service.Spec.TaskTemplate.Placement?.Constraints ?? []);
        if (constraints.Find(constraint => !Constraint.Match(Constraint.Of([constraint]), NodeTraits.Of(target))) is { } unmet)
            throw new NodeRefusalException($"{target.Description.Hostname} does not take {service.Spec.Name}: it does not meet the constraint {unmet}");
    }

    private static bool IsElsewhere(Types.Mount volume) => volume.VolumeOptions?.DriverConfig is { } driver && (driver.Name is not ("local" or "") || driver.Options?.Count > 0);

    /// <summary>Whether it finds its data on every node: on a file server, say, and not in a folder of the host that only looks like a volume.</summary>
    internal static bool IsFree(Types.Service service) => VolumeLabels.NodeIn(service.Spec.TaskTemplate.Placement?.Constraints) is null
        && VolumeUse.Volumes(service).All(volume => volume.VolumeOptions?.DriverConfig?.Options?.GetValueOrDefault("type") is "nfs" or "nfs4" or "cifs" or "tmpfs");

    private static Types.Mount? WrittenFolder(Types.Service service) => service.Spec.TaskTemplate.ContainerSpec!.Mounts!.Find(mount => mount.Type == "bind" && !mount.ReadOnly && !mount.Source.EndsWith(".sock", StringComparison.Ordinal));

    private static MovedService Place(Types.Service service, Types.Node source, Types.Node target)
    {
        var before = service.Spec.TaskTemplate.Placement?.Constraints ?? [];
        var here = before.Exists(IsOwn) || IsFree(service) ? before : ConstraintsOn(source.ID, before);
        return new(service, here, source.ID == target.ID ? here : ConstraintsOn(target.ID, before));
    }

    /// <summary>The same constraints, but for another node.</summary>
    internal static List<string> ConstraintsOn(string node, IEnumerable<string> constraints) => [.. constraints.Where(constraint => !IsOwn(constraint)), $"node.id=={node}"];

    private static IEnumerable<string> NotesOf(Types.Service service, Types.Node source, Types.Node target)
    {
        var (name, here, there) = (service.Spec.Name, source.Description.Hostname, target.Description.Hostname);
        if (source.ID == target.ID)
        {
            if (service.Spec.TaskTemplate.Placement?.Constraints?.Exists(IsOwn) != true && service.Spec.Mode.Replicated is not null && !IsFree(service))
                yield return $"{name} is tied to {here} from now on, which has its data; until now it could have been started elsewhere, without";
            if (WrittenFolder(service) is { } written)
                yield return $"{name} also writes to the folder {written.Source}, which is no volume and in no backup";
            yield break;
        }
        if (service.Spec.Mode.ReplicatedJob is not null)
            yield return $"the job {name} follows to {there}, which makes it run once more";
        if (service.Spec.TaskTemplate.Placement?.Constraints?.Find(constraint => IsOwn(constraint) && constraint.Contains("hostname", StringComparison.Ordinal)) is { } own)
            yield return $"{name} was made with the constraint {own}. Write {there} into its Compose file too, or skep deploy will refuse it";
        foreach (var folder in service.Spec.TaskTemplate.ContainerSpec!.Mounts!.Where(mount => mount.Type == "bind" && mount.ReadOnly))
            yield return $"{name} also reads {folder.Source}, which must be on {there} too";
    }

    private static bool IsOwn(string constraint) => VolumeLabels.NodeIn([constraint]) is not null;
}
