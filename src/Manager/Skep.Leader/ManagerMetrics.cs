using System.Diagnostics.Metrics;

namespace Skep.Leader;

/// <summary>The metrics of the loop, described in docs/reference/metrics.md.</summary>
internal static class ManagerMetrics
{
    private static readonly Meter Meter = new("Skep.Leader");

    public static readonly Histogram<double> TurnSeconds = Meter.CreateHistogram("skep_loop_turn_seconds", description: "Time that one turn of the manager loop took.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [.. Enumerable.Range(0, 14).Select(i => 0.0001 * Math.Pow(2, i))] });

    public static readonly Counter<long> Inputs = Meter.CreateCounter<long>("skep_loop_inputs_total", description: "Inputs taken by the manager loop.");

    public static readonly Counter<long> Mutations = Meter.CreateCounter<long>("skep_loop_mutations_total", description: "Mutations made by the manager loop.");

    public static readonly Gauge<long> InputsWaiting = Meter.CreateGauge<long>("skep_loop_inputs_waiting", description: "Inputs that wait for the manager loop.");
}
