using System.Net;

namespace Skep.Hosts.Network;

/// <summary>The changes that give the hosts the mesh and the firewall of cluster.yaml. Pure.</summary>
public static class NetworkPlan
{
    /// <summary>The first release whose managers have defaults for new networks.</summary>
    private const string DefaultsSince = "0.3.0";

    /// <param name="scope">The hosts that may be set up; null for all. Every host must hear of them, so the others get new peers and rules too.</param>
    /// <exception cref="CommandException">The cluster cannot have what the file says.</exception>
    public static IEnumerable<HostChange> Changes(ClusterSpec spec, Observation seen, IReadOnlySet<SshTarget>? scope)
    {
        Check(spec, seen);
        var mesh = spec.Mesh is { } subnet ? Mesh.Of(subnet, spec, seen) : null;
        var firewall = spec.HasFirewall ? Firewall.Of(spec, seen) : null;
        var peers = mesh?.Peers.ToDictionary(peer => peer.Key) ?? [];
        var hosts = spec.Hosts.Where(host => seen.Hosts.ContainsKey(host.Target))
            .Where(host => scope?.Contains(host.Target) != false || seen.NodeOf(host.Target) is not null
                || seen.IsReconnecting(host.Target)).ToList();
        foreach (var change in HostFirewallPlan.Changes(spec, seen, hosts, mesh))
            yield return change;
        // A dry run shows the peers that change once the new hosts have their keys.
        var isGrowing = hosts.Exists(host => seen.Hosts[host.Target].Network.Key is null);
        foreach (var host in hosts)
        {
            var (facts, network) = (seen.Hosts[host.Target], seen.Hosts[host.Target].Network);
            if (mesh is not null && Obstacle(mesh.Subnet, host, facts) is { } obstacle)
            {
                yield return new HostChange.Stuck(host, obstacle);
                continue;
            }
            var self = peers.GetValueOrDefault(network.Key ?? "");
            if (mesh is not null && self is null)
                yield return new HostChange.InstallWireGuard(host);
            else if (mesh is not null && network.LacksWatchdog)
                yield return new HostChange.InstallMeshWatchdog(host);
            if (mesh is not null && (isGrowing || network.Mark != mesh.Mark))
                yield return new HostChange.SetPeers(host, mesh, self?.Address);
            if (network.FirewallMark != firewall?.Mark)
                yield return new HostChange.SetFirewall(host, firewall);
        }
    }

    /// <summary>The cluster's labels with the defaults for new networks.</summary>
    /// <param name="mtu">That of the mesh, or of the hosts' network; null to leave it as it is.</param>
    public static Dictionary<string, string> LabelsOf(ClusterSpec spec, int? mtu)
    {
        var labels = new Dictionary<string, string>();
        if (mtu is not null)
            labels[DockerLabels.NetworkMtu] = mtu.Value.ToString(CultureInfo.InvariantCulture);
        if (mtu is not null && spec.Mesh is null)
            labels[DockerLabels.NetworkMesh] = "false";
        if (spec.EncryptsOverlays is { } isEncrypted)
            labels[DockerLabels.NetworkEncrypted] = isEncrypted ? "true" : "false";
        return labels;
    }

    /// <summary>The label with a manager's address for untrusted nodes, which cannot use the mesh or a private network.</summary>
    internal static Dictionary<string, string?> PublicAddressOf(ClusterSpec spec, HostSpec host, HostFacts facts)
    {
        if (spec.AllowUntrusted.Count == 0 || host.Role != HostRole.Manager)
            return [];
        var address = facts.Addresses.Prepend(host.Target.Host).OrderBy(one => one.Contains(':', StringComparison.Ordinal))
            .FirstOrDefault(one => IPAddress.TryParse(one, out _) && PublicAddresses.Contains(one));
        return new() { [NodeTrust.PublicAddressLabel] = address ?? Mesh.EndpointOf(host, facts)?.ToString() };
    }

    private static string? Obstacle(IPNetwork subnet, HostSpec host, HostFacts facts)
    {
        if (Mesh.EndpointOf(host, facts) is null)
            return "WireGuard needs an IP address at which other hosts reach it. Set one in cluster.yaml, for example address: 192.0.2.1";
        var used = AddressPools.Parse(facts.Addresses.Concat(facts.Routes)).Where(AddressPools.IsSpecific);
        return facts.Network.Address is null && used.FirstOrDefault(network => AddressPools.Overlap(network, subnet)) is { PrefixLength: > 0 } clash
            ? $"its network {clash} overlaps the WireGuard subnet {subnet}. For a new cluster, "
            + "choose another WireGuard subnet in cluster.yaml: wireguard: 198.19.0.0/16"
            : null;
    }

    private static void Check(ClusterSpec spec, Observation seen)
    {
        var members = seen.Hosts.Where(host => seen.NodeOf(host.Key) is not null).ToList();
        if (spec.Mesh is not { } subnet)
        {
            if (members.Find(host => host.Value.Network.Address is not null) is { Key: { } member })
            {
                throw new CommandException($"{member} is in a WireGuard mesh, and nodes cannot change their addresses. Nothing was changed. "
                    + "Use the cluster's cluster.yaml with its line 'wireguard:', or add --wireguard to skep up");
            }
            if (spec.Hosts.FirstOrDefault(host => seen.Hosts.GetValueOrDefault(host.Target)?.Network.Address is not null) is { } prepared)
            {
                throw new CommandException($"{prepared.Target} was set up for a WireGuard mesh. Nothing was changed. To finish that, add --wireguard "
                    + "to skep up. To remove the mesh instead, run on that host: "
                    + $"systemctl disable --now wg-quick@{Mesh.Device} && rm {Mesh.Files}.*");
            }
        }
        else if (members.Find(host => host.Value.Network.Address is not { } address || !subnet.Contains(address)) is { Key: { } outside } found)
        {
            throw new CommandException($"{outside} joined the cluster outside the WireGuard subnet {subnet}, and nodes cannot change their "
                + "addresses. Nothing was changed. " + (found.Value.Network.Address is { } present ? $"Its address in the mesh is {present}"
                    : "In an existing cluster, use 'encrypt-overlays: true' and 'firewall: true' instead of 'wireguard'"));
        }
        if (spec is { HasFirewall: false, RemovesFirewall: false } && members.Find(host => host.Value.Network.FirewallMark is not null) is { Key: { } closed })
        {
            throw new CommandException($"{closed} has Skep's firewall, and this command would remove it. Nothing was changed. "
                + "Use the cluster's current cluster.yaml, or choose with 'firewall: true' or 'firewall: false' (for skep up: --firewall)");
        }
        var old = spec.Managers.FirstOrDefault(host =>
            Versions.IsOlder(spec.SkepVersion ?? seen.Hosts.GetValueOrDefault(host.Target)?.SkepVersion ?? DefaultsSince, than: DefaultsSince));
        if (old is not null && (spec.Mesh is not null || spec.EncryptsOverlays == true))
            throw new CommandException($"wireguard and encrypt-overlays need skepd {DefaultsSince} on {old.Target}. First run: skep upgrade managers");
    }
}
