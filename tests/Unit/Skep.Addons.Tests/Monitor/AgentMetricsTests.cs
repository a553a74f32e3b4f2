using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Time.Testing;
using Skep.Monitor.Agent;
using Skep.View;
using Xunit;

namespace Skep.UnitTests.Monitor;

/// <summary>The agent reads a host's folders, here made up, with control groups of both versions.</summary>
public sealed class AgentMetricsTests : IDisposable
{
    private static readonly string Id = new('a', 64);

    private readonly DirectoryInfo _host = Directory.CreateTempSubdirectory("skep-host");

    public AgentMetricsTests()
    {
        Write("proc/loadavg", "0.52 0.40 0.30 1/200 4242\n");
        Write("proc/stat", "cpu  1000 0 500 90000 0 0 0 0 0 0\ncpu0 1 1 1 1\n");
        Write("proc/meminfo", "MemTotal:       4000 kB\nMemFree:  100 kB\nMemAvailable:   1000 kB\n");
        Write("proc/42/net/dev", "Inter-| Receive | Transmit\n face |bytes ...\n    lo: 9 9 0 0 0 0 0 0 9 9 0 0 0 0 0 0\n  eth0: 100 1 0 0 0 0 0 0 200 2 0 0 0 0 0 0\n  eth1:11 1 0 0 0 0 0 0 22 2 0 0 0 0 0 0\n");
        Tasks((Id, 42));
    }

    public void Dispose() => _host.Delete(recursive: true);

    [Fact]
    public void Control_groups_of_version_1()
    {
        foreach (var (file, text) in ((string, string)[])[("cpuacct/docker/{0}/cpuacct.usage", "2500000000\n"), ("memory/docker/{0}/memory.usage_in_bytes", "3000\n"), ("memory/docker/{0}/memory.stat", "cache 5\ntotal_inactive_file 1000\n"),
            ("memory/docker/{0}/memory.limit_in_bytes", "9223372036854771712\n"), ("blkio/docker/{0}/blkio.throttle.io_service_bytes_recursive", "8:0 Read 10\n8:0 Write 20\n8:16 Read 1\nTotal 31\n")])
            Write("cgroup/" + string.Format(null, file, Id), text);
        Check(limit: 4000 * 1024);
    }

    [Fact]
    public void Control_groups_of_version_2()
    {
        Write("cgroup/cgroup.controllers", "cpu io memory\n");
        foreach (var (file, text) in ((string, string)[])[("cpu.stat", "usage_usec 2500000\nuser_usec 1\n"), ("memory.current", "3000\n"), ("memory.stat", "anon 5\ninactive_file 1000\n"), ("memory.max", "2048\n"), ("io.stat", "8:0 rbytes=10 wbytes=20 rios=1\n8:16 rbytes=1 wbytes=0\n")])
            Write($"cgroup/system.slice/docker-{Id}.scope/{file}", text);
        Check(limit: 2048);
    }

    [Fact]
    public void A_task_that_is_replaced_counts_as_restarted_and_shows_once()
    {
        var metrics = new AgentMetrics(_host.FullName, "n1", "/data/docker", () => null);
        Assert.Contains("skep_container_restarts_total{service=\"web\",slot=\"3\",node=\"n1\"} 0\n", metrics.Export(), StringComparison.Ordinal);
        Tasks((Id, 0), (new('b', 64), 0), (new('c', 64), 43));
        Assert.Contains("skep_container_restarts_total{service=\"web\",slot=\"3\",node=\"n1\"} 2\n", metrics.Export(), StringComparison.Ordinal);
        Assert.Single(metrics.Export().Split('\n'), line => line.StartsWith("skep_container_restarts_total{", StringComparison.Ordinal));
    }

    [Fact]
    public void What_is_used_is_the_difference_between_two_looks()
    {
        Write("cgroup/cgroup.controllers", "cpu io memory\n");
        Write("proc/1/net/dev", "\n\n  eth0: 1000 1 0 0 0 0 0 0 2000 2 0 0 0 0 0 0\nvethab: 5 1 0 0 0 0 0 0 5 2 0 0 0 0 0 0\n");
        Write("proc/diskstats", "8 0 sda 1 0 10 0 1 0 20 0 0 0 0\n8 1 sda1 1 0 10 0 1 0 20 0 0 0 0\n");
        Use(cpu: 2_500_000, read: 10);
        var time = new FakeTimeProvider();
        var meter = new UsageMeter(_host.FullName, time);
        Assert.Null(meter.Measure());

        time.Advance(TimeSpan.FromSeconds(10));
        Use(cpu: 7_500_000, read: 1010);
        Write("proc/stat", "cpu  2000 0 500 90000 0 0 0 0 0 0\ncpu0 1 1 1 1\ncpu1 1 1 1 1\n");
        Write("proc/1/net/dev", "\n\n  eth0: 1500 1 0 0 0 0 0 0 2000 2 0 0 0 0 0 0\nvethab: 99 1 0 0 0 0 0 0 99 2 0 0 0 0 0 0\n");
        Write("proc/diskstats", "8 0 sda 1 0 30 0 1 0 20 0 0 0 0\n8 1 sda1 1 0 30 0 1 0 20 0 0 0 0\n");
        var (node, tasks) = meter.Measure()!.Value;
        Assert.Equal(new TaskUsage("web", "task0", new Usage(0.5, 1.5, 2000, 0, Read: 100)), Assert.Single(tasks));
        Assert.Equal(new Usage(1, 2, 3000 * 1024, 4000 * 1024, Received: 50, Read: 1024), node with { Disk = 0, DiskLimit = 0 });
        Assert.InRange(node.Disk, 1, node.DiskLimit);
    }

