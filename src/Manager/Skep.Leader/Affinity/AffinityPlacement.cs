using Skep.Leader.Packing;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Affinity;

/// <summary>Places the tasks of a group on the nodes with the lowest <see cref="AffinityCost"/>, and spreads or packs them there.</summary>
internal sealed class AffinityPlacement(
    Turn turn, PendingGroup group, ServiceAffinity affinity, NodeFilters filters, IReadOnlyList<NodeLoad> nodes, FirstReplicas? replicas)
{
    /// <summary>The number of nodes that were checked.</summary>
    public int Looked { get; private set; }

    /// <returns>False if no node can take the next task.</returns>
    public bool Run(AssignmentPlan plan, int limit, int maxLooked)
    {
        SpreadTree? tree = null;
        NodeLoad? chosen = null;
        while (plan.Count < limit && Looked < maxLooked && group.First is { } id)
        {
            var replaced = affinity.ReplacedBy(turn.State, turn.State.Tasks.Find(id) ?? group.Sample);
            if (tree is null || replaced.Count > 0)
                tree = affinity.Without(replaced, BestNodes);
            if (tree is null)
                return false;
            if (!tree.TryPlace(node => plan.Add(id, group.Sample, chosen = node)))
            {
                tree = null;
                continue;
            }
            group.RemoveFirst();
            if (affinity.Count(chosen!.Node.Id, 1) || replaced.Count > 0)
                tree = null;
        }
        return true;
    }

    private SpreadTree? BestNodes()
    {
        Looked += nodes.Count;
        var spec = group.Key.Spec;
        // No preference holds a service on nodes where it keeps failing.
        var ranked = nodes.Select(node => (
            Node: node, Rank: (node.RecentFailures(spec, turn.Now) >= NodeLoad.MaxFailures, affinity.CostOn(node.Node).Order))).ToList();
        if (ranked.FindAll(one => filters.Pass(one.Node)) is not { Count: > 0 } possible)
            return null;
        var best = possible.Min(one => one.Rank);
        return new SpreadTree(spec, filters, [.. ranked.Where(one => one.Rank == best).Select(one => one.Node)], turn.Now, replicas);
    }
}
