using System.Collections.Concurrent;
using System.Globalization;
using Skep.Api.Swarm.Conversion;
using Skep.Leader.Allocation;
using Skep.Leader.Schedules;
using Skep.Leader.Scheduling;
using Skep.View;
using Skep.View.Health;

namespace Skep.Api.Swarm.View;

/// <summary>What people are shown of a committed state.</summary>
internal sealed class StatePicture : ClusterPicture
{
    private readonly ClusterState _state;
    private readonly SwarmStatus _status;
    private readonly IReadOnlyDictionary<ulong, ManagerProgress>? _progress;
    private readonly ConcurrentDictionary<(string Of, bool Faults), TaskRecord[]> _ordered = [];
    private readonly Lazy<NodeRoom> _room;
    private readonly Lazy<TaskUse> _use;
    private readonly Lazy<FullPool?> _fullPool;
    private readonly Lazy<IReadOnlyList<NodeRow>> _nodes;
    private readonly Lazy<IReadOnlyList<ServiceRow>> _services;
    private readonly Lazy<IReadOnlyList<NetworkRow>> _networks;
    private readonly Lazy<IReadOnlyDictionary<string, IReadOnlyList<TaskGroup>>> _oddTasks;

    /// <param name="state">A copy that nobody changes.</param>
    /// <param name="status">Of this manager.</param>
    /// <param name="progress">See <see cref="ISwarmLifecycle.ProgressAsync"/>; null if that does not matter.</param>
    public StatePicture(ClusterState state, SwarmStatus status, DateTimeOffset now, IReadOnlyDictionary<ulong, ManagerProgress>? progress = null)
    {
        _progress = progress;
        (_state, _status, Time) = (state, status, now);
        _room = new(() => new NodeRoom(state));
        _use = new(() => new TaskUse(state));
        _fullPool = new(() => AddressHolders.OfPool(state));
        _nodes = new(() => MakeNodes());
        _services = new(() => [.. state.Services.Values.Select(Row).OrderBy(service => service.Name, StringComparer.Ordinal)]);
        _networks = new(() => MakeNetworks());
        _oddTasks = new(() => Gather(state.Tasks.All.Where(task => task.ServiceId.Length > 0 && IsOdd(task)), Describe, Row));
    }

    public override string Version => VersionOf(_state);

    public override string Cluster => _state.Cluster?.Id ?? "";

    public override bool IsSkep => true;

    protected override IReadOnlyDictionary<string, string>? Labels => _state.Cluster?.Spec?.Annotations?.Labels;

    public override DateTimeOffset Time { get; }

    public override IReadOnlyList<NodeRow> Nodes => _nodes.Value;

    public override IReadOnlyList<ServiceRow> Services => _services.Value;

    public override IReadOnlyList<NetworkRow> Networks => _networks.Value;

    public override IReadOnlyList<ManagerRow> Managers => field ??= [.. _state.Managers.Values
        .Where(manager => manager.IsVoter)
        .Select(Row)
        .OrderBy(manager => manager.Name, StringComparer.Ordinal)];

    public static string VersionOf(ClusterState state) => state.Version.ToString(CultureInfo.InvariantCulture);

    protected override IReadOnlyDictionary<string, IReadOnlyList<TaskGroup>> OddTasks => _oddTasks.Value;

    protected override TaskSet TasksOfService(string serviceId, bool faults) => SetOf(serviceId, _state.Tasks.OfService(serviceId), faults);

    protected override IEnumerable<string> RunningImages(string serviceId) => _state.Tasks.OfService(serviceId).Where(task => task.State == Wire.TaskState.Running).Select(task => task.Spec.Spec.Container?.Image ?? "");

    protected override TaskSet TasksOnNode(string nodeId, bool faults) => SetOf(nodeId, _state.Tasks.OnNode(nodeId), faults);

