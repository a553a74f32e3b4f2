using Skep.Docker;
using Skep.Leader.Rebalancing;
using Skep.Wire;

namespace Skep.Leader.Affinity;

/// <summary>One sentence of skep why about where a service runs.</summary>
/// <param name="Remedy">Empty if all tasks are where they should be.</param>
public sealed record AffinityReport(string Text, string Remedy)
{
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
            reports.Add(Count($"{name} prefers site {sites}, where {holders} has data", node => !affinity.IsRemote(node),
                $"; to spread it over all sites: `docker service update --label-add {AffinityRule.DataLabel}=false {name}`"));
        }
        return reports;

        AffinityReport OfRule(AffinityLink link)
        {
            var rule = link.Rule;
            if (link.Target is not { } target)
                return new($"{name} has the rule {rule}, but there is no such service.", $"create {rule.Service}, or change the rule");
            if (!state.Nodes.Values.Any(node => TaskDomains.DomainOf(rule, node) is not null))
                return new($"{name} has the rule {rule}, but no node has the label {rule.Topology}.", "label the nodes, or change the rule");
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

        AffinityReport Count(string wish, Func<Node, bool> isMet, string otherRemedy = "")
        {
            bool IsMetOn(TaskRecord task, string nodeId) => affinity.Without([task], () => isMet(state.Nodes[nodeId]));
            var met = tasks.Count(task => IsMetOn(task, task.NodeId));
            var text = tasks.Count == 0 ? $"{wish}." : FormattableString.Invariant($"{wish}: met by {met} of {tasks.Count} tasks.");
            if (met == tasks.Count)
                return new(text, "");
            if (service.Automation?.Moves.Count > 0)
                return new(text, "wait for the tasks that are being moved");
            var suitable = state.Nodes.Values.Where(isMet).ToList();
            if (suitable.Count > 0 && suitable.TrueForAll(node => node.Status?.State != NodeStatus.Types.State.Ready))
                return new(text, "the nodes that would meet it are down or not responding: `docker node ls`");
            if (Movability.Obstacle(state, service) is { } obstacle)
                return new(text, $"its tasks are not moved, because {obstacle}{otherRemedy}");
            var canMove = moves.Value.Any(move => !IsMetOn(move.Task, move.Task.NodeId) && IsMetOn(move.Task, move.NodeId));
            return new(text, (canMove
                ? $"`skep cluster rebalance {name}` moves the others"
                : "no better node can take the others: check its constraints, its other rules, and the room on the nodes") + otherRemedy);
        }
    }

    private static string Names(IEnumerable<string> names) => string.Join(" or ", names.Order(StringComparer.Ordinal).Take(5));
}
