using System.Net;

namespace Skep.Hosts.Doctor;

/// <summary>Checks whether hosts and containers reach each other.</summary>
internal static class NetworkChecks
{
    public const string ClusterPort = "2377/tcp";

    /// <summary>How full a subnet may be.</summary>
    private const double MostTaken = 0.8;

    public static IEnumerable<Finding> Bridges(Examination seen) =>
        from host in seen.Hosts
        where host.Signs.BridgeOverlap is not null
        select new Finding(Severity.Problem, host.Name,
            $"its route to {host.Signs.BridgeOverlap} overlaps the subnet of docker_gwbridge, so containers there get no answers from other hosts",
            host.Target.RootCommand($"ip route del {host.Signs.BridgeOverlap}")
            + ", and remove the route from whatever sets it, such as a VPN");

    public static IEnumerable<Finding> Ports(Examination seen)
    {
        // In a mesh, no port of a host that is cut off can be reached, whatever its firewall allows.
        var cutOff = seen.Spec?.Mesh is null ? [] : seen.Faulty(Faults.Effects.Connections).ToHashSet();
        var tried = seen.Connections.Where(one => one.Port != Connections.FullSize)
            .Where(one => !cutOff.Contains(one.From.Target) && !cutOff.Contains(one.To.Target));
        foreach (var port in tried.GroupBy(connection => (connection.To.Target, connection.Port)))
        {
            var shut = port.Where(connection => connection.Time is null).Select(connection => connection.From.Name).ToList();
            if (shut.Count == 0)
                continue;
            var parts = port.Key.Port.Split('/');
            yield return new Finding(Severity.Problem, port.First().To.Name,
                $"port {port.Key.Port} is unreachable from {Checks.Some(shut)}. "
                + (port.Key.Port == ClusterPort ? "Nodes need it to connect to this manager"
                    : parts[1] == "udp" ? "It carries overlay network traffic between hosts"
                    : "Hosts need it for container network discovery"),
                Routing(seen, port.First(connection => connection.Time is null)) + Opening(seen, port.First().To, parts[1], parts[0]));
        }
        var complaining = seen.Hosts.Where(host => host.Signs.Complaints > 0).ToList();
        if (complaining.Count > 0 && cutOff.Count == 0)
        {
            // The host with the closed port hears none of the others, so its engine complains about the most hosts.
            var most = complaining.MaxBy(host => host.Signs.Complaints)!;
            yield return new Finding(Severity.Problem, most.Name,
                "port 7946/udp seems to be blocked on this host or a peer: in the last minute, the "
                + $"engine{(complaining.Count == 1 ? "" : "s")} of "
                + $"{Checks.Some(complaining.Select(host => host.Name))} reached peers over TCP but not UDP",
                Opening(seen, most, "udp", "7946"));
        }
    }

    public static IEnumerable<Finding> BlackHoles(Examination seen) =>
        from lost in seen.Connections
        where lost is { Port: Connections.FullSize, Time: null }
        select new Finding(Severity.Problem, lost.From.Name,
            $"small packets reach {lost.To.Name}, but those of the overlay networks' full size do not: the path between them has a "
            + "smaller MTU. Small requests work, and large responses hang",
            $"find that MTU with: ssh {lost.From.Target} tracepath {lost.To.Facts.Addresses.ElementAtOrDefault(0)}. Have the provider correct it, or "
            + (seen.Spec?.Mesh is null ? "recreate the networks with --opt com.docker.network.driver.mtu=MTU"
                : "let it pass IP fragments, or recreate the networks with --opt com.docker.network.driver.mtu=N, "
                    + "where N is that MTU minus 80"));

    /// <returns>The beginning of the advice; empty unless nothing gets from the one host to the other.</returns>
    private static string Routing(Examination seen, Connection shut)
    {
        var all = seen.Connections.Where(connection => connection.From == shut.From && connection.To == shut.To && connection.Port != Connections.FullSize).ToList();
        static string Command(SeenHost from, SeenHost to) => $"ssh {from.Target} ip route get {to.Signs.Advertised ?? to.Facts.Addresses.ElementAtOrDefault(0)}";
        return all.Count < 2 || all.Exists(connection => connection.Time is not null) ? ""
            : $"no port of {shut.To.Name} is reachable from {shut.From.Name}, so first check the routes in both directions: "
            + $"{Command(shut.From, shut.To)}; {Command(shut.To, shut.From)}. If they are right, ";
    }

