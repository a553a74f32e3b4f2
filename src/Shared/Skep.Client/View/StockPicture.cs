using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Skep.Docker;
using Skep.View;
using Skep.View.Health;

namespace Skep.Client.View;

/// <summary>What people are shown of a cluster that tells only the lists of the Docker API.</summary>
internal sealed class StockPicture : ClusterPicture
{
    private readonly StockLists _lists;
    private readonly string _silence;
    private readonly ILookup<string, Types.Task> _byService;
    private readonly ILookup<string, Types.Task> _byNode;
    private readonly Dictionary<string, string> _nodeNames;
    private readonly Dictionary<string, string> _serviceNames;

    /// <param name="silence">What the managers say instead of an answer; then the lists are old. Empty if they answer.</param>
    public StockPicture(StockLists lists, string silence, DateTimeOffset now)
    {
        lists = lists with { Tasks = [.. RegistryReplicas.WithoutSpare(lists.Tasks, lists.Services, lists.Nodes)] };
        (_lists, _silence, Time) = (lists, silence, now);
        _byService = lists.Tasks.ToLookup(task => task.ServiceID);
        _byNode = lists.Tasks.Where(task => task.ServiceID.Length > 0).ToLookup(task => task.NodeID);
        _nodeNames = lists.Nodes.ToDictionary(node => node.ID, node => node.Description.Hostname is { Length: > 0 } name ? name : node.ID);
        _serviceNames = lists.Services.ToDictionary(service => service.ID, service => service.Spec.Name);
        Nodes = [.. lists.Nodes.Select(Row).OrderBy(node => node.Name, StringComparer.Ordinal).ThenBy(node => node.Id, StringComparer.Ordinal)];
        Services = [.. lists.Services.Select(Row).OrderBy(service => service.Name, StringComparer.Ordinal)];
        Networks = [.. Rows(lists).OrderBy(network => network.Name, StringComparer.Ordinal)];
        Managers = [.. MakeManagers().OrderBy(manager => manager.Name, StringComparer.Ordinal)];
        OddTasks = Gather(lists.Tasks.Where(task => task.ServiceID.Length > 0 && IsOdd(task)), Describe, Row);
        var newest = lists.Nodes.Select(node => node.Version).Concat(lists.Services.Select(service => service.Version)).Concat(lists.Tasks.Select(task => task.Version))
            .Concat(lists.Configs.Concat(lists.Records).Select(config => config.Version)).Max(version => (ulong?)version.Index) ?? 0;
        // What is removed takes its version with it.
        Version = string.Create(CultureInfo.InvariantCulture, $"{newest}-{lists.Nodes.Count + lists.Services.Count + lists.Tasks.Count + lists.Networks.Count}{(silence.Length > 0 ? "-silent" : "")}");
    }

    public override string Version { get; }

    public override string Cluster => _lists.Swarm.Cluster?.ID ?? "";

    public override bool IsSkep => false;

    protected override IReadOnlyDictionary<string, string>? Labels => _lists.Swarm.Cluster?.Spec.Labels;

    public override DateTimeOffset Time { get; }

    public override IReadOnlyList<NodeRow> Nodes { get; }

    public override IReadOnlyList<ServiceRow> Services { get; }

    public override IReadOnlyList<NetworkRow> Networks { get; }

    public override IReadOnlyList<ManagerRow> Managers { get; }

    protected override IReadOnlyDictionary<string, IReadOnlyList<TaskGroup>> OddTasks { get; }

    protected override TaskSet TasksOfService(string serviceId, bool faults) => SetOf(_byService[serviceId], faults);

    protected override IEnumerable<string> RunningImages(string serviceId) => _byService[serviceId]
        .Where(task => task.Status.State == TaskState.Running).Select(task => task.Spec.ContainerSpec?.Image ?? "");

    protected override TaskSet TasksOnNode(string nodeId, bool faults) => SetOf(_byNode[nodeId], faults);

    /// <summary>Stock managers do not tell.</summary>
    protected override IReadOnlyList<NodeObstacles> ObstaclesOf(string serviceId) => [];

    protected override ServiceNeeds NeedsOf(string serviceId) =>
        _lists.Services.FirstOrDefault(service => service.ID == serviceId) is { } service
            ? StockNeeds.Of(service, Networks)
            : ServiceNeeds.None;

    protected override IReadOnlyList<string> UsersOf(string networkId) =>
        [.. _lists.Services.Where(service => IsOn(service, networkId)).Select(service => service.Spec.Name).Order(StringComparer.Ordinal)];

