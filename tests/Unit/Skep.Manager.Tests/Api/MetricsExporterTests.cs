using System.Diagnostics.Metrics;
using Skep.Api.Hosting;
using Xunit;

namespace Skep.UnitTests.Api;

public sealed class MetricsExporterTests
{
    private readonly string _name = $"test_{Guid.NewGuid():N}";

    [Fact]
    public void A_counter_adds_up_and_a_gauge_shows_the_newest()
    {
        using var exporter = new MetricsExporter();
        using var meter = new Meter("Skep.Tests");
        var counter = meter.CreateCounter<long>(_name + "_total", description: "Things.");
        var gauge = meter.CreateGauge<long>(_name + "_now");
        var difference = meter.CreateUpDownCounter<long>(_name + "_open");
        foreach (var value in (long[])[5, 2])
        {
            counter.Add(value);
            gauge.Record(value);
        }
        difference.Add(3);
        difference.Add(-1);

        Assert.Equal([$"# HELP {_name}_total Things.", $"# TYPE {_name}_total counter", $"{_name}_total 7"], Lines(exporter, "_total"));
        Assert.Equal([$"# TYPE {_name}_now gauge", $"{_name}_now 2"], Lines(exporter, "_now")[1..]);
        Assert.Equal([$"# TYPE {_name}_open gauge", $"{_name}_open 2"], Lines(exporter, "_open")[1..]);
    }

    [Fact]
    public void A_histogram_counts_what_is_up_to_each_bound()
    {
        using var exporter = new MetricsExporter();
        using var meter = new Meter("Skep.Tests");
        var histogram = meter.CreateHistogram(_name, description: "Times.", advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.5, 1] });
        foreach (var value in (double[])[0.25, 0.5, 0.75, 4])
            histogram.Record(value);

        Assert.Equal(
            [$"{_name}_sum 5.5", $"{_name}_count 4", $"{_name}_bucket{{le=\"0.5\"}} 2", $"{_name}_bucket{{le=\"1\"}} 3", $"{_name}_bucket{{le=\"+Inf\"}} 4"],
            Lines(exporter)[2..]);
    }

    [Fact]
    public void Each_set_of_labels_is_a_series_and_there_is_none_without()
    {
        using var exporter = new MetricsExporter();
        using var meter = new Meter("Skep.Tests");
        var counter = meter.CreateCounter<long>(_name, unit: null, description: null, [new("kind", null), new("code", null)]);
        Assert.Empty(Lines(exporter)[2..]);
        counter.Add(1, new("kind", "a"), new("code", 200));
        counter.Add(1, new("kind", "b"), new("code", 200));
        counter.Add(1, new("kind", "a"), new("code", 200));

        Assert.Equal([$"{_name}{{kind=\"a\",code=\"200\"}} 2", $"{_name}{{kind=\"b\",code=\"200\"}} 1"], Lines(exporter)[2..]);
    }

    [Fact]
    public void A_metric_has_a_bounded_number_of_series()
    {
        using var exporter = new MetricsExporter();
        using var meter = new Meter("Skep.Tests");
        var counter = meter.CreateCounter<long>(_name, unit: null, description: null, [new("id", null)]);
        for (var id = 0; id < 10_000; id++)
            counter.Add(1, new KeyValuePair<string, object?>("id", id));

        Assert.InRange(Lines(exporter).Length, 100, 5_000);
    }

    [Fact]
    public void What_is_observable_is_asked_and_other_meters_are_not_shown()
    {
        using var exporter = new MetricsExporter();
        using var meter = new Meter("Skep.Tests");
        using var other = new Meter("Other");
        var value = 1L;
        meter.CreateObservableCounter(_name + "_total", () => value);
        other.CreateCounter<long>(_name + "_other").Add(1);
        _ = exporter.Export();
        value = 3;

        Assert.Equal($"{_name}_total 3", Lines(exporter, "_total")[^1]);
        Assert.Empty(Lines(exporter, "_other"));
    }

    [Fact]
    public void Observed_series_are_those_of_now()
    {
        using var exporter = new MetricsExporter();
        using var meter = new Meter("Skep.Tests");
        string[] networks = ["a", "b"];
        meter.CreateObservableGauge(_name, () => networks.Select(network => new Measurement<long>(1, new KeyValuePair<string, object?>("network", network))), null, null, [new("network", null)]);
        Assert.Equal([$"{_name}{{network=\"a\"}} 1", $"{_name}{{network=\"b\"}} 1"], Lines(exporter)[2..]);
        networks = ["say \"c\""];
        Assert.Equal([$"{_name}{{network=\"say \\\"c\\\"\"}} 1"], Lines(exporter)[2..]);
        networks = [];
        Assert.Empty(Lines(exporter)[2..]);
    }

    [Fact]
    public void OpenMetrics_names_a_counter_without_its_suffix_and_says_where_it_ends()
    {
        using var exporter = new MetricsExporter();
        using var meter = new Meter("Skep.Tests");
        meter.CreateCounter<long>(_name + "_total", description: "Things.").Add(5);
        var text = exporter.Export(openMetrics: true);
        Assert.Contains($"# HELP {_name} Things.\n# TYPE {_name} counter\n{_name}_total 5\n", text, StringComparison.Ordinal);
        Assert.EndsWith("\n# EOF\n", text, StringComparison.Ordinal);
    }

    private string[] Lines(MetricsExporter exporter, string suffix = "") =>
        [.. exporter.Export().Split('\n').Where(line => line.Contains(_name + suffix, StringComparison.Ordinal))];
}