    /// <summary>Sorts the records, since a cluster has up to a million, and makes rows only for those that are read.</summary>
    protected override TaskSet SortedTasks(RowQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        var all = query.Service.Length > 0 ? _state.Tasks.OfService(query.Service) : query.Node.Length > 0 ? _state.Tasks.OnNode(query.Node) : _state.Tasks.All;
        var tasks = all.Where(task => task.ServiceId.Length > 0 && (!query.Faults || IsOdd(task))).ToArray();
        return new(tasks.Length, new RowOrder(query.Sort).Sort(tasks, KeyOf).Select(Row));
    }

    protected override IReadOnlyList<NodeObstacles> ObstaclesOf(string serviceId) =>
        _state.Tasks.OfService(serviceId).Where(task => task is { State: Wire.TaskState.Pending, IsWanted: true }).MinBy(task => task.CreatedAt) is { } waiting
            ? [.. _room.Value.ObstaclesOf(waiting).Select(node => new NodeObstacles(node.Node.Description?.Hostname ?? node.Node.Id, node.Obstacles))]
            : [];

    protected override IEnumerable<Problem> PlacementOf(string serviceId) =>
        _state.Services.TryGetValue(serviceId, out var service)
            ? AffinityProblems.Of(_state, service).Concat(PriorityStatus.Of(_state, service))
            : [];

    /// <summary>How many addresses of each network are taken: <see cref="AddressUse.Count"/>, or an earlier count.</summary>
    public Func<ClusterState, IReadOnlyDictionary<string, long>> AddressesInUse { get; init; } = AddressUse.Count;

    /// <summary>See <see cref="History.FailureStreaks"/>.</summary>
    public Func<string, DateTimeOffset?> FailureStreak { get; init; } = _ => null;

    protected override DateTimeOffset? FailsSince(string service) => FailureStreak(service);

    protected override ServiceNeeds NeedsOf(string serviceId) => _state.Services.TryGetValue(serviceId, out var service) ? StateNeeds.Of(_state, service) : ServiceNeeds.None;

    private static IEnumerable<string> SavedFoldersOf(Wire.ServiceSpec spec) => spec.Task.Container.Mounts
        .Where(mount => mount.Type == Wire.Mount.Types.Type.Bind)
        .Select(mount => Docker.SavedFolder.Of(spec.Annotations.Name, spec.Annotations.Labels, mount.Source)?.Volume).OfType<string>();

    protected override IEnumerable<DataService> DataServices =>
        from service in _state.Services.Values
        where service.Spec.Task?.Container?.Mounts.Count > 0
        let volumes = service.Spec.Task.Container.Mounts.Where(mount => mount.Type == Wire.Mount.Types.Type.Volume && mount.Source.Length > 0)
            .Where(mount => !Docker.VolumeLabels.IsFiles(mount.Source) && mount.VolumeOptions?.Labels.ContainsKey(Docker.VolumeLabels.Unprotected) != true)
            .Select(mount => mount.Source)
            .Concat(SavedFoldersOf(service.Spec))
        select new DataService(service.Id, service.Spec.Annotations.Name, service.Spec.Annotations.Labels, [.. volumes.Distinct()], service.Spec.Task.Placement?.Constraints)
        {
            Written = from mount in service.Spec.Task.Container.Mounts
                      let driver = mount.VolumeOptions?.DriverConfig
                      where mount is { Type: Wire.Mount.Types.Type.Volume, Readonly: false }
                          && Docker.VolumeRecord.AppliesTo(mount.Source, driver?.Name, driver?.Options, mount.VolumeOptions?.Labels)
                      select mount.Source,
            WrittenFolders = service.Spec.Task.Container.Mounts
                .Where(mount => mount is { Type: Wire.Mount.Types.Type.Bind, Readonly: false }).Select(mount => mount.Source),
            StartsFirst = service.Spec.Update?.Order == Wire.UpdateConfig.Types.UpdateOrder.StartFirst,
            Shared = from mount in service.Spec.Task.Container.Mounts
                     let driver = mount.VolumeOptions?.DriverConfig
                     where Docker.MountStorage.OfVolume(
                         driver?.Name, driver?.Options.GetValueOrDefault("type"), mount.VolumeOptions?.Labels)
                         == Docker.StorageKind.Shared
                     select mount.Source,
            Unprotected = from mount in service.Spec.Task.Container.Mounts
                          where mount.VolumeOptions?.Labels.ContainsKey(Docker.VolumeLabels.Unprotected) == true
                          from task in _state.Tasks.OfService(service.Id)
                          where task.Spec.Spec.Container?.Mounts.Any(own => own.Source == mount.Source) == true
                          where task.Status.ToWire().Container?.ContainerId.Length > 0
                          select new Skep.View.Health.UnprotectedUse(Row(task), mount.Source, mount.Target),
        };

