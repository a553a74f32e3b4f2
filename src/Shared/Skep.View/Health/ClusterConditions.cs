using Skep.Docker;

namespace Skep.View.Health;

/// <summary>Whether the managers have a quorum, and the nodes are in contact with them.</summary>
internal sealed class ClusterConditions
{
    public const string Managers = "managers";

    private readonly List<Problem> _managers;
    private readonly List<Problem> _nodes;
    private readonly HealthFacts _facts;

    public ClusterConditions(HealthFacts facts)
    {
        var (managers, nodes) = (facts.Managers, facts.Nodes);
        // The advice for a service whose data is on a lost node says more than that for the node.
        var waiting = facts.Causes.SelectMany(causes => causes).Where(cause => cause.LostNode is not null).ToLookup(cause => cause.LostNode);
        _facts = facts;
        _managers = [.. ClusterProblems.Of(managers, nodes)];
        _nodes =
        [
            .. ClusterProblems.Of(nodes, facts.Now).Select(problem => waiting[problem.Subject.Name].FirstOrDefault() ?? problem),
            .. facts.IsSkep ? ClusterProblems.PausedEvictions(nodes) : [],
            .. facts.Causes.Count == 0 && facts.Services.Count > 0 ? ClusterProblems.NoRoom(nodes) : [],
        ];
        var absent = nodes.Where(node => node.State != NodeState.Ready).Select(node => node.Name).ToList();
        Conditions =
        [
            Condition.Of(Managers, "quorum", "", _managers, doubt: null,
                managers.Count > 1 ? $"All {managers.Count} managers are reachable." : "The manager answers.", facts.Now),
            Condition.Of("nodes", "heartbeats", "", _nodes, absent.Count > 0
                ? $"The managers have lost contact with {ServiceProblems.Names(absent)}."
                : null,
                "All nodes send heartbeats.", facts.Now),
        ];
    }

    public IReadOnlyList<Condition> Conditions { get; }

    /// <summary>The nodes whose tasks count as running, though nobody has heard from them.</summary>
    public IEnumerable<NodeRow> Silent => _facts.Nodes.Where(node => SilentNodes.Includes(node.State, node.Message));

    /// <summary>The entry that tells of a node which is down; null if there is none yet.</summary>
    public Problem? CauseOf(NodeRow node) => _nodes.Find(problem => problem.Subject.Id == node.Id || problem.LostNode == node.Name)
        ?? (node.Manager == ManagerRole.Unreachable ? _managers.FirstOrDefault() : null)
            ?? _nodes.Find(problem => problem.Subject.Id.Length == 0);

    /// <summary>Without a leader the state stands still, so nothing else is known.</summary>
    public IReadOnlyList<Condition> WithoutLeader(IEnumerable<Condition> conditions, DateTimeOffset? lastKnown) =>
    [
        .. conditions.Select(condition => condition.Kind == Managers ? condition : condition with
        {
            State = Condition.Unknown,
            Evidence = "The health status cannot be updated while the cluster has no leader.",
            At = lastKnown,
            Causes = _managers,
        }),
    ];
}
