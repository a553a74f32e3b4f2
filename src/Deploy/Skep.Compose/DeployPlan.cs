using Skep.Docker;
using Skep.Routes;

namespace Skep.Compose;

/// <summary>One service, as it is to become.</summary>
/// <param name="Present">What runs now; null if it is new.</param>
/// <param name="Node">The name of the node that has its data; null if it has none there.</param>
/// <param name="KeepsTasks">Its tasks are already what the project wants.</param>
public sealed record ServiceStep(WantedService Wanted, Docker.Types.Service? Present, string? Node, bool KeepsTasks = false)
{
    public bool IsChange => Present?.Spec.Labels?.GetValueOrDefault(Labels.Version) != Wanted.Spec.Labels![Labels.Version];

    /// <summary>Whether the old task ends before the new one starts.</summary>
    public bool HasPause => Present is not null && !KeepsTasks && Wanted.Spec.UpdateConfig?.Order == "stop-first";

    /// <summary>It has its settings, but not all its tasks: a deployment was cut off, or they fail.</summary>
    public bool IsUnfinished => !IsChange && !Wanted.IsScheduled && Present is { ServiceStatus: { } status } && (Present.UpdateStatus?.State is "updating" or "paused" or "rollback_started" or "rollback_paused"
        || (Wanted.IsJob ? status.CompletedTasks + status.RunningTasks == 0 : status.RunningTasks < status.DesiredTasks));
}

/// <summary>What a deployment changes. It is found before anything is changed.</summary>
public sealed record DeployPlan
{
    private const string OnNode = "node.id==";

    public required IReadOnlyList<NetworkCreateRequest> Networks { get; init; }

    public required IReadOnlyList<WantedFile> Configs { get; init; }

    public required IReadOnlyList<WantedFile> Secrets { get; init; }

    /// <summary>In the order in which they start, with those that stay as they are.</summary>
    public required IReadOnlyList<ServiceStep> Services { get; init; }

    /// <summary>Services that the project no longer has.</summary>
    public required IReadOnlyList<Docker.Types.Service> Removed { get; init; }

    /// <summary>What the project asks of edges and backups, and does not get.</summary>
    public IReadOnlyList<Finding> Findings { get; init; } = [];

    /// <summary>The project has the cluster's first address.</summary>
    public bool StartsEdges { get; init; }

    /// <summary>Those of <see cref="PresentProject.Spare"/> that take tasks again.</summary>
    public IReadOnlyList<NodeTraits> Managers { get; init; } = [];

    public bool IsEmpty => !StartsEdges && Networks.Count + Removed.Count == 0 && !Services.Any(step => step.IsChange || step.IsUnfinished);

