using Skep.Docker;

namespace Skep.View.Health;

/// <summary>The disks that the monitoring agents find nearly full. Their metrics are not in the cluster's state.</summary>
public static class FillingDisks
{
    private const double CriticalShare = 0.98;
    private const int MaxListed = 5;

    /// <param name="used">Null if the node's agent has not reported.</param>
    /// <returns>Null if the disk has room, or the node does not count for the cluster's health.</returns>
    public static Problem? ProblemOf(NodeRow node, Usage? used) => used is null || !IsFilling(used) || !NodeTrust.IsTrusted(node.Labels)
        ? null
        : DataProblems.FullDiskOf(node, used) with
        {
            Severity = used.Disk / used.DiskLimit >= CriticalShare ? Severity.Critical : Severity.Warning,
            Place = Place.Nowhere,
        };

    /// <summary>Adds the problems of the disks with the least room.</summary>
    public static async Task<Overview> AddToAsync(Overview overview, ClusterUsage usage, IClusterView view, CancellationToken cancellation)
    {
        var full = new List<Problem>();
        var filling = usage.Nodes.Where(node => IsFilling(node.Value)).OrderBy(node => node.Value.DiskLimit - node.Value.Disk);
        foreach (var (id, used) in filling.Take(MaxListed))
        {
            var nodes = await view.NodesAsync(new RowQuery { Node = id }, cancellation);
            full.AddRange(nodes.Rows.Select(node => ProblemOf(node, used)).OfType<Problem>());
        }
        return full.Count == 0 ? overview : overview with
        {
            Health = overview.Health == "critical" || full.Exists(disk => disk.Severity == Severity.Critical) ? "critical" : "warning",
            Problems = [.. overview.Problems, .. full],
            ProblemsTotal = overview.ProblemsTotal + full.Count,
        };
    }

    private static bool IsFilling(Usage used) => used.DiskLimit > 0 && used.Disk / used.DiskLimit >= DataProblems.FullDisk;
}
