using Skep.Leader.Scheduling;

namespace Skep.Leader.Packing;

/// <summary>
/// The suitable nodes for one reservation, in the order of their <see cref="PackingScore"/>. With it, a task is packed
/// without a check of every node. It finds the node that <see cref="SpreadTree"/> would, or none if that takes long.
/// It is valid until a node changes or gets more room.
/// </summary>
internal sealed class FullestNodes
{
    /// <summary>After this many nodes were passed over for one service, a check of all nodes is cheaper.</summary>
    private const int Patience = 64;

    private readonly PriorityQueue<NodeLoad, Rank> _order = new();
    private readonly List<(NodeLoad Node, Rank Rank)> _passedOver = [];
    private readonly PackableNodes _nodes;
    private readonly PackingScore _score;
    private int _filledRead;
    private int _unusedRead;

    public FullestNodes(Wire.Resources reserved, PackableNodes nodes)
    {
        (_nodes, _score, _filledRead) = (nodes, nodes.Score with { Reserved = reserved }, nodes.FilledBefore);
        foreach (var (node, index) in nodes.Used)
        {
            // Otherwise it is among the filled ones too.
            if (!WasFilled(node))
                Add(node, index);
        }
    }

    /// <summary>The best node for the next task, which must then get it; null if none was found.</summary>
    public NodeLoad? Take(TaskSpecRecord spec, NodeFilters filters, FirstReplicas replicas, DateTimeOffset now)
    {
        for (; _filledRead < _nodes.Filled.Count; _filledRead++)
        {
            if (_nodes.Filled[_filledRead] is var filled && filled.LastFilled == _filledRead && _nodes.Filters.IsSuitable(filled))
                Add(filled, index: -1);
        }
        var leastCrowding = replicas.LeastCrowdingIn(_nodes.Sites);
        while (_passedOver.Count < Patience && HasMore() && _order.TryDequeue(out var node, out var rank))
        {
            // A node that got tasks was added again, with its new score.
            if (!_score.Fits(node) || rank.Score != _score.Of(node))
                continue;
            if (replicas.CrowdingOn(node.Node) <= leastCrowding && node.RecentFailures(spec, now) < NodeLoad.MaxFailures
                && filters.HasRoom(node))
            {
                if (replicas.Count(node.Node, 1))
                    PutBack();
                return node;
            }
            _passedOver.Add((node, rank));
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

    /// <summary>Unused nodes are added only when all others are exhausted.</summary>
    private bool HasMore()
    {
        while (_order.Count == 0 && _unusedRead < _nodes.Unused.Count)
        {
            if (_nodes.Unused[_unusedRead++] is ({ ReservingTasks: 0 } node, var index))
                Add(node, index);
        }
        return _order.Count > 0;
    }

    private bool WasFilled(NodeLoad node) =>
        node.LastFilled >= _nodes.FilledBefore && _nodes.Filled.ElementAtOrDefault(node.LastFilled) == node;

    private void Add(NodeLoad node, int index)
    {
        if (_score.Fits(node))
            _order.Enqueue(node, new(_score.Of(node), index));
    }

    private readonly record struct Rank(double Score, int Index) : IComparable<Rank>
    {
        public int CompareTo(Rank other) => Score != other.Score ? Score.CompareTo(other.Score) : Index.CompareTo(other.Index);
    }
}