    protected override IEnumerable<IReadOnlyDictionary<string, string>?> SecretLabels =>
        _state.BackupsOfPart?.Labels ?? _state.Secrets.Values.Select(secret =>
            (IReadOnlyDictionary<string, string>?)secret.Spec?.Annotations?.Labels);

    protected override bool HasBackupScheduler => _state.BackupsOfPart?.HasScheduler ?? base.HasBackupScheduler;

    protected override IReadOnlyList<Problem> Repositories => field ??= Automation.AutomationWords.OfRepositories(_state);

    protected override IReadOnlyList<ScheduleRow> Schedules =>
        [.. _state.Services.Values.Select(service => Automation.AutomationWords.ScheduleOf(service, Time)).OfType<ScheduleRow>().OrderBy(row => row.Service, StringComparer.Ordinal)];

    protected override IReadOnlyList<ConfigRow> Configs => field ??=
    [
        .. _state.Configs.Values.Select(config =>
            new ConfigRow(config.Spec.Annotations.Name, config.Spec.Annotations.Labels, config.Meta?.UpdatedAt?.ToDateTimeOffset() ?? default)),
    ];

    protected override BackupState? ClusterBackup =>
        base.HasBackupScheduler && _state.Secrets.Values.FirstOrDefault(secret => secret.Spec?.Annotations?.Name == Docker.VolumeLabels.KeySecret) is { } key
            ? BackupState.OfCluster(key.Spec.Annotations.Labels)
            : null;

    protected override IEnumerable<TokenRow> Tokens => TokenUse.Of(_state);

    protected override DateTimeOffset? LastChange => _state.Time;

    protected override Addresses ReadAddresses(string suffix) => StateAddresses.Of(_state, suffix.TrimStart('@'), Services, Time);

    protected override IEnumerable<Routes.NetworkUse> NetworkUses =>
        from service in _state.Services.Values
        from use in service.Spec.Task?.Networks ?? []
        let network = _state.Networks.GetValueOrDefault(use.Target)?.Spec.Annotations?.Name
        where network is not null
        select new Routes.NetworkUse(service.Id, service.Spec.Annotations.Name,
            service.Spec.Annotations.Labels.GetValueOrDefault(DockerLabels.Stack), network, use.Aliases)
        {
            Hostname = service.Spec.Task!.Container?.Hostname ?? "",
            Search = service.Spec.Task.Container?.DnsConfig?.Search ?? [],
        };

    protected override IReadOnlyList<string> UsersOf(string networkId) =>
        [.. _state.Services.Values.Where(service => service.Spec.Task?.Networks.Any(network => network.Target == networkId) == true).Select(service => service.Spec.Annotations.Name).Order(StringComparer.Ordinal)];

    protected override IEnumerable<KeyValuePair<string, long>> AddressHoldersOf(string networkId) =>
        AddressHolders.OfNetwork(_state, networkId);

    protected override FullPool? FullPool => _fullPool.Value;

    /// <summary>Rows are made only when they are read. The order stays for all who look at this picture, since people turn many pages of one list.</summary>
    private TaskSet SetOf(string of, IReadOnlyCollection<TaskRecord> all, bool faults)
    {
        var tasks = _ordered.GetOrAdd((of, faults), _ => [.. all
            .Where(task => task.ServiceId.Length > 0 && (!faults || IsOdd(task)))
            .OrderBy(task => task.Spec.ServiceAnnotations.Name, StringComparer.Ordinal).ThenBy(task => task.Slot).ThenBy(task => task.Slot == 0 ? task.NodeId : "", StringComparer.Ordinal).ThenByDescending(task => task.CreatedAt)]);
        return new(tasks.Length, tasks.Select(Row));
    }

