using System.Globalization;

namespace Skep.Leader.Allocation;

/// <summary>Allocates the subnets, gateways and VXLAN ids of a network.</summary>
internal static class NetworkAllocator
{
    /// <summary>Engines read a network's VXLAN ids from this option, one per IPv4 subnet, separated by commas.</summary>
    public const string VxlanIdsOption = "com.docker.network.driver.overlay.vxlanid_list";

    /// <summary>Returns a copy of the network with its allocation.</summary>
    /// <exception cref="AllocationException">The allocation failed, and nothing was taken.</exception>
    public static Wire.Network Allocate(Wire.Network network, Wire.Cluster? cluster, AllocationLedger ledger)
    {
        var allocated = network.Clone();
        var driver = NetworkKinds.DriverOf(network);
        if (NetworkKinds.IsNodeLocalDriver(driver))
        {
            // Old engines expect every attachment to have an IPAM configuration, so there is an empty one.
            allocated.DriverState = new Wire.Driver { Name = driver };
            allocated.Ipam = new Wire.IPAMOptions { Driver = new Wire.Driver() };
            return allocated;
        }
        if (driver != NetworkKinds.Overlay)
            throw new AllocationException($"network driver {driver} not found");
        if (NetworkKinds.IsIngress(network) && ledger.IngressOf(network.Spec.Annotations.Namespace) is { } ingress)
            throw new AllocationException($"another ingress network is already present: {ingress}");
        allocated.Ipam = ChooseSubnets(network, cluster, ledger);
        allocated.DriverState = ChooseVxlanIds(network, allocated.Ipam, ledger);
        AddDefaults(allocated.DriverState, cluster?.Spec?.Annotations);
        return allocated;
    }

    /// <summary>Engines never change a network that they have, so the cluster's defaults count only at its creation.</summary>
    private static void AddDefaults(Wire.Driver driver, Wire.Annotations? cluster)
    {
        if (int.TryParse(Wire.AutomationLabels.Label(cluster, Docker.DockerLabels.NetworkMtu), CultureInfo.InvariantCulture, out var mtu) && mtu > 0)
            driver.Options.TryAdd("com.docker.network.driver.mtu", mtu.ToString(CultureInfo.InvariantCulture));
        if (Wire.AutomationLabels.Flag(cluster, Docker.DockerLabels.NetworkEncrypted) == true)
            driver.Options.TryAdd("encrypted", "");
    }

    private static Wire.IPAMOptions ChooseSubnets(Wire.Network network, Wire.Cluster? cluster, AllocationLedger ledger)
    {
        var asked = network.Spec.Ipam;
        var ipam = new Wire.IPAMOptions { Driver = new Wire.Driver { Name = asked?.Driver?.Name is { Length: > 0 } name ? name : "default" } };
        ipam.Driver.Options.Add(asked?.Driver?.Options ?? []);
        if (asked is { Configs.Count: > 0 })
            ipam.Configs.Add(asked.Configs.Select(c => c.Clone()));
        else
            ipam.Configs.Add(new Wire.IPAMConfig { Family = Wire.IPAMConfig.Types.AddressFamily.Ipv4 });
        var chosen = new List<IpPrefix>();
        foreach (var config in ipam.Configs)
        {
            var subnet = ChooseSubnet(config, cluster, ledger);
            if (chosen.Exists(subnet.Overlaps))
                throw new AllocationException("invalid pool request: Pool overlaps with other one on this address space");
            chosen.Add(subnet);
            config.Subnet = subnet.ToString();
            if (config.Gateway.Length == 0)
                config.Gateway = ChooseGateway(config);
        }
        return ipam;
    }

    private static IpPrefix ChooseSubnet(Wire.IPAMConfig config, Wire.Cluster? cluster, AllocationLedger ledger)
    {
        var subnet = default(IpPrefix);
        if (config.Subnet.Length > 0 && !IpPrefix.TryParse(config.Subnet, out subnet))
            throw new AllocationException($"invalid subnet {config.Subnet}");
        if (config.Subnet.Length == 0 || subnet.IsAnySubnet)
            return ledger.Subnets.FindFree(cluster, config.Subnet.Length == 0 ? null : subnet.Bits)
                ?? throw new AllocationException("all predefined address pools have been fully subnetted") { IsPoolFull = true };
        if (ledger.Subnets.Overlaps(subnet))
            throw new AllocationException("invalid pool request: Pool overlaps with other one on this address space");
        return subnet;
    }

    private static string ChooseGateway(Wire.IPAMConfig config)
    {
        var gateway = new NetworkAddresses([config]).TakeNext() ?? throw new AllocationException("no available IPv4 addresses on this network's address pools");
        return gateway[..gateway.IndexOf('/', StringComparison.Ordinal)];
    }

    private static Wire.Driver ChooseVxlanIds(Wire.Network network, Wire.IPAMOptions ipam, AllocationLedger ledger)
    {
        var asked = AllocationLedger.VxlanIdsOf(network.Spec.DriverConfig).ToList();
        var ids = new List<uint>();
        foreach (var config in ipam.Configs.Where(c => !c.Subnet.Contains(':', StringComparison.Ordinal)))
        {
            UInt128 id = ids.Count < asked.Count ? asked[ids.Count] : 0;
            if (id == 0 ? ledger.VxlanIds.TryTakeNext(out id) : ledger.VxlanIds.TryTake(id))
            {
                ids.Add((uint)id);
                continue;
            }
            ids.ForEach(taken => ledger.VxlanIds.Release(taken));
            throw new AllocationException(id == 0
                ? $"could not obtain vxlan id for pool {config.Subnet}: no bit available"
                : $"could not assign vxlan id {id} to pool {config.Subnet}: requested bit is already allocated");
        }
        var state = new Wire.Driver { Name = NetworkKinds.Overlay };
        state.Options.Add(network.Spec.DriverConfig?.Options ?? []);
        state.Options[VxlanIdsOption] = string.Join(',', ids.Select(id => id.ToString(CultureInfo.InvariantCulture)));
        return state;
    }
}
