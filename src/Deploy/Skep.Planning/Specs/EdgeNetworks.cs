using Skep.Routes;

namespace Skep.Planning.Specs;

/// <summary>How a project's services are on the networks of the reverse proxy.</summary>
internal static class EdgeNetworks
{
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

    public static void MarkVersion(ServiceSpec service, string suffix)
    {
        if (service.Labels?.ContainsKey(Labels.Version) == true)
            service.Labels[Labels.Version] += suffix;
    }

    private static IEnumerable<string> NetworksOf(ServiceSpec spec, ClusterFacts cluster) =>
        (spec.TaskTemplate.Networks ?? []).Select(network => NameOf(network.Target, cluster));

    private static string NameOf(string target, ClusterFacts cluster) => cluster.NetworkNames.GetValueOrDefault(target, target);
}
