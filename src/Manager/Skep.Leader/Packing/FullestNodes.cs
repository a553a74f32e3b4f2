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
    private readonly HashSet<string> _sites = [];
    private readonly NodeFilters _suitable;
    private readonly PackingScore _score;
    private readonly List<NodeLoad> _filled;
    private int _read;

    /// <param name="filled">Grows by a node whenever that gets a task.</param>
    public FullestNodes(Wire.TaskSpec spec, NodeFilters filters, IReadOnlyList<NodeLoad> nodes, List<NodeLoad> filled)
    {
        (_suitable, _score, _filled, _read) = (filters, new(nodes, spec), filled, filled.Count);
        for (var i = 0; i < nodes.Count; i++)
        {
            if (TryAdd(nodes[i], i))
                _sites.Add(FirstReplicas.SiteOf(nodes[i].Node));
        }
    }

    /// <summary>The best node for the next task, which must then get it; null if none was found.</summary>
    public NodeLoad? Take(TaskSpecRecord spec, NodeFilters filters, FirstReplicas replicas, DateTimeOffset now)
    {
        for (; _read < _filled.Count; _read++)
        {
            if (_filled[_read].LastFilled == _read)
                TryAdd(_filled[_read], index: -1);
        }
        var leastCrowding = replicas.LeastCrowdingIn(_sites);
        while (_passedOver.Count < Patience && _order.TryDequeue(out var node, out var rank))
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

    private bool TryAdd(NodeLoad node, int index)
    {
        if (!_score.Fits(node) || !_suitable.IsSuitable(node))
            return false;
        _order.Enqueue(node, new(_score.Of(node), index));
        return true;
    }

    private readonly record struct Rank(double Score, int Index) : IComparable<Rank>
    {
        public int CompareTo(Rank other) => Score != other.Score ? Score.CompareTo(other.Score) : Index.CompareTo(other.Index);
    }
}
