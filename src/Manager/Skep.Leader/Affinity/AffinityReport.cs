using Skep.Docker;
using Skep.Leader.Rebalancing;
using Skep.Wire;

namespace Skep.Leader.Affinity;

/// <summary>Whether the tasks are where a rule wants them, and if not, why.</summary>
public enum AffinityState
{
    Met,
    NoSuchService,
    NoSuchLabel,
    Moving,
    NodesDown,
    Immovable,
    CanMove,
    NoBetterNode,
}

/// <summary>One sentence of skep why about where a service runs.</summary>
/// <param name="Detail">The service that is missing, or why tasks are not moved.</param>
public sealed record AffinityReport(string Text, AffinityState State, string Detail = "")
{
    /// <summary>Whether it is about the default preference for the site with the data, and no rule that a user wrote.</summary>
    public bool IsDataLocality { get; init; }

    public static IReadOnlyList<AffinityReport> Of(ClusterState state, Service service)
    {
        if (service.Spec is not { Global: null, GlobalJob: null }
            || ServiceAffinity.Of(state, AffinityIndex.Of(state), service, () => new(state)) is not { } affinity)
            return [];
        var name = service.Spec.Annotations.Name;
        var tasks = state.Tasks.OfService(service.Id).Where(task => TaskDomains.IsPlaced(task) && state.Nodes.ContainsKey(task.NodeId)).ToList();
        var written = AffinityRule.Of(service.Spec.Annotations.Labels);
        var moves = new Lazy<IReadOnlyList<PlannedMove>>(() => RebalancePlan.Of(state, [service], new Dictionary<string, Amount>()));
        var reports = affinity.Links.Where(link => affinity.IsOwn(link) && written.Contains(link.Rule)).Select(OfRule).ToList();
        if (affinity.Data is { } data)
        {
            var (sites, holders) = (Names(data.Sites), Names(data.Holders));
            var report = Count($"{name} prefers site {sites}, where {holders} has data", node => !affinity.IsRemote(node));
            reports.Add(report with { IsDataLocality = true });
        }
        return reports;

        AffinityReport OfRule(AffinityLink link)
        {
            var rule = link.Rule;
            if (link.Target is not { } target)
                return new($"{name} has the rule {rule}, but there is no such service.", AffinityState.NoSuchService, rule.Service);
            if (!state.Nodes.Values.Any(node => TaskDomains.DomainOf(rule, node) is not null))
                return new($"{name} has the rule {rule}, but no node has the label {rule.Topology}.", AffinityState.NoSuchLabel);
            var verb = rule.Kind switch
            {
                AffinityRule.Require => "must",
                AffinityRule.Prefer => "prefers to",
                AffinityRule.Avoid => "prefers not to",
                _ => "must not",
            };
            var other = target.Id == service.Id ? "its other tasks" : target.Spec.Annotations.Name;
            return Count($"{name} {verb} share its {rule.DomainName} with {other}", node => affinity.IsMet(link, node));
        }

        AffinityReport Count(string wish, Func<Node, bool> isMet)
        {
            bool IsMetOn(TaskRecord task, string nodeId) => affinity.Without([task], () => isMet(state.Nodes[nodeId]));
            var met = tasks.Count(task => IsMetOn(task, task.NodeId));
            var text = tasks.Count == 0 ? $"{wish}." : FormattableString.Invariant($"{wish}: met by {met} of {tasks.Count} tasks.");
            if (met == tasks.Count)
                return new(text, AffinityState.Met);
            if (service.Automation?.Moves.Count > 0)
                return new(text, AffinityState.Moving);
            var suitable = state.Nodes.Values.Where(isMet).ToList();
            if (suitable.Count > 0 && suitable.TrueForAll(node => node.Status?.State != NodeStatus.Types.State.Ready))
                return new(text, AffinityState.NodesDown);
            if (Movability.Obstacle(state, service) is { } obstacle)
                return new(text, AffinityState.Immovable, obstacle);
            var canMove = moves.Value.Any(move => !IsMetOn(move.Task, move.Task.NodeId) && IsMetOn(move.Task, move.NodeId));
            return new(text, canMove ? AffinityState.CanMove : AffinityState.NoBetterNode);
        }
    }

    private static string Names(IEnumerable<string> names) => string.Join(" or ", names.Order(StringComparer.Ordinal).Take(5));
}
