using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Skep.Api.Hosting;

/// <summary>The metrics of this process, under the usual names of Prometheus clients. They are read for each request.</summary>
internal sealed class ProcessMetrics
{
    /// <summary>How often open files are counted. With thousands of connections, the count takes most of the time of an answer.</summary>
    private static readonly TimeSpan CountFilesAfter = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(0.5);

    private readonly Process _process = Process.GetCurrentProcess();
    private long _looked = Stopwatch.GetTimestamp();
    private long? _counted;
    private long _files;

    public ProcessMetrics()
    {
        var meter = new Meter("Skep.Process");
        meter.CreateObservableCounter("process_cpu_seconds_total", () => Environment.CpuUsage.TotalTime.TotalSeconds, description: "User "
            + "and system CPU time of this process.");
        meter.CreateObservableGauge("process_cpu_count", () => (long)Environment.ProcessorCount, description: "CPUs "
            + "that this process may use.");
        var started = (_process.StartTime.ToUniversalTime() - DateTime.UnixEpoch).TotalSeconds;
        meter.CreateObservableGauge("process_start_time_seconds", () => started, description: "When this process started, in Unix time.");
        meter.CreateObservableGauge("process_working_set_bytes", () => Look().WorkingSet64, description: "Resident "
            + "memory of this process.");
        meter.CreateObservableGauge("process_private_memory_bytes", () => Look().PrivateMemorySize64, description: "Private "
            + "memory of this process.");
        meter.CreateObservableGauge("process_memory_limit_bytes", () => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, description: "Memory "
            + "available to this process: the machine's, or its cgroup limit.");
        meter.CreateObservableGauge("process_virtual_memory_bytes", () => Look().VirtualMemorySize64, description: "Virtual "
            + "memory of this process.");
        meter.CreateObservableGauge("process_num_threads", () => (long)Look().Threads.Count, description: "Threads of this process.");
        meter.CreateObservableGauge("process_open_handles", CountFiles, description: "Open files and sockets of this process; counted once a minute.");
        meter.CreateObservableGauge("dotnet_total_memory_bytes", () => GC.GetTotalMemory(forceFullCollection: false), description: "Memory "
            + "in use on the .NET heap.");
        meter.CreateObservableCounter("dotnet_collection_count_total", Collections, unit: null, "Garbage collections, by generation.", [new("generation", null)]);
    }

    /// <summary>Returns the process's figures, which are read once for all metrics of an answer.</summary>
    private Process Look()
    {
        if (Stopwatch.GetElapsedTime(_looked) > LookAgainAfter)
        {
            _process.Refresh();
            _looked = Stopwatch.GetTimestamp();
        }
        return _process;
    }

    private long CountFiles()
    {
        if (_counted is not { } counted || Stopwatch.GetElapsedTime(counted) >= CountFilesAfter)
        {
            _files = Look().HandleCount;
            _counted = Stopwatch.GetTimestamp();
        }
        return _files;
    }

    private static IEnumerable<Measurement<long>> Collections() =>
        Enumerable.Range(0, GC.MaxGeneration + 1).Select(generation => new Measurement<long>(GC.CollectionCount(generation), new KeyValuePair<string, object?>("generation", generation)));
}
