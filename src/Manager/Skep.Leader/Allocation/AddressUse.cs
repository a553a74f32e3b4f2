using System.Runtime.InteropServices;

namespace Skep.Leader.Allocation;

/// <summary>Who uses the addresses of overlay networks, and how many there are.</summary>
public static class AddressUse
{
    /// <summary>How many addresses a network has for tasks, services and nodes; 0 if it is no allocated overlay network.</summary>
    public static long Size(Wire.Network network)
    {
        ArgumentNullException.ThrowIfNull(network);
        return NetworkKinds.IsAllocatedOverlay(network) ? new NetworkAddresses(network.Ipam.Configs).Free : 0;
    }

    /// <summary>How many addresses of each network tasks, services and nodes have, by its id.</summary>
    public static IReadOnlyDictionary<string, long> Count(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var used = new Dictionary<string, long>();
        foreach (var (network, _) in state.Services.Values.SelectMany(Of).Concat(state.Nodes.Values.SelectMany(Of)))
            CollectionsMarshal.GetValueRefOrAddDefault(used, network, out _)++;
        foreach (var task in state.Tasks.Attached)
        {
            foreach (var attachment in Of(task))
                CollectionsMarshal.GetValueRefOrAddDefault(used, attachment.NetworkId, out _) += attachment.Addresses.Count;
        }
        return used;
    }

    /// <summary>For each subnet of an allocated overlay network, how many addresses are taken, and how many can still be given out.</summary>
    public static IReadOnlyList<(string Subnet, ulong InUse, ulong Free)> Subnets(ClusterState state, Wire.Network network)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(network);
        if (!NetworkKinds.IsAllocatedOverlay(network))
            return [];
        var addresses = new NetworkAddresses(network.Ipam.Configs);
        foreach (var address in state.Tasks.Attached.SelectMany(Of)
            .Where(attachment => attachment.NetworkId == network.Id).SelectMany(attachment => attachment.Addresses)
            .Concat(state.Services.Values.SelectMany(Of).Concat(state.Nodes.Values.SelectMany(Of)).Where(use => use.NetworkId == network.Id).Select(use => use.Address)))
            addresses.Take(address, out _);
        return addresses.Subnets;
    }

    /// <summary>A task's attachments. An ended task no longer needs its addresses, although it is kept as history.</summary>
    public static IReadOnlyList<Attachment> Of(TaskRecord? task) => task is { IsTerminal: false } ? task.Attachments : [];

    /// <summary>A service's virtual addresses.</summary>
    public static IEnumerable<(string NetworkId, string Address)> Of(Wire.Service? service) =>
        service?.Endpoint?.VirtualIps.Where(ip => ip.Addr.Length > 0).Select(ip => (ip.NetworkId, ip.Addr)) ?? [];

    /// <summary>A node's addresses, by which its containers reach virtual addresses.</summary>
    public static IEnumerable<(string NetworkId, string Address)> Of(Wire.Node? node) =>
        node?.Attachments.SelectMany(attachment => attachment.Addresses.Select(address => (attachment.Network?.Id ?? "", address))) ?? [];
}
