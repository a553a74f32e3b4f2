namespace Skep.Hosts.Nodes;

/// <summary>Decides which managers run no tasks, where cluster.yaml does not say.</summary>
internal static class SpareManagerRule
{
    /// <summary>A manager is drained when at least as many workers can run tasks, unless a service needs it or has data there.</summary>
    public static bool IsSpare(ClusterSpec spec, Observation seen, HostSpec host, NodeFacts node) =>
        host is { Role: HostRole.Manager, HasReplicas: false } && node is { IsNeeded: false, HasData: false }
        && Workers(spec, seen, NamespaceOf(node.Labels)) >= spec.Managers.Select(manager => seen.NodeOf(manager.Target)?.Id).Distinct().Count();

    /// <summary>The drains that the plan has only once its hosts have joined and its managers are demoted.</summary>
    /// <param name="missing">Machines that are still to be created.</param>
    public static IEnumerable<HostChange.LaterDrain> LaterDrains(
        ClusterSpec spec, Observation seen, IReadOnlySet<SshTarget>? scope, IReadOnlyList<HostSpec> missing)
    {
        var hosts = spec.Hosts.Where(host => seen.Hosts.ContainsKey(host.Target) && scope?.Contains(host.Target) != false).Concat(missing).ToList();
        var newWorkers = hosts.Where(host => host.Role == HostRole.Worker && seen.NodeOf(host.Target)?.Role != HostRole.Worker)
            .ToLookup(host => NamespaceOf(host.Labels));
        var managers = spec.Managers.Count() + missing.Count(host => host.Role == HostRole.Manager);
        foreach (var host in hosts)
        {
            var node = seen.NodeOf(host.Target);
            var space = NamespaceOf(host.Labels) ?? NamespaceOf(node?.Labels);
            var isDrained = host.Availability is not null
                ? host.Availability == "drain" && node is null
                : host is { Role: HostRole.Manager, HasReplicas: false }
                    && Workers(spec, seen, space) + newWorkers[space].Count() >= managers
                    && (node is null || (node is { Availability: not "drain", IsNeeded: false, HasData: false } && !IsSpare(spec, seen, host, node)));
            if (isDrained)
                yield return new(host, node);
        }
    }

    /// <summary>Hosts that have not joined yet run no tasks, those that become managers will not, and those of other namespaces may not.</summary>
    private static int Workers(ClusterSpec spec, Observation seen, string? space)
    {
        var managers = spec.Managers.Select(host => seen.NodeOf(host.Target)?.Id).ToHashSet();
        return seen.Nodes.Count(node => node.Role == HostRole.Worker && !managers.Contains(node.Id) && NamespaceOf(node.Labels) == space);
    }

    private static string? NamespaceOf(IReadOnlyDictionary<string, string>? labels) => labels?.GetValueOrDefault(DockerLabels.Namespace);
}
