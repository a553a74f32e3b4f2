namespace Skep.Leader.Scheduling;

/// <summary>
/// The suitable nodes for some specs, those with the fewest tasks first. With it, a service of a few tasks is placed without a check of every node. It finds only
/// nodes that have no task of the service and no record of failures; for all others, use <see cref="SpreadTree"/>.
/// It is valid until a node changes, or gets more room or a shorter backlog.
/// </summary>
internal sealed class LeastLoadedNodes
{
    /// <summary>After this many nodes were passed over for one service, a check of all nodes is cheaper.</summary>
    private const int Patience = 64;

    private readonly PriorityQueue<NodeLoad, long> _order;
    private readonly List<(NodeLoad Node, long Rank)> _passedOver = [];

    public LeastLoadedNodes(NodeFilters filters, IReadOnlyList<NodeLoad> nodes)
    {
        _order = new PriorityQueue<NodeLoad, long>(nodes.Count);
        for (var i = 0; i < nodes.Count; i++)
        {
            if (filters.IsSuitable(nodes[i]))
                _order.Enqueue(nodes[i], Rank(nodes[i], i));
        }
    }

    /// <summary>The best node for the next task; null if none was found. The task must be counted on it before the next call.</summary>
    public NodeLoad? Find(TaskSpecRecord spec, NodeFilters filters, DateTimeOffset now)
    {
        while (_passedOver.Count < Patience && _order.TryPeek(out var node, out var rank))
        {
            // Nodes only get fuller here, so a node that got tasks meanwhile moves back to its new place.
            if (rank >> 32 != Weight(node))
                _order.DequeueEnqueue(node, Rank(node, (int)rank));
            else if (node.TasksOf(spec.ServiceId) == 0 && node.RecentFailures(spec, now) < NodeLoad.MaxFailures && filters.HasRoom(node))
                return node;
            else
                _passedOver.Add((_order.Dequeue(), rank));
        }
        return null;
    }

    /// <summary>Puts back the nodes that were passed over for one service, for the next one.</summary>
    public void PutBack()
    {
        foreach (var (node, rank) in _passedOver)
            _order.Enqueue(node, rank);
        _passedOver.Clear();
    }

    private static long Rank(NodeLoad node, int index) => ((long)Weight(node) << 32) | (uint)index;

    /// <summary>A backlog counts twice, so that a small service avoids the nodes that are busy with a large one.</summary>
    private static int Weight(NodeLoad node) => node.Tasks + node.Backlog;
}
