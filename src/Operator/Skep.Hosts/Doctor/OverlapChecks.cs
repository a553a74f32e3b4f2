using System.Net;

namespace Skep.Hosts.Doctor;

/// <summary>Finds overlay networks whose subnet the hosts use too.</summary>
internal static class OverlapChecks
{
    public static IEnumerable<Finding> Find(Examination seen)
    {
        if (seen.Cluster is not { } cluster)
            yield break;
        var addresses = Of(cluster.Nodes, node => node.Hostname, node => [node.Address])
            .Concat(Of(seen.Hosts, host => host.Name, host => host.Facts.Addresses))
            .ToList();
        var routes = Of(seen.Hosts, host => host.Name, host => host.Facts.Routes);
        List<IPNetwork> hosts = [.. addresses.Concat(routes).Select(used => used.Network).Distinct()];
        List<IPNetwork> overlays = [.. cluster.Networks.SelectMany(network => network.Subnets)];
        // The registry's replicas talk only to each other and to the routing mesh.
        foreach (var network in cluster.Networks.Where(network => network.Name != BuiltInRegistry.Stack))
        {
            foreach (var subnet in network.Subnets)
            {
                var inside = addresses.FindAll(address => AddressPools.Overlap(subnet, address.Network));
                var routed = routes.FindAll(route => AddressPools.Overlap(subnet, route.Network));
                if (inside.Count + routed.Count == 0)
                    continue;
                var free = AddressPools.FindSubnet(subnet.PrefixLength, hosts, overlays);
                overlays.AddRange(free is null ? [] : [free.Value]);
                var overlap = inside.Count > 0
                    ? $"contains the address of {Checks.Some(inside.Select(used => $"{used.Host} ({used.Network.BaseAddress})"))}"
                    : $"overlaps the route to {Checks.Some(routed.Select(used => used.Network.ToString()))} on "
                        + Checks.Some(routed.Select(used => used.Host));
                var effect = network.Ingress
                    ? "Clients in this subnet cannot reach published ports"
                    : "Its containers and machines in this subnet cannot reach each other";
                yield return new Finding(inside.Count > 0 ? Severity.Problem : Severity.Advice, network.Name,
                    $"its subnet {subnet} {overlap}. {effect}",
                    NetworkMove.Advice(cluster, network, subnet, free?.ToString() ?? "SUBNET"));
            }
        }
    }

    private static List<(string Host, IPNetwork Network)> Of<T>(
        IEnumerable<T> hosts, Func<T, string> name, Func<T, IEnumerable<string>> networks) =>
        [.. hosts.SelectMany(host => AddressPools.Parse(networks(host)).Where(AddressPools.IsSpecific), (host, network) => (name(host), network))];
}
