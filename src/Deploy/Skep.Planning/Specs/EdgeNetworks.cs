using Skep.Routes;

namespace Skep.Planning.Specs;

/// <summary>How a project's services are on the networks of the reverse proxy.</summary>
internal static class EdgeNetworks
{
    private const string SearchFirst = "ndots:1";

    /// <summary>Services with the labels of another proxy get their requests from the edges.</summary>
    public static void Join(ServiceSpec service)
    {
        var networks = service.TaskTemplate.Networks ?? [];
        if (!RouteLabels.IsRouted(service.Labels)
            || networks.Exists(network => network.Target is "host" or "none" || EdgeNames.IsServiceNetwork(network.Target)))
            return;
        service.TaskTemplate.Networks = [.. networks, new() { Target = EdgeNames.Network }];
        MarkVersion(service, "-edge");
    }

    /// <summary>A route that was added by hand, and is kept, needs the network that was added with it.</summary>
    public static IEnumerable<string> Keep(ServiceSpec spec, ServiceSpec present, ClusterFacts cluster)
    {
        if (spec.Labels?.ContainsKey(RouteLabels.Ports) != true || NetworksOf(spec, cluster).Any(EdgeNames.IsServiceNetwork)
            || NetworksOf(present, cluster).FirstOrDefault(EdgeNames.IsServiceNetwork) is not { } network)
            return [];
        spec.TaskTemplate.Networks = [.. spec.TaskTemplate.Networks ?? [], new() { Target = network }];
        return [$"the network {network}"];
    }

    /// <summary>The network of an isolated project, if the edges are not on it yet.</summary>
    public static string? ToAttach(IEnumerable<WantedService> services, ClusterFacts cluster)
    {
        var wanted = IsolatedOf(services, cluster);
        var edge = cluster.Others.FirstOrDefault(service => service.Spec.Name == EdgeNames.Edge);
        var attached = edge is null ? cluster.NetworkNames.Values : NetworksOf(edge.Spec, cluster);
        return wanted is null || attached.Contains(wanted) ? null : wanted;
    }

    /// <returns>Null unless the project has its own network to the reverse proxy.</returns>
    public static string? IsolatedOf(IEnumerable<WantedService> services, ClusterFacts cluster) =>
        services.SelectMany(service => NetworksOf(service.Spec, cluster)).FirstOrDefault(EdgeNames.IsIsolatedNetwork);

    /// <summary>
    /// An engine looks a name up in all networks of a container, so another project's service on the shared one can hide
    /// the project's own. As a search domain, the project's network comes first.
    /// </summary>
    public static List<Finding> PreferOwnNames(IReadOnlyList<WantedService> services, ClusterFacts cluster)
    {
        var findings = new List<Finding>();
        var foreign = (
            from other in cluster.Others.Select(service => service.Spec)
            from network in other.TaskTemplate.Networks ?? []
            where NameOf(network.Target, cluster) == EdgeNames.Network
            from name in (network.Aliases ?? []).Append(other.Name)
            select (name, other.Name)).ToLookup(use => use.name, use => use.Name, StringComparer.OrdinalIgnoreCase);
        foreach (var service in services.Where(service => NetworksOf(service.Spec, cluster).Contains(EdgeNames.Network)))
        {
            var own = NetworksOf(service.Spec, cluster).Where(network => network != EdgeNames.Network).ToList();
            var hidden = (
                from network in services.SelectMany(other => other.Spec.TaskTemplate.Networks ?? [])
                where own.Contains(NameOf(network.Target, cluster))
                from alias in network.Aliases ?? []
                where foreign.Contains(alias)
                select (Network: NameOf(network.Target, cluster), Name: alias)).ToList();
            if (hidden is not [var first, ..] || service.Spec.TaskTemplate.ContainerSpec is not { } container)
                continue;
            SearchFirstIn(service.Spec, container, [.. hidden.Select(name => name.Network).Distinct()]);
            findings.Add(new($"services.{service.Key}",
                $"the service {foreign[first.Name].First()} also has the name {first.Name} on the reverse proxy's network. This project's "
                + "own comes first, but only while it has a task. To rule the other out, add at the top level: x-isolate-routes: true",
                IsRefusal: false));
        }
        return findings;
    }

    private static void SearchFirstIn(ServiceSpec service, ContainerSpec container, List<string> networks)
    {
        var dns = container.DNSConfig ??= new();
        if (!networks.Except(dns.Search ?? []).Any())
            return;
        dns.Search = [.. networks.Union(dns.Search ?? [])];
        if (dns.Options?.Exists(option => option.StartsWith("ndots:", StringComparison.Ordinal)) != true)
            dns.Options = [.. dns.Options ?? [], SearchFirst];
        MarkVersion(service, "-dns");
    }

    private static void MarkVersion(ServiceSpec service, string suffix)
    {
        if (service.Labels?.ContainsKey(Labels.Version) == true)
            service.Labels[Labels.Version] += suffix;
    }

    private static IEnumerable<string> NetworksOf(ServiceSpec spec, ClusterFacts cluster) =>
        (spec.TaskTemplate.Networks ?? []).Select(network => NameOf(network.Target, cluster));

    private static string NameOf(string target, ClusterFacts cluster) => cluster.NetworkNames.GetValueOrDefault(target, target);
}
