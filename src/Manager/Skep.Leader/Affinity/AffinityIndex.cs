using Skep.Docker;
using Skep.Wire;

namespace Skep.Leader.Affinity;

/// <summary>An affinity rule with the services at both ends.</summary>
/// <param name="Target">Null if there is no such service.</param>
internal sealed record AffinityLink(AffinityRule Rule, Service Owner, Service? Target)
{
    public bool BindsTarget => Target is not null
        && (Owner.Spec.Annotations.Label(AffinityRule.ScopeLabel) is null
            || DataSites.StackOf(Owner) == DataSites.StackOf(Target));
}

/// <summary>Finds the affinity rules that concern a service, and the pinned data on its networks.</summary>
internal sealed class AffinityIndex
{
    private readonly Dictionary<string, IReadOnlyList<AffinityRule>> _rules = [];
    private readonly Dictionary<string, HashSet<string>> _ownersByTargetName = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, HashSet<string>> _withDataByNetwork = [];
    private readonly Dictionary<string, int> _nodesBySite = [];
    private readonly NewStacks _newStacks = new();

    /// <summary>Whether nodes differ by site. Those without the label count as one.</summary>
    public bool HasSites => _nodesBySite.Count > 1;

    public static AffinityIndex Of(ClusterState state)
    {
        var index = new AffinityIndex();
        foreach (var node in state.Nodes.Values)
            index.Update(null, node);
        foreach (var service in state.Services.Values)
            index.Update(null, service);
        return index;
    }

    public void Update(Node? old, Node? node)
    {
        Count(old, -1);
        Count(node, 1);
    }

    public void Update(Service? old, Service? service)
    {
        if (ReferenceEquals(old?.Spec, service?.Spec))
            return;
        if (old is not null)
        {
            if (_rules.Remove(old.Id, out var former))
                Remove(_ownersByTargetName, former.SelectMany(rule => NamesOf(rule, old)), old.Id);
            if (DataSites.HasLocalData(old))
                Remove(_withDataByNetwork, DataSites.NetworksOf(old), old.Id);
        }
        if (service is null)
            return;
        if (old is null)
            _newStacks.Add(service);
        if (service.Spec.ModeCase is not (ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob)
            && AffinityRule.Of(service.Spec.Annotations?.Labels) is { Count: > 0 } rules)
        {
            _rules[service.Id] = rules;
            Add(_ownersByTargetName, rules.SelectMany(rule => NamesOf(rule, service)), service.Id);
        }
        if (DataSites.HasLocalData(service))
            Add(_withDataByNetwork, DataSites.NetworksOf(service), service.Id);
    }

    /// <summary>The ids of the services with local data on a network.</summary>
    public IReadOnlyCollection<string> WithDataOn(string network) => _withDataByNetwork.GetValueOrDefault(network) ?? [];

    /// <summary>Its own rules, then those of other services that name it.</summary>
    public IReadOnlyList<AffinityLink> LinksOf(ClusterState state, Service service)
    {
        if (_rules.Count == 0)
            return [];
        var incoming = (_ownersByTargetName.GetValueOrDefault(service.Spec.Annotations.Name) ?? []).Where(id => id != service.Id)
            .SelectMany(id => OwnLinksOf(state, state.Services[id]))
            .Where(link => link.Target?.Id == service.Id && link.BindsTarget);
        return [.. OwnLinksOf(state, service), .. incoming];
    }

    /// <returns>Until when its tasks wait for a service that would decide their place; null if they do not.</returns>
    public DateTimeOffset? AwaitsStackUntil(ClusterState state, Service service, DateTimeOffset now) =>
        (HasSites || _rules.Count > 0) && _newStacks.CompleteAt(service, now) is { } until
            && (OwnLinksOf(state, service).Any(link => link.Target is null) || DataSites.IsOpen(state, this, service))
            ? until
            : null;

    /// <summary>Whether a service is the other one, or waits for it through any number of rules.</summary>
    public bool Requires(ClusterState state, Service service, string otherId)
    {
        var (seen, open) = (new HashSet<string> { service.Id }, new Queue<Service>([service]));
        while (open.TryDequeue(out var next))
        {
            foreach (var link in OwnLinksOf(state, next))
            {
                if (link is { Rule.Kind: AffinityRule.Require, Target: { } target } && seen.Add(target.Id))
                    open.Enqueue(target);
            }
        }
        return seen.Contains(otherId);
    }

    /// <summary>A rule never leaves its namespace.</summary>
    private static IEnumerable<string> NamesOf(AffinityRule rule, Service owner) =>
        rule.NamesIn(FullName.Short(DataSites.StackOf(owner))).Select(name => FullName.Of(name, owner.Spec.Annotations.Namespace));

    private static void Add(Dictionary<string, HashSet<string>> index, IEnumerable<string> keys, string id)
    {
        foreach (var key in keys)
        {
            if (!index.TryGetValue(key, out var ids))
                index[key] = ids = [];
            ids.Add(id);
        }
    }

    private static void Remove(Dictionary<string, HashSet<string>> index, IEnumerable<string> keys, string id)
    {
        foreach (var key in keys)
        {
            if (index.TryGetValue(key, out var ids) && ids.Remove(id) && ids.Count == 0)
                index.Remove(key);
        }
    }

    private void Count(Node? node, int sign)
    {
        var site = DataSites.SiteOf(node) ?? "";
        if (node is not null && (_nodesBySite[site] = _nodesBySite.GetValueOrDefault(site) + sign) == 0)
            _nodesBySite.Remove(site);
    }

    private IEnumerable<AffinityLink> OwnLinksOf(ClusterState state, Service owner) =>
        (_rules.GetValueOrDefault(owner.Id) ?? []).Select(rule => new AffinityLink(
            rule, owner, NamesOf(rule, owner).Select(state.ServiceByName).FirstOrDefault(target => target is not null)));
}
