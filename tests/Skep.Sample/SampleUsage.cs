using Skep.Docker;
using Skep.View;

namespace Skep.Sample;

/// <summary>What the made-up clusters use: the same each time, and never quite as much as is reserved.</summary>
public sealed class SampleUsage(SampleCluster cluster) : IUsageView
{
    public Task<ClusterUsage> NowAsync(CancellationToken cancellation) =>
        Task.FromResult(new ClusterUsage("", cluster.Nodes.Where(node => node.State == NodeState.Ready).Select(MinuteOf)));

    public Task<UsagePast> PastAsync(UsageQuery of, CancellationToken cancellation)
    {
        var node = of.Node.Length > 0 ? cluster.Nodes.First(node => node.Id == of.Node) : null;
        var full = node is null ? new Usage(1.4, 2, 410 << 20, 512 << 20, 2_400_000, 9_100_000, 12_000, 340_000) : new Usage(node.Cpus * 0.6, node.Cpus, node.Memory * 0.7, node.Memory, 31e6, 84e6, 2e6, 9e6, 310e9, 500e9);
        return Task.FromResult(new UsagePast("", node is null ? 4 : 0, [.. Enumerable.Range(0, of.Minutes).Select(i => new UsagePoint(SampleCluster.Morning.AddMinutes(i - of.Minutes), At(full, i)))]));
    }

    /// <summary>Busy by day, and its memory grows until somebody starts it anew.</summary>
    private static Usage At(Usage full, int minute)
    {
        var wave = 0.55 + (0.3 * Math.Sin(minute / 37.0)) + (0.1 * Math.Sin(minute * 1.7));
        var growing = 0.45 + (0.5 * (minute % 170) / 170);
        return full with { Cores = full.Cores * wave, Memory = full.Memory * growing, Received = full.Received * wave, Sent = full.Sent * wave, Written = full.Written * (0.5 + (0.5 * Math.Sin(minute * 2.3))) };
    }

    private NodeMinute MinuteOf(NodeRow node, int i)
    {
        var busy = 0.2 + (i * i % 13 / 20.0);
        static Usage UsageOf(int j) => new(0.05 + (j % 5 * 0.11), 0, (60 + (j % 7 * 45)) << 20, 0);
        var rows = cluster.Nodes.Count > 100 ? [] : cluster.TasksOf(new RowQuery(Node: node.Id)).Rows;
        var tasks = rows.Where(task => task.State == TaskState.Running)
            .Select((task, j) => new TaskUsage(task.Service, task.Id, UsageOf(j))).ToList();
        return new NodeMinute(SampleCluster.Morning, node.Id, new Usage(node.Cpus * busy, node.Cpus, node.Memory * (busy + 0.1), node.Memory), tasks);
    }
}
