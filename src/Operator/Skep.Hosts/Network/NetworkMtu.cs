namespace Skep.Hosts.Network;

/// <summary>The MTU of the network between the hosts. Pure.</summary>
internal static class NetworkMtu
{
    /// <summary>What Docker's overlay driver assumes.</summary>
    private const int Ethernet = 1500;

    /// <summary>The smallest MTU of the devices that have the hosts' addresses, and at most Ethernet's.</summary>
    public static int Between(IEnumerable<(HostSpec Spec, HostFacts Facts)> hosts) =>
        hosts.Select(host => OfDevice(host.Spec, host.Facts)).Append(Ethernet).Min();

    /// <returns>The default for a new cluster's networks; null if Docker's fits, or if the mesh decides it.</returns>
    public static int? ForOverlays(ClusterSpec spec, Observation seen)
    {
        var hosts = spec.Hosts.Where(host => seen.Hosts.ContainsKey(host.Target)).Select(host => (host, seen.Hosts[host.Target]));
        return spec is { Mesh: null, HasStockManagers: false } && Between(hosts) is < Ethernet and var mtu ? mtu : null;
    }

    /// <summary>Behind NAT no device has the address, and the first one stands for it.</summary>
    private static int OfDevice(HostSpec host, HostFacts facts) => facts.Network.DeviceMtus.GetValueOrDefault(
        $"{Mesh.EndpointOf(host, facts)}",
        facts.Network.DeviceMtus.GetValueOrDefault(facts.Addresses.ElementAtOrDefault(0) ?? "", Ethernet));
}
