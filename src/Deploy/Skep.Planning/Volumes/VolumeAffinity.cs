using Skep.Planning.Checks;
using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>Judges nodes for new data: by affinity rules, and by the sites of the project's other data.</summary>
/// <param name="chosen">The nodes that this plan has chosen so far, by the names of the services.</param>
internal sealed class VolumeAffinity(Deployment deployment, ClusterFacts cluster, IReadOnlyDictionary<string, NodeTraits> chosen)
{
    private readonly Lazy<List<(string Owner, AffinityRule Rule, string Target)>> _links = new(() =>
    [
        .. from service in deployment.Services
           from rule in AffinityRule.Of(service.Spec.Labels)
           let target = AffinityChecks.TargetOf(rule, deployment, cluster)
           where target is not null && target != service.Name
           select (service.Name, rule, target),
    ]);

    private readonly bool _hasSites = cluster.Nodes.Any(node => SiteOf(NodeTraits.Of(node)) is not null);

    /// <summary>Whether services can follow others. Those with constraints cannot, so they are placed first.</summary>
    public bool IsFree(List<WantedService> group) =>
        (_hasSites || _links.Value.Count > 0) && group.TrueForAll(service => service.Spec.TaskTemplate.Placement?.Constraints is not { Count: > 0 });

    /// <summary>For services that share a node. Less is better.</summary>
    public Func<Node, (int Violated, int Unmet, bool IsRemote)> CostsOf(List<WantedService> group)
    {
        var names = group.Select(service => service.Name).ToHashSet();
        var rules = (
            from link in _links.Value
            where names.Contains(link.Owner) != names.Contains(link.Target)
            let other = names.Contains(link.Owner) ? link.Target : link.Owner
            let home = HomeOf(other)
            let nodes = home is { } node ? [node] : TaskNodesOf(other)
            where nodes.Count > 0
            // Tasks without data can move out of the way, or follow.
            select (link.Rule, IsOwn: names.Contains(link.Owner), IsFixed: link.Rule.IsRequired && home is not null,
                Domains: nodes.Select(link.Rule.DomainOf).ToHashSet())).ToList();
        var sites = DataSitesOf(group);
        return candidate =>
        {
            var node = NodeTraits.Of(candidate);
            var broken = rules.FindAll(one => one.Rule.DomainOf(node) is { } domain
                ? one.Domains.Contains(domain) == one.Rule.IsAnti
                : !one.Rule.IsMetWithoutDomain(one.IsOwn));
            var violated = broken.Count(one => one.IsFixed);
            return (violated, broken.Count - violated, sites.Count > 0 && !sites.Contains(SiteOf(node) ?? ""));
        };
    }

    private static string? SiteOf(NodeTraits node) => node.Labels?.GetValueOrDefault(AffinityRule.SiteLabel);

    private static IEnumerable<string> NetworksOf(WantedService service) => (service.Spec.TaskTemplate.Networks ?? [])
        .Select(network => network.Target).Where(name => !Routes.EdgeNames.IsServiceNetwork(name));

    private HashSet<string> DataSitesOf(List<WantedService> group)
    {
        if (!_hasSites || group.Exists(service =>
            !AffinityRule.PrefersData(service.Spec.Labels) || service.Spec.TaskTemplate.Placement?.Preferences is { Count: > 0 }))
            return [];
        var networks = group.SelectMany(NetworksOf).ToHashSet();
        return
        [
            .. deployment.Services.Where(other => other.Data.Count > 0 && !group.Contains(other) && NetworksOf(other).Any(networks.Contains))
                .Select(other => HomeOf(other.Name)).OfType<NodeTraits>().Select(SiteOf).OfType<string>(),
        ];
    }

    /// <summary>The node that has the data of a service, if it is known yet.</summary>
    private NodeTraits? HomeOf(string name)
    {
        if (chosen.TryGetValue(name, out var home))
            return home;
        var wanted = deployment.Services.FirstOrDefault(service => service.Name == name);
        var id = wanted?.Data.Select(source => cluster.VolumeRecords.GetValueOrDefault(source)?.NodeId).FirstOrDefault(node => node is not null)
            ?? wanted?.Home ?? Present(name)?.Spec.PinnedNode();
        return cluster.FindNode(id) is { } found ? NodeTraits.Of(found) : null;
    }

    private List<NodeTraits> TaskNodesOf(string name) =>
    [
        .. cluster.Tasks[Present(name)?.ID ?? ""].Where(task => task.IsWanted())
            .Select(task => cluster.FindNode(task.NodeID)).OfType<Node>().Select(NodeTraits.Of),
    ];

    private Service? Present(string name) => cluster.FindService(name) ?? cluster.Others.FirstOrDefault(service => service.Spec.Name == name);
}
