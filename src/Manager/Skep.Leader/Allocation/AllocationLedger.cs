namespace Skep.Leader.Allocation;

/// <summary>
/// An index of the subnets, VXLAN ids, addresses and published ports in use. The objects of the state hold them; the index is built from the state, and updated by every change.
/// </summary>
/// <param name="portFreed">Called when a published port became free.</param>
internal sealed class AllocationLedger(Action<string> addressFreed, Action portFreed)
{
    /// <summary>Windows engines confuse VXLAN ids below 4096 with 802.1Q's VLAN ids.</summary>
    private const int FirstVxlanId = 4096;

    private const int LastVxlanId = (1 << 24) - 1;

    /// <summary>Stock Docker's range for published ports without a requested number.</summary>
    private const int FirstDynamicPort = 30_000;

    private const int LastDynamicPort = 32_767;

    private readonly Dictionary<string, NetworkAddresses> _networks = [];
    private readonly Dictionary<(string Owner, Wire.PortConfig.Types.Protocol), NumberPool> _ports = [];
    private readonly Dictionary<string, string> _ingressByOwner = [];
    private ClusterState _state = new();

    /// <summary>
    /// Where a new leader goes on in each range of numbers. The state does not say which numbers were freed lately. But its version grows whenever a number is given out,
    /// so the numbers from there on were last used a whole rotation ago. A new cluster begins at the first number.
    /// </summary>
    private ulong _place;

    public SubnetTable Subnets { get; } = new();

    public NumberPool VxlanIds { get; } = new(FirstVxlanId, LastVxlanId);

    /// <summary>The id of the ingress network of one owner's nodes; null until that is allocated.</summary>
    public string? IngressOf(string owner) => _ingressByOwner.GetValueOrDefault(owner);

    public string? IngressOf(Wire.Service service) => IngressOf(OwnerFor(service));

    /// <summary>The addresses of an allocated overlay network; null for every other.</summary>
    public NetworkAddresses? AddressesOf(string networkId) => _networks.GetValueOrDefault(networkId);

    /// <summary>The ports of the routing mesh that a service is in.</summary>
    public NumberPool PortsOf(Wire.Service service, Wire.PortConfig.Types.Protocol protocol)
    {
        var mesh = (OwnerFor(service), protocol);
        if (!_ports.TryGetValue(mesh, out var ports))
        {
            _ports[mesh] = ports = new NumberPool(FirstDynamicPort, LastDynamicPort);
            ports.GoOnFrom(_place);
        }
        return ports;
    }

    public void Rebuild(ClusterState state)
    {
        _state = state;
        foreach (var network in state.Networks.Values)
            UpdateNetwork(null, network);
        foreach (var service in state.Services.Values)
            UpdateService(null, service);
        foreach (var node in state.Nodes.Values)
            UpdateNode(null, node);
        foreach (var task in state.Tasks.Attached)
            UpdateTask(null, task);
        RestRemovedSubnets(state);
    }

    public void BeginTerm()
    {
        _place = _state.Networks.Count > 0 ? _state.Version : 0;
        foreach (var pool in _ports.Values.Append(VxlanIds))
            pool.GoOnFrom(_place);
        foreach (var addresses in _networks.Values)
            addresses.GoOnFrom(_place);
    }

    public void Update(Change change)
    {
        switch (change)
        {
            case NetworkChange network: UpdateNetwork(network.Old, network.New); break;
            case ServiceChange service: UpdateService(service.Old, service.New); break;
            case NodeChange node: UpdateNode(node.Old, node.New); break;
            case TaskChange task: UpdateTask(task.Old, task.New); break;
        }
    }

    /// <summary>The VXLAN ids of an allocated network, one per IPv4 subnet.</summary>
    public static IEnumerable<uint> VxlanIdsOf(Wire.Driver? driver) =>
        (driver?.Options.GetValueOrDefault(NetworkAllocator.VxlanIdsOption) ?? "").Split(',').Select(text => uint.TryParse(text, out var id) ? id : 0).Where(id => id > 0);

