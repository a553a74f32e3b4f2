using Skep.View;

namespace Skep.Monitor.Agent;

/// <summary>Measures what the node and its tasks use from one look to the next.</summary>
/// <param name="host">See <see cref="AgentMetrics"/>.</param>
internal sealed class UsageMeter(string host, TimeProvider time)
{
    private readonly TaskContainers _containers = new(Path.Combine(host, "tasks"));
    private readonly ControlGroups _groups = new(Path.Combine(host, "cgroup"));
    private readonly NodeFigures _node = new(Path.Combine(host, "proc"));
    private (long At, Totals Node, Dictionary<string, Totals> Containers)? _last;

    /// <summary>Null at the first look.</summary>
    public (Usage Node, IReadOnlyList<TaskUsage> Tasks)? Measure()
    {
        var containers = _containers.Find().Where(container => container.Pid != 0).Select(container => (Container: container, Counters: _groups.Read(container.Id), Network: _node.NetworkOf(container.Pid))).Where(found => found.Counters is not null).ToList();
        var now = (At: time.GetTimestamp(), Node: NodeTotals(), Containers: containers.ToDictionary(found => found.Container.Id, found =>
            new Totals(found.Counters!.CpuSeconds ?? 0, found.Network?.Received ?? 0, found.Network?.Sent ?? 0, found.Counters.ReadBytes ?? 0, found.Counters.WrittenBytes ?? 0)));
        var before = _last;
        _last = now;
        if (before is not { } last || time.GetElapsedTime(last.At, now.At).TotalSeconds is not (> 0 and var seconds))
            return null;
        var (memory, available) = _node.Memory;
        var disk = Disks.OrderByDescending(disk => disk.Taken / disk.Size).FirstOrDefault();
        return (now.Node.Since(last.Node, seconds, new Usage(0, _node.Processors, memory - available, memory, Disk: disk.Taken, DiskLimit: disk.Size)),
            [.. containers.Select(found => new TaskUsage(found.Container.Service, found.Container.TaskId, now.Containers[found.Container.Id].Since(
                // A container that has begun since then has used all that it has used.
                last.Containers.GetValueOrDefault(found.Container.Id) ?? Totals.None, seconds,
                new Usage(0, found.Counters!.CoresLimit ?? 0, found.Counters.MemoryBytes ?? 0, found.Counters.MemoryLimitBytes ?? 0))))]);
    }

    /// <summary>The root file system, and that of the engine's data.</summary>
    private IEnumerable<(double Taken, double Size)> Disks => new[] { "disk", "tasks" }.Select(name => Path.Combine(host, name)).Where(Path.Exists).Select(path => new DriveInfo(path)).Where(drive => drive.TotalSize > 0)
        .Select(drive => ((double)(drive.TotalSize - drive.AvailableFreeSpace), (double)drive.TotalSize));

    private Totals NodeTotals()
    {
        var (network, disks) = (_node.Network, _node.Disks);
        return new(_node.CpuSeconds.Where(time => time.Mode is not ("idle" or "iowait")).Sum(time => time.Seconds), network?.Received ?? 0, network?.Sent ?? 0, disks.Read, disks.Written);
    }

    /// <summary>What counts up.</summary>
    private sealed record Totals(double CpuSeconds, double Received, double Sent, double Read, double Written)
    {
        public static readonly Totals None = new(0, 0, 0, 0, 0);

        /// <param name="present">The figures that do not count up.</param>
        public Usage Since(Totals last, double seconds, Usage present)
        {
            return present with { Cores = Rate(CpuSeconds, last.CpuSeconds), Received = Rate(Received, last.Received), Sent = Rate(Sent, last.Sent), Read = Rate(Read, last.Read), Written = Rate(Written, last.Written) };

            double Rate(double now, double then) => Math.Max(0, now - then) / seconds;
        }
    }
}
