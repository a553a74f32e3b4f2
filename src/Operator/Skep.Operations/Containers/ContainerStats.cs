using System.Globalization;
using System.Text.Json.Nodes;

namespace Skep.Operations.Containers;

/// <summary>What one container uses.</summary>
/// <param name="Title">The task and its node.</param>
/// <param name="Cpu">Processors in use: 1.5 is one and a half.</param>
/// <param name="MemoryLimit">In bytes, like the rest.</param>
public sealed record ContainerStats(string Title, double Cpu, long Memory, long MemoryLimit, long Received, long Sent, long Read,
    long Written)
{
    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB"];

    public static ContainerStats From(string title, Types.Stats stats)
    {
        var (used, passed) = ((double)stats.Cpu.Usage.Total - stats.CpuBefore.Usage.Total, (double)stats.Cpu.System - stats.CpuBefore.System);
        // The file cache is given back when others need it, so docker does not count it either.
        var cache = stats.Memory.Details?.GetValueOrDefault("inactive_file", stats.Memory.Details.GetValueOrDefault("total_inactive_file")) ?? 0;
        var networks = stats.Networks?.Values.ToList() ?? [];
        long OnDisk(string kind) => (stats.Disk.Bytes ?? []).Where(entry => kind.Equals(entry.Operation, StringComparison.OrdinalIgnoreCase)).Sum(entry => Number(entry.Value));
        return new ContainerStats(title, passed > 0 ? used / passed * stats.Cpu.Online : 0,
            Number(stats.Memory.Usage) - Number(cache), Number(stats.Memory.Limit),
            networks.Sum(network => Number(network.Received)), networks.Sum(network => Number(network.Sent)), OnDisk("read"), OnDisk("write"));
    }

    public IReadOnlyList<string> ToCells() =>
        [Title, Cpu.ToString("P1", CultureInfo.InvariantCulture), Size(Memory), Size(MemoryLimit), Size(Received), Size(Sent), Size(Read), Size(Written)];

    public JsonObject ToJson() => new()
    {
        ["task"] = Title,
        ["cpu"] = Math.Round(Cpu, 4),
        ["memory"] = Memory,
        ["memory_limit"] = MemoryLimit,
        ["received"] = Received,
        ["sent"] = Sent,
        ["read"] = Read,
        ["written"] = Written,
    };

    /// <summary>The kernel's counters can be larger than a long can be.</summary>
    private static long Number(ulong counter) => (long)Math.Min(counter, long.MaxValue);

    private static string Size(double bytes)
    {
        var unit = bytes < 1 ? 0 : Math.Min((int)Math.Log(bytes, 1024), Units.Length - 1);
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Pow(1024, unit):0.#} {Units[unit]}");
    }
}
