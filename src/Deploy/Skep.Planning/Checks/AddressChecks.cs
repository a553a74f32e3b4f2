using System.Net;
using Skep.Planning.Specs;

namespace Skep.Planning.Checks;

/// <summary>Notes a network that is too small for the project. Its tasks would stay pending until the timeout.</summary>
internal static class AddressChecks
{
    /// <summary>Of a network without a subnet, unless the cluster was initialized with another.</summary>
    private const int DefaultPrefixLength = 24;

    /// <summary>The network's own address, its gateway and its broadcast address.</summary>
    private const int ReservedAddresses = 3;

    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster)
    {
        foreach (var network in plan.HasChanges ? plan.Release.Networks : [])
        {
            var present = cluster.Networks.FirstOrDefault(other => other.Name == network.Name && other.Scope == "swarm");
            var sizes = ((present?.IPAM ?? network.IPAM)?.Config ?? []).Select(range => SizeOf(range.Subnet)).OfType<double>().ToList();
            var available = sizes.DefaultIfEmpty(SizeOf(DefaultPrefixLength)).Sum();
            var needed = plan.Release.Services
                .Where(service => !service.IsJob && service.Spec.TaskTemplate.Networks?.Exists(use => use.Target == network.Name) == true)
                .Sum(service => AddressesOf(service.Spec));
            if (needed <= available)
                continue;
            yield return new("networks",
                $"{network.Name} needs at least {needed:0} addresses for its services and tasks, and has {available:0}"
                + $"{(sizes.Count == 0 ? " by default" : "")}. Give it {(present is null ? "" : "a new name and ")}a larger "
                + "subnet, such as: ipam: { config: [subnet: 10.9.0.0/16] }", IsRefusal: false);
        }
    }

    /// <summary>One for each replica, and the virtual IP. Nodes and the tasks of updates need more.</summary>
    private static double AddressesOf(ServiceSpec spec) =>
        (double)(spec.Replicas() ?? 1) + (spec.EndpointSpec?.Mode == "dnsrr" ? 0 : 1);

    /// <returns>Null for IPv6, which tasks do not get.</returns>
    private static double? SizeOf(string subnet) =>
        !subnet.Contains(':', StringComparison.Ordinal) && IPNetwork.TryParse(subnet, out var range)
            ? SizeOf(range.PrefixLength)
            : null;

    private static double SizeOf(int prefixLength) => Math.Max(0, Math.Pow(2, 32 - prefixLength) - ReservedAddresses);
}
