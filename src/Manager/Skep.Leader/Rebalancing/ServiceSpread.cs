using Skep.Leader.Affinity;
using Skep.Leader.Packing;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Rebalancing;

/// <summary>How the tasks of one service are spread: over the branches of its placement preferences, and last over nodes.</summary>
/// <param name="score">Null unless the service is packed. Then only its first replicas are spread over nodes.</param>
internal sealed class ServiceSpread(Wire.Service service, NodeFilters filters, ServiceAffinity? affinity, PackingScore? score)
{
    private readonly FirstReplicas? _replicas = score is null ? null : new();
    private readonly string[] _descriptors = [.. service.Spec.Task.Placement?.Preferences.Select(preference => preference.Spread?.SpreadDescriptor ?? "") ?? []];
    private readonly Dictionary<WeighedNode, string[]> _branches = [];
    private readonly Dictionary<string, int> _inBranch = [];
    private readonly Dictionary<WeighedNode, int> _onNode = [];

    public Wire.Service Service => service;

    public NodeFilters Filters => filters;

    public ServiceAffinity? Affinity => affinity;

    /// <summary>Its running tasks that no move is under way for. Only with <see cref="Affinity"/>.</summary>
    public List<TaskRecord> Settled { get; } = [];

    public bool HasPreferences => _descriptors.Length > 0;

    public bool IsPacked => score is not null;

    public IEnumerable<WeighedNode> Nodes => _onNode.Keys;

    /// <summary>How many nodes were checked in vain for its tasks.</summary>
    public int Misses { get; set; }

    public int On(WeighedNode node) => _onNode.GetValueOrDefault(node);

    /// <summary>Whether a task on this node might be spread better.</summary>
    /// <param name="sites">Those of the cluster.</param>
    public bool IsCrowdedOn(WeighedNode node, HashSet<string> sites) => HasPreferences
        || (_replicas is null ? On(node) > 1 : On(node) > 0 && _replicas.CrowdingBy(node.Room.Node) > _replicas.LeastCrowdingIn(sites));

    /// <summary>The scheduler's order of the nodes within a branch, the best first.</summary>
    public (int, double, int) RankOf(WeighedNode node) => score is null
        ? (On(node), node.Load, node.Index)
        : (_replicas!.CrowdingOn(node.Room.Node), score.Of(node.Room), node.Index);

    public string LeafOf(WeighedNode node) => BranchesOf(node).LastOrDefault("");

    /// <summary>Nodes of one group differ only by their load.</summary>
    public (string, string, AffinityCost?, string) GroupOf(WeighedNode node) => (
        LeafOf(node), IsPacked ? FirstReplicas.SiteOf(node.Room.Node) : "", affinity?.CostOn(node.Room.Node),
        affinity is { DependsOnOwnTasks: true } ? string.Join(' ', affinity.Links.Select(link => TaskDomains.DomainOf(link.Rule, node.Room.Node))) : "");

    public int InLeafOf(WeighedNode node) => _inBranch.GetValueOrDefault(LeafOf(node));

    public void Count(WeighedNode node, int sign)
    {
        _onNode[node] = On(node) + sign;
        _replicas?.Count(node.Room.Node, sign);
        foreach (var branch in BranchesOf(node))
            _inBranch[branch] = _inBranch.GetValueOrDefault(branch) + sign;
    }

    /// <summary>Above 0 if a move spreads the service better, below 0 if worse.</summary>
    public int Gain(WeighedNode from, WeighedNode to) =>
        CompareBranches(from, to) is var (_, more, _, fewer) ? more - fewer - 1
        : _replicas is null ? On(from) - On(to) - 1
        : _replicas.CrowdingBy(from.Room.Node) - _replicas.CrowdingAfterMove(from.Room.Node, to.Room.Node);

    /// <summary>Whether its affinity is at least as well met after a move.</summary>
    public bool Allows(WeighedNode from, WeighedNode to)
    {
        if (affinity is null)
            return true;
        affinity.Count(from.Room.Node.Id, -1);
        var (before, after) = (affinity.CostOn(from.Room.Node), affinity.CostOn(to.Room.Node));
        affinity.Count(from.Room.Node.Id, 1);
        return after.Violated == 0 && !before.IsBelow(after);
    }

    public string Describe(WeighedNode from, WeighedNode to)
    {
        var branches = CompareBranches(from, to);
        if (branches is null && IsPacked)
            return $"the first replicas of {service.Spec.Annotations.Name} belong on different nodes and in different sites";
        var (source, more, target, fewer) = branches ?? (from.Name, On(from), to.Name, On(to));
        return $"{source} had {more} tasks of {service.Spec.Annotations.Name}, and {target} had {fewer}";
    }

    /// <summary>The highest level of preferences on which a move makes a difference; null if it makes none.</summary>
    private (string From, int More, string To, int Fewer)? CompareBranches(WeighedNode from, WeighedNode to)
    {
        foreach (var (source, target) in BranchesOf(from).Zip(BranchesOf(to)))
        {
            var (more, fewer) = (_inBranch.GetValueOrDefault(source), _inBranch.GetValueOrDefault(target));
            if (source != target && more - fewer != 1)
                return (source, more, target, fewer);
        }
        return null;
    }

    private string[] BranchesOf(WeighedNode node)
    {
        if (!HasPreferences)
            return [];
        if (_branches.TryGetValue(node, out var known))
            return known;
        var values = _descriptors.Select(descriptor => $"{descriptor}={SpreadTree.ValueOf(node.Room.Node, descriptor)}").ToArray();
        return _branches[node] = [.. values.Select((_, level) => string.Join(' ', values[..(level + 1)]))];
    }
}