    /// <summary>Nearly all tasks simply run, or were stopped on purpose.</summary>
    private bool IsOdd(TaskRecord task) =>
        task.State is not (Wire.TaskState.Running or Wire.TaskState.Shutdown or Wire.TaskState.Complete)
        && TaskStates.IsOdd(task.State.ToApi(), task.IsWanted, task.UpdatedAt, Time);

    private static OddTask Describe(TaskRecord task) =>
        new(task.ServiceId, task.State.ToApi(), task.Status.Err, task.CreatedAt, task.UpdatedAt, (long)task.Slot, task.NodeId);

    private ManagerRow Row(State.Manager manager)
    {
        var name = NameOf(manager.HostNodeId);
        var progress = _progress?.TryGetValue(manager.RaftId, out var known) == true ? known : (ManagerProgress?)null;
        return new(manager.HostNodeId, name.Length > 0 ? name : manager.Addr, RoleOf(manager), manager.Addr, (long?)progress?.LogIndex, progress?.RoundTrip?.TotalMilliseconds);
    }

    private ManagerRole RoleOf(State.Manager manager) =>
        manager.Id == _status.LeaderId ? ManagerRole.Leader
        : _status.LeaderId.Length == 0 && manager.Id != _status.ManagerId ? ManagerRole.Unknown
        : manager.Unreachable ? ManagerRole.Unreachable : ManagerRole.Reachable;

    private string NameOf(string nodeId) => _state.Nodes.TryGetValue(nodeId, out var node) ? node.Description?.Hostname ?? "" : "";

    private NodeRow[] MakeNodes()
    {
        var managers = _state.Managers.Values.Where(manager => manager.IsVoter && manager.HostNodeId.Length > 0).ToDictionary(manager => manager.HostNodeId, RoleOf);
        var rows = _state.Nodes.Values.Select(node => Row(node, managers.GetValueOrDefault(node.Id)));
        return [.. rows.OrderBy(node => node.Name, StringComparer.Ordinal).ThenBy(node => node.Id, StringComparer.Ordinal)];
    }

    private NodeRow Row(Wire.Node node, ManagerRole manager)
    {
        var use = _use.Value.Of(node.Id);
        return new(
            node.Id,
            node.Description?.Hostname ?? node.Id,
            node.Status?.State.ToApi() ?? NodeState.Unknown,
            Words.Availability.Of(node.Spec?.Availability ?? default),
            manager,
            node.Status?.Addr ?? "",
            node.Description?.Engine?.EngineVersion ?? "",
            NodeRow.LabelsOf(node.Spec?.Annotations?.Labels, node.Description?.Engine?.Labels),
            (node.Description?.Resources?.NanoCpus ?? 0) / 1e9,
            node.Description?.Resources?.MemoryBytes ?? 0,
            use.NanoCpus / 1e9,
            use.Memory,
            use.Tasks,
            node.Status?.Message ?? "")
        {
            Since = node.Meta?.UpdatedAt?.ToDateTimeOffset(),
            StartedAt = _state.Sessions.GetValueOrDefault(node.Id)?.EngineStartedAt?.ToDateTimeOffset(),
        };
    }

