using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Skep.Hosts.Network;

/// <summary>The nftables table that closes the cluster's own ports to strangers. Pure.</summary>
/// <param name="Sources">Who may use those ports from outside the mesh.</param>
/// <param name="DataPort">That of VXLAN.</param>
public sealed record Firewall(IReadOnlyList<IPNetwork> Sources, uint DataPort)
{
    /// <inheritdoc cref="ClusterSpec.AllowUntrusted"/>
    public IReadOnlyList<IPNetwork> UntrustedSources { get; init; } = [];

    /// <summary>
    /// The first two lines make loading it atomic and repeatable. The chain comes before Docker's DNAT, which takes the
    /// registry's port past every input chain. An accept here does not overrule a drop in another table.
    /// </summary>
    public string Text => field ??= FormattableString.Invariant($$"""
        # Written by skep apply, from cluster.yaml.
        table inet skep
        delete table inet skep
        table inet skep {
            set allowed4 { type ipv4_addr; flags interval; auto-merge; {{Elements(AddressFamily.InterNetwork)}}}
            set allowed6 { type ipv6_addr; flags interval; auto-merge; {{Elements(AddressFamily.InterNetworkV6)}}}
            chain prerouting {
                type filter hook prerouting priority -150; policy accept;
                tcp dport { 2377, 7946, 9326, {{ExecAgent.Port}} } jump cluster
                udp dport { {{DataPort}}, 7946 } jump cluster
            }
            chain cluster {
                iifname { "lo", "{{Mesh.Device}}" } accept
                ct direction reply accept
                fib daddr type unicast accept comment "not for this host"
                ip saddr @allowed4 accept
                ip6 saddr @allowed6 accept{{string.Concat(UntrustedSources.Select(UntrustedRule))}}
                counter drop
            }
        }

        """);

    public string Mark => field ??= Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Text)));

    /// <summary>A host that has left cluster.yaml is let in until its node is removed.</summary>
    /// <exception cref="CommandException">The rules would cut a node off.</exception>
    public static Firewall Of(ClusterSpec spec, Observation seen)
    {
        var addresses = spec.Mesh is not null ? [] : spec.Hosts.Where(host => seen.Hosts.ContainsKey(host.Target))
            .Select(host => Mesh.EndpointOf(host, seen.Hosts[host.Target])).OfType<IPAddress>().Concat(KnownNodes(spec, seen).SelectMany(AddressesOf));
        List<IPNetwork> sources = [.. addresses.Select(PortRule.RangeOf).Concat(spec.Allow)];
        bool IsLetIn(IPAddress address) => spec.Mesh?.Contains(address) == true || sources.Exists(source => source.Contains(address));
        if (seen.Nodes.Except(KnownNodes(spec, seen)).FirstOrDefault(node => node.IsReady && !AddressesOf(node).All(IsLetIn)) is { } stranger)
        {
            throw new CommandException($"the firewall would cut off the node {stranger.Hostname}, which is not in cluster.yaml. "
                + $"Add the node to that file as a host, or add its address: allow: [{stranger.Address}]");
        }
        return new([.. sources.Distinct().OrderBy(source => source.ToString(), StringComparer.Ordinal)], seen.DataPort)
        {
            UntrustedSources = spec.AllowUntrusted,
        };
    }

    private static IEnumerable<NodeFacts> KnownNodes(ClusterSpec spec, Observation seen) =>
        seen.Nodes.Where(node => node.Host is not null).Union(spec.Hosts.Select(host => seen.NodeOf(host.Target)).OfType<NodeFacts>());

    /// <summary>A stock manager's node may say 0.0.0.0.</summary>
    internal static IEnumerable<IPAddress> AddressesOf(NodeFacts node) =>
        IPAddress.TryParse(node.Address, out var address) && !address.Equals(IPAddress.Any) && !IPAddress.IsLoopback(address) ? [address] : [];

    private static string UntrustedRule(IPNetwork source) =>
        $"\n        {(source.BaseAddress.AddressFamily == AddressFamily.InterNetwork ? "ip" : "ip6")} saddr {source} tcp dport 2377 accept";

    private string Elements(AddressFamily family) =>
        Sources.Where(source => source.BaseAddress.AddressFamily == family).ToList() is [_, ..] some ? $"elements = {{ {string.Join(", ", some)} }}; " : "";
}
