using Skep.Leader.Scheduling;

namespace Skep.Leader.Packing;

/// <summary>The nodes that suit some requirements, as they were at one moment. The orders of all reservations begin with them.</summary>
internal sealed class PackableNodes
{
    /// <param name="filled">Grows by a node whenever that gets a task.</param>
    public PackableNodes(Wire.TaskSpec spec, NodeFilters filters, IReadOnlyList<NodeLoad> nodes, List<NodeLoad> filled)
    {
        (Filters, Score, Filled, FilledBefore) = (filters, new(nodes, spec), filled, filled.Count);
        var unused = new List<(double Score, int Index)>();
        for (var i = 0; i < nodes.Count; i++)
        {
            if (!filters.IsSuitable(nodes[i]))
                continue;
            Sites.Add(FirstReplicas.SiteOf(nodes[i].Node));
            if (nodes[i].ReservingTasks > 0)
                Used.Add((nodes[i], i));
            else
                unused.Add((Score.Of(nodes[i]), i));
        }
        unused.Sort();
        Unused = unused.ConvertAll(one => (nodes[one.Index], one.Index));
    }

    public NodeFilters Filters { get; }

    public PackingScore Score { get; }

    public HashSet<string> Sites { get; } = [];

    public List<(NodeLoad Node, int Index)> Used { get; } = [];

    /// <summary>The best first. Their scores are the same for every reservation.</summary>
    public List<(NodeLoad Node, int Index)> Unused { get; }

    public List<NodeLoad> Filled { get; }

    /// <summary>The length that <see cref="Filled"/> had at that moment.</summary>
    public int FilledBefore { get; }
}