    /// <summary>VXLAN checks no sender, so the advice never opens a port to all.</summary>
    private static string Opening(Examination seen, SeenHost host, string protocol, string port)
    {
        var isMesh = seen.Spec?.Mesh is not null;
        var between = isMesh
            ? $"open {Network.Mesh.Port}/udp between the hosts, also in the provider's firewall"
            : "open the port to the cluster's nodes only, in all firewalls between them, including the provider's";
        if (host.Facts.Network.HostFirewall is { IsEditable: true } firewall)
        {
            return seen.Spec?.OpensPorts == true ? $"{between}. If Skep's rules in {firewall.Name} are gone, this restores them: skep apply"
                : $"{between}. To add lasting rules to {firewall.Name}, set 'open-ports: true' in cluster.yaml, then run: skep apply";
        }
        var others = seen.Hosts.Where(other => other != host)
            .Select(other => other.Signs.Advertised ?? other.Facts.Addresses.ElementAtOrDefault(0)).OfType<string>().ToList();
        var sources = others.Count is > 0 and <= 10 ? string.Join(',', others) : "RANGE_OF_THE_NODES";
        var command = host.Facts.Network.HostFirewall is { Kind: Network.FirewallKind.Nftables, Place: var chain }
            ? $"nft insert rule {chain} {(isMesh ? $"iifname {Network.Mesh.Device}" : $"ip saddr '{{ {sources} }}'")} "
                + $"{protocol} dport {port} accept"
            : $"iptables -I INPUT -p {protocol} --dport {port} -j ACCEPT {(isMesh ? $"-i {Network.Mesh.Device}" : $"-s {sources}")}";
        return $"{between}. On the host itself, until its next reboot: {host.Target.RootCommand(command)}";
    }

    public static IEnumerable<Finding> PacketSizes(Examination seen)
    {
        var measured = seen.Hosts.Where(host => host.Signs.Mtu is not null);
        foreach (var hosts in measured.GroupBy(host => host.Signs.Mtu!.Value).OrderBy(hosts => hosts.Key))
        {
            var large = seen.Cluster?.Networks.Where(network => network.Mtu > hosts.Key).ToList() ?? [];
            if (large.Count == 0)
                continue;
            var first = hosts.First();
            var raise = first.Target.RootCommand($"ip link set {first.Signs.Device} mtu {large.Max(network => network.Mtu)}");
            var all = seen.Hosts.All(host => host.Signs.Mtu <= hosts.Key);
            yield return new Finding(Severity.Problem, Checks.Some(hosts.Select(host => host.Name)),
                $"the MTU of {first.Signs.Device} is {hosts.Key}, but packets of up to "
                + $"{large.Max(network => network.Mtu)} bytes are sent on "
                + $"{Checks.Some(large.Select(network => network.Name))}. Small requests work, but large responses are "
                + "dropped",
                $"{(all ? "" : $"{raise}, if the physical network supports it. Otherwise ")}recreate "
                + $"the networks with: docker network create -d overlay --opt com.docker.network.driver.mtu={hosts.Key}");
        }
    }

    public static IEnumerable<Finding> Addresses(Examination seen)
    {
        foreach (var host in seen.Hosts)
        {
            if (MeshAddress(seen, host) is { } wrong)
                yield return wrong;
            if (host.Signs.Advertised is not { } advertised || !host.Facts.Engine.IsActive || advertised == host.Facts.Network.Address?.ToString())
                continue;
            var wanted = host.Spec.Address;
            // Hosts of a simulated cloud have addresses of the loopback as their own.
            var problem = IPAddress.TryParse(advertised, out var address) && IPAddress.IsLoopback(address) && !host.Facts.Addresses.Contains(advertised)
                ? "which no other host can reach"
                : wanted is not null && wanted != advertised ? $"but cluster.yaml specifies {wanted}"
                // An address that the host does not have may be right, if cluster.yaml names it: that of a router with address translation.
                : wanted is null && host.Facts.Addresses.Count > 0 && !host.Facts.Addresses.Contains(advertised)
                    ? $"which is not one of the host's addresses ({Checks.Some(host.Facts.Addresses)})"
                : null;
            if (problem is not null)
                yield return new Finding(Severity.Problem, host.Name,
                    $"its engine advertises the address {advertised}, {problem}. Containers on other nodes cannot "
                    + "reach those on this one", Rejoin(host.Name));
        }
        // Without cluster.yaml, only addresses that cannot be right are wrong.
        var hosts = seen.HostsOfNodes();
        foreach (var node in seen.Cluster?.Nodes.Where(node => !hosts.ContainsKey(node.Id) && IPAddress.TryParse(node.Address, out var address) && (address.Equals(IPAddress.Loopback) || address.Equals(IPAddress.Any))) ?? [])
        {
            // Where all have such an address, all are on one machine.
            if (seen.Cluster!.Nodes.Any(other => IPAddress.TryParse(other.Address, out var there) && !IPAddress.IsLoopback(there) && !there.Equals(IPAddress.Any)))
                yield return new Finding(Severity.Problem, node.Hostname,
                    $"its advertise address is {node.Address}, which no other host can reach", Rejoin(node.Hostname));
        }

        static string Rejoin(string name) =>
            $"rejoin the node: run docker swarm leave on {name}, then docker swarm join --advertise-addr with the "
            + "correct address";
    }