    [Fact]
    public void A_large_list_is_spread_over_pages()
    {
        var names = Enumerable.Range(0, 100).Select(i => $"key{i:d3}").ToList();
        var file = BoltFile.Parse(BoltPages.File(new([.. names.Select(name => (name, (object)new byte[100]))]), branches: 4));
        Assert.Equal(names, file.Root.Entries.Select(entry => entry.Key));
        Assert.Throws<InvalidDataException>(() => BoltFile.Parse(new byte[8192]));
    }

    [Fact]
    public void The_fastest_answer_tells_the_clocks_difference() => Assert.Equal(3.0, ClockComparison.Best([(10, 12, 20), (30, 27.5, 31), (40, 30, 45)]), precision: 6);

    private void Use(long cpu, long read)
    {
        foreach (var (file, text) in ((string, string)[])[("cpu.stat", $"usage_usec {cpu}\n"), ("cpu.max", "150000 100000\n"), ("memory.current", "3000\n"), ("memory.stat", "inactive_file 1000\n"), ("memory.max", "max\n"), ("io.stat", $"8:0 rbytes={read} wbytes=0\n")])
            Write($"cgroup/system.slice/docker-{Id}.scope/{file}", text);
    }

    private void Check(long limit)
    {
        var text = new AgentMetrics(_host.FullName, "n1", "/data/docker", () => 0.25).Export();
        const string task = "{service=\"web\",slot=\"3\",node=\"n1\"}";
        foreach (var line in (string[])[$"skep_container_cpu_seconds_total{task} 2.5", $"skep_container_memory_bytes{task} 2000", $"skep_container_memory_limit_bytes{task} {limit}",
            $"skep_container_network_receive_bytes_total{task} 111", $"skep_container_network_transmit_bytes_total{task} 222", $"skep_container_disk_read_bytes_total{task} 11", $"skep_container_disk_written_bytes_total{task} 20",
            "skep_node_load1{node=\"n1\"} 0.52", "skep_node_cpu_seconds_total{node=\"n1\",mode=\"system\"} 5", "skep_node_memory_available_bytes{node=\"n1\"} 1024000", "skep_node_clock_offset_seconds{node=\"n1\"} 0.25"])
            Assert.Contains(line + "\n", text, StringComparison.Ordinal);
        Assert.Contains("skep_node_disk_free_bytes{node=\"n1\",path=\"/data/docker\"} ", text, StringComparison.Ordinal);
    }

    /// <summary>The engine's list of tasks, in which these containers had one slot after the other. A process 0 has ended.</summary>
    private void Tasks(params (string Container, int Pid)[] containers)
    {
        Write("tasks/tasks.db", "");
        var path = Path.Combine(_host.FullName, "tasks/tasks.db");
        File.WriteAllBytes(path, BoltPages.File(new(("v1", new BoltPages.Bucket(("tasks", new BoltPages.Bucket([.. containers.Select((container, i) => ($"task{i}", (object)Entry(container.Container, container.Pid, i)))])))))));
        // The time of a file has only milliseconds on some disks.
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch.AddDays(containers.Length));
    }

    private static BoltPages.Bucket Entry(string container, int pid, int minute)
    {
        var task = new Wire.Task { Id = $"task{minute}", Slot = 3, ServiceAnnotations = new Wire.Annotations { Name = "web" }, Meta = new Wire.Meta { CreatedAt = Timestamp.FromDateTime(DateTime.UnixEpoch.AddMinutes(minute)) } };
        var status = new Wire.TaskStatus { State = pid == 0 ? Wire.TaskState.Failed : Wire.TaskState.Running, Container = new Wire.ContainerStatus { ContainerId = container, Pid = pid } };
        return new BoltPages.Bucket(("assigned", new byte[] { 255 }), ("data", task.ToByteArray()), ("status", status.ToByteArray()));
    }

    private void Write(string file, string text)
    {
        var path = Path.Combine(_host.FullName, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