    /// <exception cref="InvalidDataException">The cluster lacks something that the project calls external.</exception>
    public static DeployPlan Of(Deployment deployment, PresentProject present)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        ArgumentNullException.ThrowIfNull(present);
        var networks = present.Networks.Values.ToHashSet(StringComparer.Ordinal);
        // Edges that somebody has stopped leave their network, and stay stopped.
        var startsEdges = deployment.HasAddresses && networks.Add(EdgeNames.Network);
        if (startsEdges && present.Others.Concat(deployment.Services.Select(service => service.Spec)).FirstOrDefault(service => service.EndpointSpec?.Ports?.Exists(port => port is { PublishedPort: 80 or 443, Protocol: not "udp" }) == true) is { } holder)
            throw new InvalidDataException($"addresses need the edges at the ports 80 and 443, and {holder.Name} publishes one of them. Give it an address instead, or give the edges other nodes: skep edge up --constraint ...");
        if (deployment.External.FirstOrDefault(thing => !(thing.Kind switch { "network" => networks, "config" => present.Configs, _ => present.Secrets }).Contains(thing.Name)) is { } missing)
            throw new InvalidDataException($"the cluster has no {missing.Kind} {missing.Name}, which the project calls external. Make it first: {missing.Command}");
        var hasEdges = networks.Contains(EdgeNames.Network);
        if (hasEdges)
        {
            foreach (var service in deployment.Services)
                JoinEdges(service.Spec);
        }
        var running = present.Services.ToDictionary(service => service.Spec.Name, StringComparer.Ordinal);
        var nodes = Places(deployment, running, present);
        var steps = deployment.Services.Select(service => StepOf(service, running.GetValueOrDefault(service.Spec.Name), nodes, present)).ToList();
        var used = steps.Select(step => step.Wanted.Spec.TaskTemplate.ContainerSpec).OfType<ContainerSpec>().SelectMany(container => (container.Configs ?? []).Select(config => config.ConfigName).Concat((container.Secrets ?? []).Select(secret => secret.SecretName))).ToHashSet(StringComparer.Ordinal);
        return new DeployPlan
        {
            Networks = [.. deployment.Networks.Where(network => !networks.Contains(network.Name))],
            Configs = [.. deployment.Configs.Where(config => used.Contains(config.Name) && !present.Configs.Contains(config.Name))],
            Secrets = [.. deployment.Secrets.Where(secret => used.Contains(secret.Name) && !present.Secrets.Contains(secret.Name))],
            Services = steps,
            StartsEdges = startsEdges,
            Managers = NodeTraits.NeededManagers(present.Nodes.Where(node => !node.IsManager).Concat(present.Spare),
                steps.Where(step => step.IsChange || step.IsUnfinished).Select(step => step.Wanted.Spec.TaskTemplate.Placement?.Constraints).Append(startsEdges ? [Constraint.OnManager] : null)),
            Findings = [.. hasEdges ? RouteFaults(deployment, present) : [], .. Unserved(deployment, present, startsEdges)],
            Removed = [.. present.Services.Where(service => deployment.Services.All(wanted => wanted.Spec.Name != service.Spec.Name))],
        };
    }

    /// <summary>Services with the labels of another proxy get their requests from the edges, where there are some.</summary>
    private static void JoinEdges(ServiceSpec service)
    {
        var networks = service.TaskTemplate.Networks ??= [];
        if (!RouteLabels.IsRouted(service.Labels) || networks.Exists(network => network.Target is EdgeNames.Network or "host" or "none"))
            return;
        networks.Add(new() { Target = EdgeNames.Network });
        service.Labels![Labels.Version] += "-edge";
    }

    private static IEnumerable<Finding> RouteFaults(Deployment deployment, PresentProject present)
    {
        var own = deployment.Services.Select(service => new RoutedService(service.Spec.Name, service.Spec.Labels!)).ToList();
        var routes = new RouteTable(own.Concat(present.Routed.ExceptBy(own.Select(service => service.Name), other => other.Name)));
        return own.SelectMany(service => routes.Faults.Where(fault => fault.StartsWith($"{service.Name}: ", StringComparison.Ordinal)).Select(fault => new Finding(service.Name, fault[(service.Name.Length + 2)..], IsRefusal: false)));
    }

    private static IEnumerable<Finding> Unserved(Deployment deployment, PresentProject present, bool startsEdges)
    {
        if (deployment.HasAddresses && !startsEdges && !present.Others.Any(service => service.Name == EdgeNames.Control))
            yield return new("x-ports", "the cluster's edges are stopped, so no address is served until: skep edge up", IsRefusal: false);
        foreach (var service in deployment.Services.Where(service => VolumeLabels.HasSchedule(service.Spec.Labels)))
        {
            if (service.Spec.TaskTemplate.ContainerSpec?.Mounts?.Exists(mount => mount is { Type: "volume", Source.Length: > 0 }) != true)
                yield return new($"services.{service.Key}.x-backup", "it has no volume with a name, so nothing is saved", IsRefusal: false);
            else if (!present.Others.Any(other => other.Name == VolumeLabels.Scheduler))
                yield return new($"services.{service.Key}.x-backup", $"nothing is saved until the cluster has a storage: {VolumeLabels.UpCommand}", IsRefusal: false);
        }
    }

    private static ServiceStep StepOf(WantedService wanted, Docker.Types.Service? present, Dictionary<string, NodeTraits?> nodes, PresentProject cluster)
    {
        var keeps = present is not null && SameTask.Keep(wanted.Spec, present.Spec, cluster);
        return new(wanted, present, Pin(wanted, nodes), keeps);
    }

    /// <summary>Ties a service to the node that has its data, unless the project does so itself.</summary>
    /// <returns>The node's name.</returns>
    private static string? Pin(WantedService service, Dictionary<string, NodeTraits?> nodes)
    {
        if (service.Data.Count == 0 || service.Spec.Mode is { Global: not null } or { GlobalJob: not null } || nodes.GetValueOrDefault(service.Data[0]) is not { } node)
            return null;
        var placement = service.Spec.TaskTemplate.Placement ??= new();
        if (placement.Constraints?.Contains(OnNode + node.Id) == true)
            return node.Hostname;
        if (VolumeLabels.NodeIn(placement.Constraints) is not null)
            return null;
        (placement.Constraints ??= []).Add(OnNode + node.Id);
        return node.Hostname;
    }

    /// <summary>The node of each volume: where it is already, or else the emptiest one that fits. Volumes that one service uses together are on one node. Null where tasks on several nodes have their own.</summary>
    private static Dictionary<string, NodeTraits?> Places(Deployment deployment, IReadOnlyDictionary<string, Docker.Types.Service> running, PresentProject present)
    {
        var places = new Dictionary<string, NodeTraits?>(StringComparer.Ordinal);
        var groups = new List<(HashSet<string> Volumes, List<WantedService> Services)>();
        foreach (var service in deployment.Services.Where(service => service.Data.Count > 0))
        {
            var same = groups.Where(group => group.Volumes.Overlaps(service.Data)).ToList();
            groups.RemoveAll(same.Contains);
            groups.Add(([.. same.SelectMany(group => group.Volumes), .. service.Data], [.. same.SelectMany(group => group.Services), service]));
        }
        var next = 0;
        foreach (var (volumes, services) in groups)
        {
            var known = services.Select(service => running.GetValueOrDefault(service.Spec.Name)).OfType<Docker.Types.Service>().SelectMany(service => NodesOf(service, present)).Distinct().ToList();
            NodeTraits? node = known.Count switch
            {
                0 => Fitting(services, present) is { Count: > 0 } fitting ? fitting[next++ % fitting.Count] : null,
                1 => present.Nodes.FirstOrDefault(node => node.Id == known[0], new(known[0], known[0])),
                _ => null,
            };
            foreach (var volume in volumes)
                places[volume] = node;
        }
        return places;
    }

    /// <summary>The nodes on which all these services may run.</summary>
    private static List<NodeTraits> Fitting(List<WantedService> services, PresentProject present)
    {
        var constraints = Constraint.Of(services.SelectMany(service => service.Spec.TaskTemplate.Placement?.Constraints ?? []));
        List<NodeTraits> Among(IEnumerable<NodeTraits> nodes) => [.. nodes.Where(node => Constraint.Match(constraints, node))];
        var fitting = Among(present.Nodes) is { Count: > 0 } found ? found : Among(present.Spare);
        // Left to the scheduler, they would each begin with data of their own.
        return fitting.Count > 0 || constraints.Count == 0 || services.Count == 1 || services.TrueForAll(service => VolumeLabels.NodeIn(service.Spec.TaskTemplate.Placement?.Constraints) is not null) ? fitting
            : throw new InvalidDataException($"{string.Join(" and ", services.Select(service => service.Key))} share data, so they must be on one node, and none fits {string.Join(" and ", constraints)}");
    }

    /// <summary>Where a service's data is: on the node to which it is tied, or on those of its tasks.</summary>
    private static IEnumerable<string> NodesOf(Docker.Types.Service service, PresentProject present) =>
        service.Spec.TaskTemplate.Placement?.Constraints?.Find(constraint => constraint.StartsWith(OnNode, StringComparison.Ordinal)) is { } constraint ? [constraint[OnNode.Length..]] : present.Places.GetValueOrDefault(service.ID) ?? [];
}
