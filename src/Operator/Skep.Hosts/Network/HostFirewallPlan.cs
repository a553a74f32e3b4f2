using System.Net;
using Skep.Hosts.Access;
using Skep.Hosts.Addons;

namespace Skep.Hosts.Network;

/// <summary>The rules that the cluster needs in its hosts' own firewalls. Pure.</summary>
public static class HostFirewallPlan
{
    internal const int GossipPort = 7946;

    /// <summary>
    /// Unless cluster.yaml decides, rules are proposed only when the cluster needs new ones: in a cluster that works, the admin has
    /// opened the ports.
    /// </summary>
    /// <param name="hosts">Those that may be changed.</param>
    public static IEnumerable<HostChange.OpenPorts> Changes(ClusterSpec spec, Observation seen, IReadOnlyList<HostSpec> hosts, Mesh? mesh)
    {
        var isGrowing = hosts.Any(host => seen.NodeOf(host.Target) is null
            && seen.Hosts[host.Target] is { EngineVersion: null } or { Engine.State: "inactive" });
        var startsReplicas = spec.Mesh is not null && hosts.Any(host => host.HasReplicas && seen.Hosts[host.Target].Replicas is null);
        if (!(spec.OpensPorts ?? (isGrowing || startsReplicas || IsApproved(seen))))
            yield break;
        List<IPAddress>? members = null;
        foreach (var host in hosts)
        {
            // Only the admin knows whether a ruleset that Skep cannot edit is complete.
            if (seen.Hosts[host.Target].Network.HostFirewall is not { } firewall
                || (!firewall.IsEditable && (!isGrowing || firewall.MayAdmitCluster || spec.Size == 1)))
                continue;
            members ??= MembersOf(spec, seen, mesh);
            List<PortRule> wanted = [.. ClusterRules(spec, seen, host, members), .. PublicRules(spec, host, firewall)];
            var missing = wanted.FindAll(rule => firewall.Missing(rule).Any());
            var outdated = firewall.OwnRules.Except(wanted.SelectMany(firewall.TextsOf)).ToList();
            if (missing.Count + outdated.Count > 0)
                yield return new(host, firewall, missing, outdated);
        }
    }

    /// <summary>For skep access, which changes nothing else.</summary>
    /// <returns>Null if the port of the Docker API needs no new rule.</returns>
    internal static HostChange.OpenPorts? ForAccess(ClusterSpec spec, HostSpec host, HostFacts facts) =>
        spec.OpensPorts == true && facts.Network.HostFirewall is { IsEditable: true } firewall
        && PublicRules(spec, host, firewall).FirstOrDefault(rule => rule.Ports is [HostAccess.Port]) is { } api
        && firewall.Missing(api).Any()
            ? new(host, firewall, [api], [])
            : null;

    /// <summary>Whether an earlier run has added rules. It may have ended before it wrote cluster.yaml.</summary>
    internal static bool IsApproved(Observation seen) => seen.Hosts.Values.Any(host => host.Network.HostFirewall?.OwnRules.Any() == true);

    /// <exception cref="CommandException">A firewall that Skep cannot edit blocks the cluster.</exception>
    public static void RequireEditable(IEnumerable<HostChange> changes)
    {
        if (changes.OfType<HostChange.OpenPorts>().Where(change => !change.Firewall.IsEditable).ToList() is not [_, ..] blocked)
            return;
        throw new CommandException("a custom firewall blocks the cluster's ports, and Skep cannot save rules in it. Run these commands "
            + "as root, add the rules to what the host loads at boot, and try again. To skip this check, set 'open-ports: false' in "
            + "cluster.yaml (for skep up: --open-ports=false)")
        {
            Details = [.. blocked.SelectMany(change =>
                change.Missing.SelectMany(change.Firewall.CommandsFor).Prepend($"# on {change.Host.Target}"))],
        };
    }

    /// <summary>The addresses of all hosts outside the mesh. A host that is off, or has left cluster.yaml, stays with its node.</summary>
    private static List<IPAddress> MembersOf(ClusterSpec spec, Observation seen, Mesh? mesh) =>
    [
        .. spec.Hosts.Where(host => seen.Hosts.ContainsKey(host.Target))
            .Select(host => Mesh.EndpointOf(host, seen.Hosts[host.Target])).OfType<IPAddress>()
            .Union(mesh?.Peers.Select(peer => peer.Endpoint) ?? seen.Nodes.SelectMany(Firewall.AddressesOf)),
    ];

    private static IEnumerable<PortRule> ClusterRules(ClusterSpec spec, Observation seen, HostSpec host, List<IPAddress> members)
    {
        var isManager = host.Role == HostRole.Manager || seen.NodeOf(host.Target)?.Role == HostRole.Manager;
        List<PortRule> swarm =
        [
            new("tcp", isManager ? [HostWork.ClusterPort, GossipPort] : [GossipPort]),
            new("udp", [.. new[] { (int)seen.DataPort, GossipPort }.Order()]),
        ];
        // The agent's own table opens each port only to the volume's other host.
        if (host.HasReplicas && spec.Mesh is not null)
            swarm.Add(new("tcp", [.. Enumerable.Range(ReplicaLabels.FirstPort, ReplicaLabels.MaxVolumes)]));
        if (spec.EncryptsOverlays == true)
            swarm.Add(new("esp", []));
        var others = members.Where(address => !seen.Hosts[host.Target].Addresses.Contains($"{address}"))
            .Where(address => !spec.Allow.Any(range => range.Contains(address)))
            .Select(PortRule.RangeOf).Concat(spec.Allow);
        return spec.Mesh is { } subnet
            ? others.Select(source => new PortRule("udp", [Mesh.Port], source))
                .Concat(swarm.Select(rule => rule with { Source = subnet, IsInMesh = true }))
            : others.SelectMany(source => swarm.Select(rule => rule with { Source = source }));
    }

    /// <summary>
    /// Docker forwards published ports past the firewall, except for IPv6 clients and the host's own containers. The reverse
    /// proxy has both kinds.
    /// </summary>
    private static IEnumerable<PortRule> PublicRules(ClusterSpec spec, HostSpec host, HostFirewall firewall)
    {
        List<int> ports = spec.Addons.Any(addon => addon.Addon == Addon.Edge && !addon.IsWanted) ? [] : [80, 443];
        if (spec.Tls == TlsPlaces.All || (spec.Tls == TlsPlaces.Managers && host.Role == HostRole.Manager))
            ports.Add(HostAccess.Port);
        var untrusted = (host.Role == HostRole.Manager ? spec.AllowUntrusted : [])
            .Select(source => source.PrefixLength == 0 ? (IPNetwork?)null : source).Distinct();
        return ports.Where(port => !firewall.HasAdminRuleFor(port)).Select(port => new PortRule("tcp", [port]))
            .Concat(untrusted.Select(source => new PortRule("tcp", [HostWork.ClusterPort], source)));
    }
}
