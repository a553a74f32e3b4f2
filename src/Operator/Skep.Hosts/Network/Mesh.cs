using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace Skep.Hosts.Network;

/// <summary>The WireGuard mesh that the hosts are to have. Pure: keys and addresses are stored only on the hosts.</summary>
public sealed record Mesh(IPNetwork Subnet, int Mtu, IReadOnlyList<MeshPeer> Peers)
{
    public const string Device = "skep0";

    /// <summary>Followed by .key, .conf and .mark.</summary>
    internal const string Files = $"/etc/wireguard/{Device}";

    /// <summary>Not WireGuard's usual port, which an admin's own VPN may have.</summary>
    public const int Port = 51377;

    /// <summary>WireGuard's and UDP's headers, over IPv6.</summary>
    private const int Overhead = 80;

    private const int KeepaliveSeconds = 25;

    /// <summary>Reserved for benchmarks (RFC 2544), so neither Docker's pools, a provider nor Tailscale uses it.</summary>
    public static IPNetwork DefaultSubnet { get; } = IPNetwork.Parse("198.18.0.0/16");

    /// <summary>The peers in the form of wg(8). All hosts get the same text: WireGuard skips a host's own key.</summary>
    public string Text => field ??= string.Concat(Peers.Select(peer => FormattableString.Invariant($"""

        # peer {peer}
        [Peer]
        PublicKey = {peer.Key}
        AllowedIPs = {peer.Address}/32
        Endpoint = {new IPEndPoint(peer.Endpoint, Port)}
        PersistentKeepalive = {KeepaliveSeconds}

        """)));

    public string Mark => field ??= Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Text)));

    /// <summary>The same mesh after a host has changed its key.</summary>
    public Mesh WithKey(string host, string key) => new(Subnet, Mtu,
        [.. Peers.Select(peer => peer.Host == host ? peer with { Key = key } : peer).OrderBy(peer => peer.Key, StringComparer.Ordinal)]);

    /// <summary>Those of <see cref="HostScript.SetPeers"/> on the host with this address.</summary>
    internal string[] ArgumentsFor(IPAddress? address) => [$"{address}", $"{Subnet.PrefixLength}", $"{Mtu}", $"{Port}", Mark];

    /// <summary>
    /// The hosts that have a key, and those that the managers know and that did not answer. A host that has left cluster.yaml
    /// stays until its node is removed.
    /// </summary>
    /// <exception cref="CommandException">The subnet is full, or two hosts have one key or one address.</exception>
    public static Mesh Of(IPNetwork subnet, ClusterSpec spec, Observation seen)
    {
        var answering = spec.Hosts.Where(host => seen.Hosts.ContainsKey(host.Target))
            .Select(host => (Spec: host, Facts: seen.Hosts[host.Target])).Where(host => host.Facts.Network.Key is not null).ToList();
        var known = seen.Hosts.OrderBy(host => host.Key.ToString(), StringComparer.Ordinal).SelectMany(host => host.Value.Network.Peers)
            .Where(peer => subnet.Contains(peer.Address)).DistinctBy(peer => peer.Key).ToList();
        var byKey = known.ToDictionary(peer => peer.Key);
        var keys = answering.Select(host => host.Facts.Network.Key).ToHashSet();
        var silent = spec.Hosts.Where(host => !seen.Hosts.ContainsKey(host.Target)).Select(host => host.Target.ToString()).ToHashSet();
        var nodes = seen.Nodes.Select(node => node.Address).ToHashSet();
        var listed = spec.Hosts.Select(host => host.Target.ToString()).ToHashSet();
        var leaving = seen.Nodes.Select(node => node.Host).Where(host => !listed.Contains(host ?? "")).ToHashSet();
        // During a rotation the managers may know a host by its former key, or by both.
        var held = answering.Select(host => host.Facts.Network.Address).ToHashSet();
        var peers = known.Where(peer => !keys.Contains(peer.Key) && (silent.Contains(peer.Host)
                || (!held.Contains(peer.Address) && (leaving.Contains(peer.Host) || nodes.Contains(peer.Address.ToString())))))
            .DistinctBy(peer => (peer.Host, peer.Address)).ToList();

        var taken = known.Select(peer => peer.Address).Concat(answering.Select(host => host.Facts.Network.Address).OfType<IPAddress>()).ToHashSet();
        foreach (var (host, facts) in answering.OrderBy(host => host.Facts.Network.Key, StringComparer.Ordinal))
        {
            var key = facts.Network.Key!;
            var address = facts.Network.Address is { } own && subnet.Contains(own) ? own : byKey.GetValueOrDefault(key)?.Address ?? Take(subnet, key, taken);
            if (EndpointOf(host, facts) is { } endpoint)
                peers.Add(new(host.Target.ToString(), key, address, endpoint));
        }
        RequireDistinct(peers, peer => peer.Key, "key");
        RequireDistinct(peers, peer => peer.Address, "address");
        return new(subnet, MtuOf(answering), [.. peers.OrderBy(peer => peer.Key, StringComparer.Ordinal)]);
    }

    /// <returns>Null if the host has no IP address for it.</returns>
    internal static IPAddress? EndpointOf(HostSpec host, HostFacts facts) =>
        (host.Address is not null || facts.Addresses.Count > 0) && IPAddress.TryParse(HostWork.AddressOf(host, facts), out var address) ? address : null;

    /// <summary>The key chooses the address, so that two runs at once, or one that was interrupted, do not give one out twice.</summary>
    private static IPAddress Take(IPNetwork subnet, string key, HashSet<IPAddress> taken)
    {
        var size = (1u << (32 - subnet.PrefixLength)) - 2;
        var first = BinaryPrimitives.ReadUInt32BigEndian(subnet.BaseAddress.GetAddressBytes()) + 1;
        var start = BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.ASCII.GetBytes(key))) % size;
        var bytes = new byte[4];
        for (var step = 0u; step < size; step++)
        {
            BinaryPrimitives.WriteUInt32BigEndian(bytes, first + ((start + step) % size));
            if (taken.Add(new(bytes)))
                return new(bytes);
        }
        throw new CommandException($"the WireGuard subnet {subnet} has no free address. "
            + "Remove a host from cluster.yaml. For a new cluster, choose a larger subnet there: wireguard: 198.19.0.0/16");
    }

    /// <summary>Networks keep the MTU that they were created with, so the first hosts decide it for good.</summary>
    private static int MtuOf(List<(HostSpec Spec, HostFacts Facts)> hosts) =>
        hosts.Max(host => host.Facts.Network.Mtu) ?? (NetworkMtu.Between(hosts) - Overhead);

    private static void RequireDistinct<T>(List<MeshPeer> peers, Func<MeshPeer, T> of, string what)
    {
        if (peers.GroupBy(of).FirstOrDefault(same => same.Count() > 1)?.ToList() is [var one, var other, ..])
        {
            throw new CommandException($"{one.Host} and {other.Host} have the same WireGuard {what}, "
                + "perhaps from one disk image. On the host that has not joined yet, run: "
                + $"systemctl stop wg-quick@{Device}; rm {Mesh.Files}.*");
        }
    }
}