    protected override IEnumerable<DataService> DataServices =>
        from service in _lists.Services
        let volumes = SavedFolder.WithVolumes(service.Spec).Select(mount => mount.Source)
        select new DataService(service.ID, service.Spec.Name, service.Spec.Labels, [.. volumes.Distinct()], service.Spec.TaskTemplate.Placement?.Constraints)
        {
            Written = (service.Spec.TaskTemplate.ContainerSpec?.Mounts ?? [])
                .Where(mount => !mount.ReadOnly && VolumeRecord.AppliesTo(mount)).Select(mount => mount.Source),
            WrittenFolders = (service.Spec.TaskTemplate.ContainerSpec?.Mounts ?? [])
                .Where(mount => mount is { Type: "bind", ReadOnly: false }).Select(mount => mount.Source),
            StartsFirst = service.Spec.UpdateConfig?.Order == "start-first",
            Shared = (service.Spec.TaskTemplate.ContainerSpec?.Mounts ?? [])
                .Where(mount => MountStorage.Of(mount) == StorageKind.Shared).Select(mount => mount.Source),
            Unprotected = from mount in (service.Spec.TaskTemplate.ContainerSpec?.Mounts ?? []).Where(VolumeLabels.IsUnprotected)
                          from task in _byService[service.ID]
                          where task.Spec.ContainerSpec?.Mounts?.Exists(own => own.Source == mount.Source) == true
                          where task.Status.ContainerStatus?.ContainerID is { Length: > 0 }
                          select new UnprotectedUse(Row(task), mount.Source, mount.Target),
        };

    protected override IEnumerable<IReadOnlyDictionary<string, string>?> SecretLabels => _lists.Backups.Select(secret => secret.Spec.Labels);

    protected override IReadOnlyList<ConfigRow> Configs =>
        [.. _lists.Configs.Concat(_lists.Records).Select(config => new ConfigRow(config.Spec.Name, config.Spec.Labels ?? [], TimeOf(config.UpdatedAt)))];

    protected override DateTimeOffset? LastChange => _lists.At;

    protected override Addresses ReadAddresses(string suffix) => StockAddresses.Of(_lists.Services, _lists.Networks, _lists.Configs, Time);

    protected override IEnumerable<Routes.NetworkUse> NetworkUses =>
        from service in _lists.Services
        from use in service.Spec.TaskTemplate.Networks ?? []
        join network in _lists.Networks on use.Target equals network.Id
        select Routes.NetworkUse.Of(service.ID, service.Spec, network.Name, use);

    private static bool IsOn(Types.Service service, string networkId) => service.Spec.TaskTemplate.Networks?.Any(network => network.Target == networkId) == true;

    /// <summary>Stock managers do not say that a task waits for an address. But nothing else keeps a task new, and engines refuse those that came through without one.</summary>
    private string ErrorOf(Types.Task task) =>
        (task.Status is { State: TaskState.New, Err: "" } || task.Error() == TaskError.MissingAttachment)
            && _lists.Services.FirstOrDefault(service => service.ID == task.ServiceID) is { } service
            && Networks.FirstOrDefault(network => network.Size > 0 && network.Used >= network.Size && IsOn(service, network.Id))
            is { } full
            ? $"network {full.Name}: no free address"
            : task.Status.Err;

    private TaskSet SetOf(IEnumerable<Types.Task> all, bool faults)
    {
        var tasks = all.Where(task => !faults || IsOdd(task)).ToList();
        return new(tasks.Count, tasks
            .OrderBy(task => _serviceNames.GetValueOrDefault(task.ServiceID), StringComparer.Ordinal).ThenBy(task => task.Slot).ThenBy(task => task.Slot == 0 ? task.NodeID : "", StringComparer.Ordinal).ThenByDescending(task => task.CreatedAt)
            .Select(Row));
    }

    private bool IsOdd(Types.Task task) =>
        TaskStates.IsOdd(task.Status.State, task.IsWanted(), TimeOf(task.Status.Timestamp), Time);

    private OddTask Describe(Types.Task task) => new(
        task.ServiceID, task.Status.State, ErrorOf(task), TimeOf(task.CreatedAt), TimeOf(task.Status.Timestamp), task.Slot, task.NodeID);

    private IEnumerable<ManagerRow> MakeManagers() => _silence.Length > 0
        ? (_lists.Swarm.RemoteManagers ?? []).Select(peer =>
            new ManagerRow(peer.NodeID, _nodeNames.GetValueOrDefault(peer.NodeID, peer.Addr), ManagerRole.Reachable, peer.Addr))
        : _lists.Nodes.Where(node => node.ManagerStatus is not null)
            .Select(node => new ManagerRow(node.ID, _nodeNames[node.ID], RoleOf(node), node.ManagerStatus!.Addr));

    private static ManagerRole RoleOf(Types.Node node) => node.ManagerStatus switch
    {
        null => ManagerRole.None,
        { Leader: true } => ManagerRole.Leader,
        { Reachability: "reachable" } => ManagerRole.Reachable,
        _ => ManagerRole.Unreachable,
    };

