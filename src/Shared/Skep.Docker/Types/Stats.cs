namespace Skep.Docker.Types;

/// <summary>The answer of /containers/ID/stats. Only here the API's names are those of Linux.</summary>
public sealed class Stats
{
    [JsonPropertyName("cpu_stats")]
    public CpuStats Cpu { get; set; } = new();

    /// <summary>The reading before, about a second older.</summary>
    [JsonPropertyName("precpu_stats")]
    public CpuStats CpuBefore { get; set; } = new();

    [JsonPropertyName("memory_stats")]
    public MemoryStats Memory { get; set; } = new();

    [JsonPropertyName("networks")]
    public Dictionary<string, NetworkStats>? Networks { get; set; }

    [JsonPropertyName("blkio_stats")]
    public DiskStats Disk { get; set; } = new();
}

public sealed class CpuStats
{
    [JsonPropertyName("cpu_usage")]
    public CpuUsage Usage { get; set; } = new();

    /// <summary>Nanoseconds of all processors together, also those in which nothing ran.</summary>
    [JsonPropertyName("system_cpu_usage")]
    public ulong System { get; set; }

    [JsonPropertyName("online_cpus")]
    public uint Online { get; set; }
}

public sealed class CpuUsage
{
    /// <summary>Nanoseconds.</summary>
    [JsonPropertyName("total_usage")]
    public ulong Total { get; set; }
}

public sealed class MemoryStats
{
    [JsonPropertyName("usage")]
    public ulong Usage { get; set; }

    [JsonPropertyName("limit")]
    public ulong Limit { get; set; }

    /// <summary>What the kernel's control group says in detail. Its names depend on the version of control groups.</summary>
    [JsonPropertyName("stats")]
    public Dictionary<string, ulong>? Details { get; set; }
}

public sealed class NetworkStats
{
    [JsonPropertyName("rx_bytes")]
    public ulong Received { get; set; }

    [JsonPropertyName("tx_bytes")]
    public ulong Sent { get; set; }
}

public sealed class DiskStats
{
    [JsonPropertyName("io_service_bytes_recursive")]
    public List<DiskEntry>? Bytes { get; set; }
}

public sealed class DiskEntry
{
    [JsonPropertyName("op")]
    public string Operation { get; set; } = "";

    [JsonPropertyName("value")]
    public ulong Value { get; set; }
}
