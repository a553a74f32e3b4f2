using System.Diagnostics.Metrics;

namespace Skep.Dispatch;

/// <summary>The dispatcher's metrics, which docs/reference/metrics.md lists.</summary>
internal static class DispatchMetrics
{
    private static readonly Meter Meter = new("Skep.Dispatch");

    public static readonly Gauge<long> Sessions = Meter.CreateGauge<long>("skep_dispatch_sessions", description: "Nodes that hold a session with this manager.");

    public static readonly Counter<long> LateHeartbeats = Meter.CreateCounter<long>("skep_dispatch_late_heartbeats_total", description: "Sessions that ended because no heartbeat came in time.");

    public static readonly Counter<long> MovedSessions = Meter.CreateCounter<long>(
        "skep_dispatch_moved_sessions_total", description: "Nodes that were sent to another manager because this one held more than its share.");

    public static readonly Counter<long> Assignments = Meter.CreateCounter<long>("skep_dispatch_assignments_total", description: "Assignment changes sent to nodes.");

    public static readonly Counter<long> Statuses = Meter.CreateCounter<long>("skep_dispatch_statuses_total", description: "Task statuses received from nodes.");

    public static readonly Gauge<long> StatusesWaiting = Meter.CreateGauge<long>(
        "skep_dispatch_statuses_waiting", description: "Task statuses that are answered and not yet committed.");

    public static readonly Gauge<long> LogReaders = Meter.CreateGauge<long>("skep_dispatch_log_readers", description: "Readers of service logs.");
}
