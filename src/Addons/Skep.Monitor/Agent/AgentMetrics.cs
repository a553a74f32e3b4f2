using Skep.Web;

namespace Skep.Monitor.Agent;

/// <summary>The figures of a node and of the containers of its tasks, as Prometheus reads them.</summary>
/// <param name="host">Where the host's folders are mounted: proc, cgroup, tasks for the engine's list of them, and disk for the root file system.</param>
/// <param name="node">The node's host name.</param>
/// <param name="dockerRoot">The engine's data folder, as the host calls it.</param>
/// <param name="clockOffset">How many seconds this node's clock is ahead; null while that is unknown.</param>
internal sealed class AgentMetrics(string host, string node, string dockerRoot, Func<double?> clockOffset)
{
    private readonly TaskContainers _containers = new(Path.Combine(host, "tasks"));
    private readonly ControlGroups _groups = new(Path.Combine(host, "cgroup"));
    private readonly NodeFigures _node = new(Path.Combine(host, "proc"));
    private readonly RestartCounts _restarts = new();
    private readonly Lock _lock = new();

    /// <summary>The file systems that are watched, by the names that they have on the host.</summary>
    private readonly (string Path, string Mount)[] _disks = [("/", Path.Combine(host, "disk")), (dockerRoot, Path.Combine(host, "tasks"))];

    public string Export()
    {
        lock (_lock)
        {
            var text = new MetricsText();
            AddNode(text);
            AddContainers(text);
            return text.ToString();
        }
    }

    private void AddNode(MetricsText text)
    {
        (string, string) self = ("node", node);
        var (memory, available) = _node.Memory;
        text.Add("skep_node_load1", "gauge", "Load average over the last minute.", [([self], _node.Load)]);
        text.Add("skep_node_cpu_seconds_total", "counter", "CPU time by mode.", _node.CpuSeconds.Select(time => (((string, string)[])[self, ("mode", time.Mode)], (double?)time.Seconds)));
        text.Add("skep_node_memory_bytes", "gauge", "Memory of the node.", [([self], memory)]);
        text.Add("skep_node_memory_available_bytes", "gauge", "Memory available to new processes.", [([self], available)]);
        var disks = _disks.Where(disk => Path.Exists(disk.Mount)).Select(disk => (Labels: ((string, string)[])[self, ("path", disk.Path)], Drive: new DriveInfo(disk.Mount))).ToList();
        text.Add("skep_node_disk_bytes", "gauge", "Size of a file system.", disks.Select(disk => (disk.Labels, (double?)disk.Drive.TotalSize)));
        text.Add("skep_node_disk_free_bytes", "gauge", "Free space of a file system.", disks.Select(disk => (disk.Labels, (double?)disk.Drive.AvailableFreeSpace)));
        text.Add("skep_node_clock_offset_seconds", "gauge", "How far the node's clock is ahead of the reference node's.", [([self], clockOffset())]);
    }

    private void AddContainers(MetricsText text)
    {
        var all = _containers.Find();
        _restarts.Look(all);
        // While a task is replaced, two containers of its slot may run. Prometheus takes one.
        var tasks = all.Where(container => container.Pid != 0).GroupBy(container => (container.Service, container.Slot)).Select(slot => slot.MaxBy(container => container.Created)!)
            .Select(container => (Labels: ((string, string)[])[("service", container.Service), ("slot", container.Slot), ("node", node)], Container: container, Usage: _groups.Read(container.Id), Network: _node.NetworkOf(container.Pid)))
            .ToList();
        var memory = _node.Memory.Total;
        Add("skep_container_cpu_seconds_total", "counter", "CPU time used by the task's container.", task => task.Usage?.CpuSeconds);
        Add("skep_container_memory_bytes", "gauge", "Memory in use, without reclaimable cache.", task => task.Usage?.MemoryBytes);
        Add("skep_container_memory_limit_bytes", "gauge", "Memory limit, or the node's memory if there is none.", task => task.Usage is null ? null : Math.Min(task.Usage.MemoryLimitBytes ?? memory, memory));
        Add("skep_container_network_receive_bytes_total", "counter", "Network bytes received.", task => task.Network?.Received);
        Add("skep_container_network_transmit_bytes_total", "counter", "Network bytes sent.", task => task.Network?.Sent);
        Add("skep_container_disk_read_bytes_total", "counter", "Bytes read from disk.", task => task.Usage?.ReadBytes);
        Add("skep_container_disk_written_bytes_total", "counter", "Bytes written to disk.", task => task.Usage?.WrittenBytes);
        Add("skep_container_restarts_total", "counter", "Task restarts on this node since the agent started.", task => _restarts.Of(task.Container));

        void Add(string name, string kind, string description, Func<((string, string)[] Labels, TaskContainer Container, Counters? Usage, (long Received, long Sent)? Network), double?> value) =>
            text.Add(name, kind, description, tasks.Select(task => (task.Labels, value(task))));
    }
}