    /// <summary>WireGuard learns a peer's real address from its packets, so a wrong one works until two hosts have one.</summary>
    private static Finding? MeshAddress(Examination seen, SeenHost host)
    {
        if (host.Facts.Network.Key is not { } key || !IPAddress.TryParse(host.Spec.Address, out var wanted)
            || host.Facts.Addresses.Contains($"{wanted}"))
            return null;
        var actual = seen.Hosts.Select(other => other.Facts.Network.Endpoints.GetValueOrDefault(key)).OfType<IPAddress>().ToList();
        return actual.Count == 0 || actual.Contains(wanted) ? null : new(Severity.Advice, host.Name,
            $"cluster.yaml specifies the address {wanted}, but its WireGuard packets come from {actual[0]}",
            $"unless {wanted} is forwarded to this host, set 'address: {actual[0]}' in cluster.yaml, then run: skep apply");
    }

    public static IEnumerable<Finding> Subnets(Examination seen)
    {
        if (seen.Cluster is not { } cluster)
            yield break;
        foreach (var network in cluster.Networks)
        {
            var tasks = cluster.Tasks
                .Where(task => !task.HasEnded() && task.NetworksAttachments?.Exists(one => one.Network.ID == network.Id) == true).ToList();
            // Besides tasks and services, each node with a task has an address of its own; in the ingress network every node has.
            var nodes = network.Ingress ? cluster.Nodes.Count : tasks.Select(task => task.NodeID).Distinct().Count();
            var taken = tasks.Count + nodes
                + cluster.Services.SelectMany(service => service.Endpoint.VirtualIPs ?? []).Count(one => one.NetworkID == network.Id);
            if (network.Addresses is > 0 and var addresses && taken > addresses * MostTaken)
                yield return new Finding(Severity.Advice, network.Name,
                    $"{Math.Min(taken, addresses)} of this network's {addresses} addresses are in use. When none are "
                    + "left, new tasks cannot start",
                    network.Name.StartsWith($"{Routes.EdgeNames.Stack}_", StringComparison.Ordinal)
                        ? "each node with a reverse proxy uses two addresses. Run the proxy on fewer nodes: "
                            + "skep edge up --constraint node.labels.edge==true. "
                            + "Or recreate the network, as docs/reference/ingress.md describes"
                        : "create a network with a larger subnet (docker network create -d overlay --subnet "
                        + "10.20.0.0/20 NAME), and move the services to it");
        }
    }

    public static IEnumerable<Finding> Versions(Examination seen)
    {
        var managers = seen.Hosts.Where(host => host.Spec.Role == HostRole.Manager && host.Facts.SkepVersion is not null).ToList();
        if (managers.DistinctBy(host => host.Facts.SkepVersion).Count() > 1)
            yield return new Finding(Severity.Advice, "managers", $"they run different versions of skepd: {string.Join(", ", managers.Select(host => $"{host.Name} {host.Facts.SkepVersion}"))}",
                "set one version as 'skep:' in cluster.yaml, then run: skep apply");
        else if (managers is [{ Facts.SkepVersion: { } version }, ..] && Skep.Hosts.Versions.IsOlder(version, than: Stacks.SystemImage.Version))
            yield return new Finding(Severity.Advice, "managers", $"they run skepd {version}, and this skep is {Stacks.SystemImage.Version}", "skep upgrade");
    }
}