    /// <summary>
    /// Withholds the subnets of networks that were removed before this leader's term. The leader knows such networks only by the tasks that still end on them.
    /// </summary>
    private void RestRemovedSubnets(ClusterState state)
    {
        HashSet<string> removed = [];
        foreach (var attachment in state.Tasks.Attached.SelectMany(t => t.Attachments))
        {
            if (state.Networks.ContainsKey(attachment.NetworkId) || !removed.Add(attachment.NetworkId))
                continue;
            if (!IpPrefix.TryParse(attachment.Addresses.FirstOrDefault() ?? "", out var subnet) || Subnets.Overlaps(subnet))
                continue;
            Subnets.Take(subnet);
            Subnets.Release(subnet);
        }
    }

    private string OwnerFor(Wire.Service service) => _state.NodeOwnerFor(service.Spec.Annotations.Namespace);

    private void UpdateNetwork(Wire.Network? old, Wire.Network? network)
    {
        var was = old is not null && NetworkKinds.IsAllocatedOverlay(old);
        var isNow = network is not null && NetworkKinds.IsAllocatedOverlay(network);
        // An allocated network keeps its subnets and VXLAN ids.
        if (was == isNow)
            return;
        foreach (var config in (network ?? old)!.Ipam.Configs)
        {
            if (!IpPrefix.TryParse(config.Subnet, out var subnet))
                continue;
            if (isNow)
                Subnets.Take(subnet);
            else
                Subnets.Release(subnet);
        }
        foreach (var id in VxlanIdsOf((network ?? old)!.DriverState))
        {
            if (isNow)
                VxlanIds.TryTake(id);
            else
                VxlanIds.Release(id);
        }
        if (isNow)
        {
            _networks[network!.Id] = new NetworkAddresses(network.Ipam.Configs);
            if (NetworkKinds.IsIngress(network))
                _ingressByOwner[network.Spec.Annotations.Namespace] = network.Id;
        }
        else
        {
            _networks.Remove(old!.Id);
            if (NetworkKinds.IsIngress(old))
                _ingressByOwner.Remove(old.Spec.Annotations.Namespace);
        }
    }

    private void UpdateService(Wire.Service? old, Wire.Service? service)
    {
        if (ReferenceEquals(old?.Endpoint, service?.Endpoint) || Equals(old?.Endpoint, service?.Endpoint))
            return;
        Exchange(AddressUse.Of(old), AddressUse.Of(service));
        var before = IngressPorts(old?.Endpoint);
        var after = IngressPorts(service?.Endpoint);
        foreach (var (protocol, port) in before.Except(after))
        {
            PortsOf(old!, protocol).Release(port);
            portFreed();
        }
        foreach (var (protocol, port) in after.Except(before))
            PortsOf(service!, protocol).TryTake(port);
    }

    private void UpdateNode(Wire.Node? old, Wire.Node? node)
    {
        Subnets.Nodes.Update(old?.Status?.Addr, node?.Status?.Addr);
        if ((old?.Attachments.Count ?? 0) > 0 || (node?.Attachments.Count ?? 0) > 0)
            Exchange(AddressUse.Of(old), AddressUse.Of(node));
    }

    private void UpdateTask(TaskRecord? old, TaskRecord? task)
    {
        var before = AddressUse.Of(old);
        var after = AddressUse.Of(task);
        if (!ReferenceEquals(before, after) && before.Count + after.Count > 0)
            Exchange(AddressesOf(before), AddressesOf(after));
    }

    private void Exchange(IEnumerable<(string NetworkId, string Address)> before, IEnumerable<(string NetworkId, string Address)> after)
    {
        var old = before.ToHashSet();
        var now = after.ToHashSet();
        foreach (var (networkId, address) in old)
        {
            if (!now.Contains((networkId, address)) && AddressesOf(networkId) is { } addresses && addresses.Release(address))
                addressFreed(networkId);
        }
        foreach (var (networkId, address) in now)
        {
            // The address is already taken if this leader made the decision. It is taken now if another leader did.
            if (!old.Contains((networkId, address)))
                AddressesOf(networkId)?.Take(address, out _);
        }
    }

    private static IEnumerable<(string NetworkId, string Address)> AddressesOf(IReadOnlyList<Attachment> attachments) =>
        attachments.SelectMany(a => a.Addresses.Select(address => (a.NetworkId, address)));

    private static HashSet<(Wire.PortConfig.Types.Protocol Protocol, uint Port)> IngressPorts(Wire.Endpoint? endpoint) =>
        endpoint is null ? [] : [.. endpoint.Ports.Where(p => p.PublishMode == Wire.PortConfig.Types.PublishMode.Ingress).Select(p => (p.Protocol, p.PublishedPort))];
}
