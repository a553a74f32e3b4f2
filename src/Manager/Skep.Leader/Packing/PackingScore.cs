using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Leader.Packing;

/// <summary>
/// Says how well a node suits a task when the cluster packs; lower is better. Nodes in use come first, by what the task
/// would leave of them. Of the unused nodes a larger one saves more machines, but the largest are kept for last, because
/// some tasks may fit nowhere else.
/// </summary>
internal sealed record PackingScore
{
    /// <summary>CPU without memory is of no use, and the reverse. Below 1, every task makes its node better for the next.</summary>
    private const double RemainderWeight = 0.5;

    /// <summary>More than any node in use can score.</summary>
    private const double Unused = 5;

    private readonly double _mostCpus = 1;
    private readonly double _mostMemory = 1;

    public PackingScore(IEnumerable<NodeLoad> nodes, TaskSpec spec)
    {
        Reserved = spec.Resources.Reservations;
        foreach (var node in nodes)
            (_mostCpus, _mostMemory) = (Math.Max(_mostCpus, node.Size.NanoCpus), Math.Max(_mostMemory, node.Size.MemoryBytes));
    }

    public Resources Reserved { get; init; }

    /// <summary>Tasks without a reservation are spread, because nothing says when their node is full.</summary>
    public static bool AppliesTo(ClusterState state, TaskSpec spec) => Reserves(spec) && state.Cluster.IsPacking();

    public static bool Reserves(TaskSpec spec) => spec.Resources?.Reservations is { NanoCpus: > 0 } or { MemoryBytes: > 0 };

    public bool Fits(NodeLoad node) => Reserved.NanoCpus <= node.FreeCpus && Reserved.MemoryBytes <= node.FreeMemory;

    public double Of(NodeLoad node)
    {
        if (node.ReservingTasks == 0)
        {
            var (cpuShare, memoryShare) = (node.Size.NanoCpus / _mostCpus, node.Size.MemoryBytes / _mostMemory);
            return Unused + (cpuShare == 1 || memoryShare == 1 ? cpuShare + memoryShare : -cpuShare - memoryShare);
        }
        var cpus = (node.FreeCpus - Reserved.NanoCpus) / Math.Max(1.0, node.Size.NanoCpus);
        var memory = (node.FreeMemory - Reserved.MemoryBytes) / Math.Max(1.0, node.Size.MemoryBytes);
        return cpus + memory + (RemainderWeight * Math.Abs(cpus - memory));
    }
}
