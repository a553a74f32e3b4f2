using System.Diagnostics.Metrics;

namespace Skep.Leader.Errands;

/// <summary>The metrics of errands, described in docs/reference/metrics.md.</summary>
internal static class ErrandMetrics
{
    private static readonly Meter Meter = new("Skep.Leader");

    public static readonly Counter<long> Failures = Meter.CreateCounter<long>("skep_errand_failures_total", description: "Failed "
        + "runs of the leader's background jobs.");

    public static readonly Histogram<double> Seconds = Meter.CreateHistogram("skep_errand_seconds", description: "Duration "
        + "of one run of a background job.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.01, 0.1, 1, 10, 60, 600] });
}
