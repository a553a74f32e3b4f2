using System.Diagnostics.Metrics;

namespace Skep.Log;

/// <summary>The log's metrics, described in docs/reference/metrics.md. A process has only one log, so they have no labels.</summary>
internal static class LogMetrics
{
    private static readonly Meter Meter = new("Skep.Log");

    public static readonly Histogram<double> FsyncSeconds = Meter.CreateHistogram(
        "skep_log_fsync_seconds", description: "Duration of one sync of the write-ahead log.", advice: Doubling(0.0001));

    public static readonly Counter<long> AppendedBytes = Meter.CreateCounter<long>("skep_log_appended_bytes_total", description: "Bytes appended to the write-ahead log.");

    public static readonly Gauge<long> WalBytes = Meter.CreateGauge<long>("skep_log_wal_bytes", description: "Size of the write-ahead log on disk.");

    public static readonly Counter<long> EntriesCommitted = Meter.CreateCounter<long>("skep_log_entries_committed_total", description: "Raft entries learnt to be committed.");

    public static readonly Counter<long> EntriesApplied = Meter.CreateCounter<long>("skep_log_entries_applied_total", description: "Raft entries applied to the state machine.");

    public static readonly Counter<long> MessagesRefused = Meter.CreateCounter<long>("skep_log_messages_refused_total", description: "Messages of other Raft members that were not believed.");

    public static readonly Counter<long> ProposalsRefused = Meter.CreateCounter<long>("skep_log_proposals_refused_total", description: "Proposals that were not committed, as far as known.");

    public static readonly Histogram<double> SnapshotSeconds = Meter.CreateHistogram(
        "skep_log_snapshot_seconds", description: "Duration of writing one snapshot in the background.", advice: Doubling(0.001));

    public static readonly Gauge<long> SnapshotBytes = Meter.CreateGauge<long>("skep_log_snapshot_bytes", description: "Size of the newest snapshot on disk.");

    public static readonly Counter<long> SnapshotFailures = Meter.CreateCounter<long>("skep_log_snapshot_failures_total", description: "Snapshots that could not be written.");

    private static InstrumentAdvice<double> Doubling(double seconds) => new() { HistogramBucketBoundaries = [.. Enumerable.Range(0, 16).Select(i => seconds * Math.Pow(2, i))] };
}
