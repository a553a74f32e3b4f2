using static Skep.Hosts.HostOutput;

namespace Skep.Hosts.Faults;

/// <summary>What a host knows of a running task's container, and its engine does not report to the managers.</summary>
/// <param name="Id">Its first 12 digits.</param>
public sealed record HostContainer(string Id, string ServiceId)
{
    /// <summary>A CPU limit is enforced ten times a second.</summary>
    private const int MinPeriods = 100;

    public bool IsPaused { get; init; }

    /// <summary>The host's IDs of its processes that a signal has stopped.</summary>
    public IReadOnlyList<long> StoppedProcesses { get; init; } = [];

    /// <summary>Their IDs.</summary>
    public IReadOnlyList<string> Networks { get; init; } = [];

    /// <summary>The path of a writable mount without free blocks or inodes.</summary>
    public string? FullMount { get; init; }

    /// <summary>Its limit on processes, if it has ever hit that.</summary>
    public long? ReachedProcessLimit { get; init; }

    /// <summary>How many of its processes the kernel has killed for memory.</summary>
    public long MemoryKills { get; init; }

    /// <summary>In bytes; 0 for none.</summary>
    public long MemoryLimit { get; init; }

    /// <summary>Whether it has waited at its CPU limit for most of the time in which it had work.</summary>
    public bool IsThrottled { get; init; }

    internal static HostContainer Parse(string line)
    {
        var values = new HostOutput(line, ' ');
        var (periods, limit) = (Number(values["periods"]), Number(values["max"]));
        return new(values["id"] ?? "", values["service"] ?? "")
        {
            IsPaused = values["paused"] == "true",
            StoppedProcesses = [.. values.Items("stopped", ',').Select(Number).Where(id => id > 0)],
            Networks = values.Items("networks", ','),
            FullMount = values["full"],
            ReachedProcessLimit = limit > 0 && (Number(values["refused"]) > 0 || Number(values["pids"]) >= limit) ? limit : null,
            MemoryKills = Number(values["kills"]),
            MemoryLimit = Number(values["memory"]),
            IsThrottled = periods >= MinPeriods && 2 * Number(values["throttled"]) > periods,
        };
    }
}