    private ServiceRow Row(Wire.Service service)
    {
        var counts = _state.Tasks.CountsOf(service.Id);
        var update = Words.UpdateState.Of(service.UpdateStatus?.State ?? default);
        var isChanging = update is "updating" or "rollback_started" or "paused" or "rollback_paused";
        var spec = _state.TaskSpecOf(service.Id);
        var isScheduled = Schedule.HasRuns(service.Spec);
        // A task that waits to replace a failed one is wanted too.
        var wanted = service.Spec.Replicated is { } replicated && !isScheduled ? (long)replicated.Replicas
            : service.Spec.Global is not null ? _state.Tasks.OfService(service.Id).Where(task => task.IsWanted).DistinctBy(task => task.NodeId).Count()
            : counts.WantedRunning + counts.WantedComplete;
        return new(
            service.Id,
            service.Spec.Annotations?.Name ?? "",
            service.Spec.Task?.Container?.Image.Split('@')[0] ?? "",
            service.Spec.ModeCase switch
            {
                Wire.ServiceSpec.ModeOneofCase.Global => "global",
                Wire.ServiceSpec.ModeOneofCase.ReplicatedJob => "replicated-job",
                Wire.ServiceSpec.ModeOneofCase.GlobalJob => "global-job",
                _ => "replicated",
            },
            service.Spec.Annotations?.Labels.GetValueOrDefault(DockerLabels.Stack) ?? "",
            counts.Serving,
            wanted,
            [.. (service.Endpoint?.Ports ?? []).Select(port => new PublishedPort(
                port.PublishMode == Wire.PortConfig.Types.PublishMode.Host, port.PublishedPort, port.TargetPort,
                    Words.Protocol.Of(port.Protocol)))],
            update,
            service.UpdateStatus?.Message ?? "",
            isChanging ? _state.Tasks.OfService(service.Id).Count(task => task is { State: Wire.TaskState.Running, IsWanted: true } && ReferenceEquals(task.Spec, spec)) : counts.Serving,
            service.Meta?.UpdatedAt?.ToDateTimeOffset() ?? DateTimeOffset.MinValue,
            service.Spec.Replicated is not null ? counts.Serving < wanted ? StateNeeds.CompletedOf(_state, service) : 0 : (long)ServiceStatuses.Of(_state, service).CompletedTasks)
        {
            Impossible = PlacementKeys.Impossible(service.Spec.Task?.Placement?.Constraints),
            Labels = service.Spec.Annotations?.Labels ?? [],
            IsScheduled = isScheduled,
        };
    }

    private RowKey KeyOf(TaskRecord task, string column) => column switch
    {
        "name" => new(task.Spec.ServiceAnnotations.Name, task.Slot),
        "state" => new(Words.TaskState.Of(task.State)),
        "since" => RowKey.Of(-task.UpdatedAt.UtcTicks),
        "node" => new(NameOf(task.NodeId)),
        "image" => new(task.Spec.Spec.Container?.Image ?? ""),
        "error" => new(task.Status.Err),
        _ => default,
    };

    private TaskRow Row(TaskRecord task)
    {
        var status = task.Status.ToWire();
        var hasContainer = status.Container?.ContainerId.Length > 0;
        return new(
            task.Id,
            $"{task.Spec.ServiceAnnotations.Name}.{(task.Slot != 0 ? task.ShownSlot.ToString(CultureInfo.InvariantCulture) : task.NodeId)}",
            task.ServiceId,
            task.Spec.ServiceAnnotations.Name,
            task.NodeId,
            NameOf(task.NodeId),
            task.Spec.Spec.Container?.Image ?? "",
            task.State.ToApi(),
            task.DesiredState.ToApi(),
            task.UpdatedAt,
            task.Status.Err,
            hasContainer && task.IsTerminal ? status.Container!.ExitCode : null,
            hasContainer ? status.Container!.ContainerId : null)
        {
            Created = task.CreatedAt,
        };
    }

    private NetworkRow[] MakeNetworks()
    {
        var used = AddressesInUse(_state);
        return [.. _state.Networks.Values
            .Select(network => new NetworkRow(
                network.Id,
                network.Spec.Annotations?.Name ?? "",
                network.DriverState?.Name ?? network.Spec.DriverConfig?.Name ?? "",
                string.Join(", ", network.Ipam?.Configs.Select(config => config.Subnet) ?? []),
                AddressUse.Size(network),
                used.GetValueOrDefault(network.Id),
                network.Spec.Ingress)
            {
                Options = NetworkRow.OptionsOf(network.Spec.Attachable, network.Spec.Internal, network.Spec.DriverConfig?.Options.ContainsKey("encrypted") == true),
            })
            .OrderBy(network => network.Name, StringComparer.Ordinal)];
    }
}