    private NodeRow Row(Types.Node node)
    {
        var tasks = _byNode[node.ID].Where(task => task.IsWanted() && !task.HasEnded()).ToList();
        return new(
            node.ID,
            _nodeNames[node.ID],
            node.Status.State,
            node.Spec.Availability is { Length: > 0 } availability ? availability : "active",
            RoleOf(node),
            node.Status.Addr,
            node.Description.Engine.EngineVersion,
            NodeRow.LabelsOf(node.Spec.Labels, node.Description.Engine.Labels),
            node.Description.Resources.NanoCPUs / 1e9,
            node.Description.Resources.MemoryBytes,
            tasks.Sum(task => task.Spec.Resources?.Reservations?.NanoCPUs ?? 0) / 1e9,
            tasks.Sum(task => task.Spec.Resources?.Reservations?.MemoryBytes ?? 0),
            tasks.Count,
            node.Status.Message)
        {
            Since = node.UpdatedAt?.ToDateTimeOffset(),
            // Stock managers update a node when it registers, and do not say why.
            StartedAt = node.UpdatedAt?.ToDateTimeOffset(),
        };
    }

    private ServiceRow Row(Types.Service service)
    {
        var spec = service.Spec;
        var tasks = _byService[service.ID].Where(task => task.IsWanted()).ToList();
        var running = tasks.Where(task => task.Status.State == TaskState.Running).ToList();
        var image = spec.TaskTemplate.ContainerSpec?.Image ?? "";
        var wanted = spec.Mode.Replicated is { } replicated ? (long)(replicated.Replicas ?? 1)
            : spec.Mode.Global is null ? tasks.Count(task => !task.HasEnded()) : tasks.DistinctBy(task => task.NodeID).Count();
        wanted -= (long)RegistryReplicas.Spare(service, _lists.Nodes);
        return new(
            service.ID,
            spec.Name,
            image.Split('@')[0],
            spec.Mode switch { { Global: not null } => "global", { ReplicatedJob: not null } => "replicated-job", { GlobalJob: not null } => "global-job", _ => "replicated" },
            spec.Labels?.GetValueOrDefault(DockerLabels.Stack) ?? "",
            running.Count,
            wanted,
            [.. (service.Endpoint.Ports ?? [])
                .Select(port => new PublishedPort(port.PublishMode == "host", port.PublishedPort, port.TargetPort, port.Protocol))],
            service.UpdateStatus?.State ?? "",
            service.UpdateStatus?.Message ?? "",
            running.Count(task => task.Spec.ContainerSpec?.Image == image && task.Spec.ForceUpdate == spec.TaskTemplate.ForceUpdate),
            TimeOf(service.UpdatedAt),
            spec.Mode.Replicated is null ? (long)(service.ServiceStatus?.CompletedTasks ?? 0) : running.Count < wanted ? StockNeeds.CompletedOf(service, _byService[service.ID]) : 0)
        {
            Impossible = PlacementKeys.Impossible(spec.TaskTemplate.Placement?.Constraints),
            Labels = spec.Labels ?? [],
        };
    }

    private TaskRow Row(Types.Task task)
    {
        var service = _serviceNames.GetValueOrDefault(task.ServiceID, task.ServiceID);
        var container = task.Status.ContainerStatus?.ContainerID is { Length: > 0 } id ? id : null;
        return new(
            task.ID,
            task.NameIn(service),
            task.ServiceID,
            service,
            task.NodeID,
            _nodeNames.GetValueOrDefault(task.NodeID, ""),
            task.Spec.ContainerSpec?.Image ?? "",
            task.Status.State,
            task.DesiredState,
            TimeOf(task.Status.Timestamp ?? task.CreatedAt),
            task.Status.Err,
            container is not null && task.HasEnded() ? task.Status.ContainerStatus!.ExitCode : null,
            container)
        {
            Created = TimeOf(task.CreatedAt),
        };
    }

    /// <summary>Networks with the addresses that tasks, services and nodes use. The API does not tell those of nodes: each has one on a network where it runs a task.</summary>
    private static IEnumerable<NetworkRow> Rows(StockLists lists)
    {
        var used = lists.Services.SelectMany(service => service.Endpoint.VirtualIPs ?? []).CountBy(ip => ip.NetworkID).ToDictionary();
        foreach (var use in lists.Tasks.Where(task => !task.HasEnded())
            .SelectMany(task => (task.NetworksAttachments ?? []).Select(attachment => (Network: attachment.Network.ID, Node: task.NodeID)))
            .GroupBy(use => use.Network))
        {
            used[use.Key] = used.GetValueOrDefault(use.Key) + use.Count() + use.Select(attachment => attachment.Node).Distinct().Count();
        }
        return lists.Networks.Where(network => network.Scope == "swarm").Select(network =>
        {
            var subnets = (network.IPAM.Config ?? []).Select(config => config.Subnet).Where(subnet => subnet.Length > 0).ToList();
            return new NetworkRow(network.Id, network.Name, network.Driver, string.Join(", ", subnets), subnets.Sum(NetworkRow.AddressesIn) ?? 0, used.GetValueOrDefault(network.Id), network.Ingress)
            {
                Options = NetworkRow.OptionsOf(network.Attachable, network.Internal, network.Options?.ContainsKey("encrypted") == true),
            };
        });
    }

    private static DateTimeOffset TimeOf(Timestamp? time) => time?.ToDateTimeOffset() ?? default;
}
