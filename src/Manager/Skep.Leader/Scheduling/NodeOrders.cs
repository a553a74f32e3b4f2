using Skep.Leader.Packing;

namespace Skep.Leader.Scheduling;

/// <summary>Keeps the nodes sorted for the requirements that were met lately, so that few tasks cost a check of every node.</summary>
internal sealed class NodeOrders(NodeLoads nodes)
{
    /// <summary>The number of different requirements for which the nodes are kept sorted by their tasks. It limits memory.</summary>
    private const int MaxSpreadOrders = 32;

    /// <summary>Packing needs an order for each reservation, so the limit is on their entries.</summary>
    private const int MaxPackingEntries = 1_000_000;

    private readonly Dictionary<NodeDemand, LeastLoadedNodes> _leastLoaded = [];
    private readonly Dictionary<(NodeDemand, long NanoCpus, long MemoryBytes), FullestNodes> _fullest = [];
    private readonly Dictionary<NodeDemand, PackableNodes> _packable = [];
    private readonly List<NodeLoad> _filled = [];
    private HashSet<string> _avoided = [];
    private int _packingEntries;

    /// <summary>Leaves these nodes out of all orders.</summary>
    public void Avoid(HashSet<string> nodeIds)
    {
        _avoided = nodeIds;
        Clear();
    }

    /// <summary>A node has changed, or has more room.</summary>
    public void Clear()
    {
        _leastLoaded.Clear();
        ClearFullest();
    }

    /// <summary>Limits the memory of packing. No order may be in use.</summary>
    public void Trim()
    {
        if (_packingEntries + _filled.Count > MaxPackingEntries)
            ClearFullest();
    }

    public void NoteLessBacklog() => _leastLoaded.Clear();

    public void NoteFuller(TaskSpecRecord spec, NodeLoad node)
    {
        if (_fullest.Count == 0 || !PackingScore.Reserves(spec.Spec))
            return;
        node.LastFilled = _filled.Count;
        _filled.Add(node);
    }

    public LeastLoadedNodes LeastLoaded(NodeFilters filters, ref int looked)
    {
        if (_leastLoaded.TryGetValue(filters.OfNode, out var order))
            return order;
        if (_leastLoaded.Count >= MaxSpreadOrders)
            _leastLoaded.Clear();
        return _leastLoaded[filters.OfNode] = new(filters, CandidatesFor(filters, ref looked));
    }

    public FullestNodes Fullest(Wire.TaskSpec spec, NodeFilters filters, ref int looked)
    {
        var key = (filters.OfNode, spec.Resources.Reservations.NanoCpus, spec.Resources.Reservations.MemoryBytes);
        if (_fullest.TryGetValue(key, out var order))
            return order;
        if (!_packable.TryGetValue(filters.OfNode, out var packable))
        {
            _packable[filters.OfNode] = packable = new(spec, filters, CandidatesFor(filters, ref looked), _filled);
            _packingEntries += packable.Unused.Count;
        }
        var entries = 1 + packable.Used.Count + _filled.Count - packable.FilledBefore;
        (looked, _packingEntries) = (looked + entries, _packingEntries + entries);
        return _fullest[key] = new(spec.Resources.Reservations, packable);
    }

    private void ClearFullest()
    {
        _fullest.Clear();
        _packable.Clear();
        _filled.Clear();
        _packingEntries = 0;
    }

    private IReadOnlyList<NodeLoad> CandidatesFor(NodeFilters filters, ref int looked)
    {
        var candidates = nodes.Of(filters.OfNode.Owner);
        looked += candidates.Count;
        return _avoided.Count == 0 ? candidates : [.. candidates.Where(node => !_avoided.Contains(node.Node.Id))];
    }
}
