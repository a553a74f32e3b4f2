using Skep.Docker;

namespace Skep.Lab.Experiments;

/// <summary>The requests of an experiment to one manager, in Docker's API. Every call throws <see cref="CommandException"/> when it fails or is refused.</summary>
internal sealed class SwarmApi(DockerApi api)
{
    /// <summary>Any name will do, because simulated engines pull no images.</summary>
    private const string Image = "box:1";

    public const string NodeList = "/nodes";

    public Task InfoAsync(CancellationToken cancellation) => api.InfoAsync(cancellation);

    /// <param name="address">The IP:PORT where the manager listens and is reached.</param>
    public Task InitAsync(string address, CancellationToken cancellation) =>
        api.Swarm.InitAsync(new Types.InitRequest { ListenAddr = address, AdvertiseAddr = address }, cancellation);

    public Task JoinAsync(string address, string manager, string token, CancellationToken cancellation) =>
        api.Swarm.JoinAsync(
            new Types.JoinRequest { ListenAddr = address, AdvertiseAddr = address, RemoteAddrs = [manager], JoinToken = token },
            cancellation);

    public async Task<Types.JoinTokens> TokensAsync(CancellationToken cancellation) => (await api.Swarm.GetAsync(cancellation)).JoinTokens;

    /// <summary>The managers' addresses, the leader's first; null while there is no leader or a manager is not reachable.</summary>
    public async Task<IReadOnlyList<string>?> ManagersAsync(CancellationToken cancellation)
    {
        // The filter leaves out the thousands of nodes that are no managers.
        var managers = (await api.Nodes.ListAsync(cancellation, Filter.Managers))
            .Select(node => node.ManagerStatus).OfType<Types.ManagerStatus>().ToList();
        return managers.Exists(manager => manager.Leader) && managers.TrueForAll(manager => manager.Reachability == "reachable")
            ? [.. managers.OrderByDescending(manager => manager.Leader).Select(manager => manager.Addr)]
            : null;
    }

    /// <returns>The leader's address; null if this manager knows none.</returns>
    public async Task<string?> LeaderAsync(CancellationToken cancellation) =>
        (await api.Nodes.ListAsync(cancellation, Filter.Managers))
            .FirstOrDefault(node => node.ManagerStatus is { Leader: true })?.ManagerStatus!.Addr;

    public async Task<IReadOnlyList<Types.Node>> NodesAsync(CancellationToken cancellation) => await api.Nodes.ListAllAsync(cancellation);

    /// <summary>Does <c>docker events</c> for nodes.</summary>
    public IAsyncEnumerable<Types.EventMessage> NodeEventsAsync(DateTimeOffset since, CancellationToken cancellation) =>
        api.EventsAsync([Filter.Type("node")], since.ToUnixTimeSeconds(), until: null, cancellation);

    /// <summary>Keeps tasks off the managers. The simulated engines, which join later, run them all.</summary>
    public async Task DrainManagersAsync(CancellationToken cancellation)
    {
        foreach (var node in await api.Nodes.ListAsync(cancellation))
            await api.Nodes.UpdateAsync(node.ID, spec => spec.Availability = "drain", cancellation);
    }

    /// <param name="network">The overlay network of its tasks; null for none.</param>
    /// <param name="port">The port that every node publishes for it; null for none.</param>
    public Task CreateServiceAsync(
        string name, int replicas, CancellationToken cancellation, string? network = null, uint? port = null) =>
        api.Services.CreateAsync(new Types.ServiceSpec
        {
            Name = name,
            TaskTemplate = new()
            {
                ContainerSpec = new() { Image = Image },
                Networks = network is null ? null : [new() { Target = network }],
            },
            Mode = new() { Replicated = new() { Replicas = (ulong)replicas } },
            EndpointSpec = port is null ? null : new()
            {
                Ports = [new() { Protocol = "tcp", TargetPort = 80, PublishedPort = port.Value, PublishMode = "ingress" }],
            },
        }, cancellation);

    public Task CreateNetworkAsync(string name, CancellationToken cancellation) =>
        api.Networks.CreateAsync(new Types.NetworkCreateRequest { Name = name, Driver = "overlay" }, cancellation);

    /// <summary>Makes the ingress network anew with another subnet. No service may use it.</summary>
    public async Task ReplaceIngressAsync(string subnet, CancellationToken cancellation)
    {
        await api.Networks.DeleteAsync("ingress", cancellation);
        await api.Networks.CreateAsync(
            new() { Name = "ingress", Driver = "overlay", Ingress = true, IPAM = new() { Config = [new() { Subnet = subnet }] } },
            cancellation);
    }

    /// <summary>Does <c>docker service scale</c>.</summary>
    public Task ScaleAsync(string name, int replicas, CancellationToken cancellation) =>
        api.Services.UpdateAsync(name, spec => spec.Mode.Replicated = new() { Replicas = (ulong)replicas }, cancellation);

    /// <summary>Does <c>docker service ls</c>. Returns how many tasks run, by the service's name.</summary>
    public async Task<IReadOnlyDictionary<string, long>> RunningAsync(CancellationToken cancellation) =>
        (await api.Services.ListWithStatusAsync(cancellation))
            .ToDictionary(service => service.Spec.Name, service => (long)(service.ServiceStatus?.RunningTasks ?? 0));

    /// <summary>Does <c>docker service ps</c>. Returns whether a service of one replica runs.</summary>
    public async Task<bool> RunsAsync(string service, CancellationToken cancellation) => (await RunningTasksAsync(service, cancellation)).Count > 0;

    /// <summary>The tasks of a service that run and are meant to.</summary>
    public async Task<IReadOnlyList<Types.Task>> RunningTasksAsync(string service, CancellationToken cancellation) =>
    [
        .. (await api.Tasks.ListAsync(cancellation, Filter.Service(service), Filter.DesiredRunning))
            .Where(task => task.Status.State == TaskState.Running),
    ];

    /// <summary>Reads the whole answer without parsing it, to measure only the manager's time.</summary>
    public Task ReadAsync(string path, CancellationToken cancellation) => api.DownloadAsync(path, static _ => { }, cancellation);

    /// <summary>Makes the name "PREFIX-NUMBER" of a service.</summary>
    public static string Numbered(string prefix, int number) => prefix + "-" + number.ToString(CultureInfo.InvariantCulture);
}
