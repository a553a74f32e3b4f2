using System.Text.RegularExpressions;

namespace Skep.Monitor.Agent;

/// <summary>What the kernel says of the node and of its processes' networks.</summary>
/// <param name="proc">The host's /proc.</param>
internal sealed partial class NodeFigures(string proc)
{
    private const double TicksPerSecond = 100; // Linux shows all times in /proc with this unit
    private const int Kilobyte = 1024;
    private const int SectorBytes = 512;

    /// <summary>Interfaces to containers and virtual machines, whose traffic also goes over real ones or stays on the node.</summary>
    private static readonly string[] s_inner = ["lo", "docker", "veth", "br-", "virbr", "vxlan", "tap"];

    private static readonly string[] Modes = ["user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal"];

    public double Load => double.Parse(Text("loadavg").Split(' ')[0], CultureInfo.InvariantCulture);

    /// <summary>The processors' time by what they did.</summary>
    public IEnumerable<(string Mode, double Seconds)> CpuSeconds =>
        Modes.Zip(Text("stat").Split('\n')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1), (mode, ticks) => (mode, double.Parse(ticks, CultureInfo.InvariantCulture) / TicksPerSecond));

    public (long Total, long Available) Memory
    {
        get
        {
            var lines = Text("meminfo").Split('\n').Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Where(line => line.Length > 1).ToDictionary(line => line[0], line => line[1]);
            return (Bytes("MemTotal:"), Bytes("MemAvailable:"));

            long Bytes(string name) => long.Parse(lines[name], CultureInfo.InvariantCulture) * Kilobyte;
        }
    }

    public int Processors => Text("stat").Split('\n').Count(line => line.StartsWith("cpu", StringComparison.Ordinal)) - 1;

    /// <summary>What the node itself has received and sent; null if that is not known. Its first process is in its own network.</summary>
    public (long Received, long Sent)? Network => NetworkOf(1, name => !s_inner.Any(inner => name.StartsWith(inner, StringComparison.Ordinal)));

    /// <summary>Bytes that were read from whole disks and written to them.</summary>
    public (long Read, long Written) Disks
    {
        get
        {
            // The device's numbers and name, and then among others sectors of 512 bytes. Partitions and what lies on disks would count twice.
            var disks = Text("diskstats").Split('\n').Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Where(line => line.Length > 9 && WholeDisk().IsMatch(line[2])).ToList();
            return (Sum(5), Sum(9));

            long Sum(int index) => disks.Sum(line => long.Parse(line[index], CultureInfo.InvariantCulture) * SectorBytes);
        }
    }

    /// <summary>What a process's network has received and sent, without the loopback; null if the process has ended.</summary>
    public (long Received, long Sent)? NetworkOf(int pid) => NetworkOf(pid, name => name != "lo");

    private (long Received, long Sent)? NetworkOf(int pid, Func<string, bool> counts)
    {
        try
        {
            // Two lines of titles, then one for each interface: its name, eight figures of what it received, eight of what it sent.
            var interfaces = Text($"{pid}/net/dev").Split('\n').Skip(2).Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries)).Where(line => line.Length > 9 && counts(line[0])).ToList();
            return (interfaces.Sum(line => long.Parse(line[1], CultureInfo.InvariantCulture)), interfaces.Sum(line => long.Parse(line[9], CultureInfo.InvariantCulture)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    [GeneratedRegex("^([hsv]d[a-z]+|xvd[a-z]+|nvme[0-9]+n[0-9]+|mmcblk[0-9]+)$")]
    private static partial Regex WholeDisk();

    private string Text(string file) => File.ReadAllText(Path.Combine(proc, file));
}
