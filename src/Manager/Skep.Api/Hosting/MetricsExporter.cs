using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;

namespace Skep.Api.Hosting;

/// <summary>
/// Collects the measurements of Skep's meters from now on, and writes them in Prometheus' text format or in OpenMetrics. A metric has the name and description of its
/// instrument. An instrument with labels names them as tags without values. An instrument without labels shows 0 until it measures something, and an observable one
/// shows exactly what it measures now.
/// </summary>
internal sealed class MetricsExporter : IDisposable
{
    private readonly ConcurrentDictionary<string, Metric> _metrics = new(StringComparer.Ordinal);
    private readonly MeterListener _listener = new();
    private readonly Lock _exporting = new();

    public MetricsExporter()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            // .NET's own meters would add hundreds of series that are not needed.
            if (instrument.Meter.Name.StartsWith("Skep.", StringComparison.Ordinal))
                listener.EnableMeasurementEvents(instrument, _metrics.GetOrAdd(instrument.Name, _ => new Metric(instrument)));
        };
        _listener.SetMeasurementEventCallback<long>(static (_, value, tags, metric) => ((Metric)metric!).Take(value, tags));
        _listener.SetMeasurementEventCallback<double>(static (_, value, tags, metric) => ((Metric)metric!).Take(value, tags));
        _listener.Start();
    }

    public void Dispose() => _listener.Dispose();

    public string Export(bool openMetrics = false)
    {
        var text = new StringBuilder();
        lock (_exporting)
        {
            foreach (var metric in _metrics.Values)
                metric.ForgetObserved();
            _listener.RecordObservableInstruments();
            foreach (var (_, metric) in _metrics.OrderBy(metric => metric.Key, StringComparer.Ordinal))
                metric.Write(text, openMetrics);
        }
        if (openMetrics)
            text.Append("# EOF\n");
        return text.ToString();
    }

    private sealed class Metric
    {
        /// <summary>Labels should have few values. This limits the memory if a label has many: further series are not counted.</summary>
        private const int MaxSeries = 2000;

        private readonly Lock _lock = new();
        private readonly Dictionary<string, Series> _series = new(StringComparer.Ordinal);
        private readonly Instrument _instrument;
        private readonly bool _addsUp;
        private readonly double[] _bounds = [];

        public Metric(Instrument instrument)
        {
            _instrument = instrument;
            _addsUp = !instrument.IsObservable && instrument is not (Gauge<long> or Gauge<double>);
            if (instrument is Histogram<double> histogram)
                _bounds = [.. histogram.Advice?.HistogramBucketBoundaries ?? [], double.PositiveInfinity];
            if (instrument.Tags?.Any() != true && !instrument.IsObservable)
                _series[""] = new Series(_bounds.Length);
        }

        public void ForgetObserved()
        {
            lock (_lock)
            {
                if (_instrument.IsObservable)
                    _series.Clear();
            }
        }

        public void Take(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var labels = LabelsOf(tags);
            lock (_lock)
            {
                if (!_series.TryGetValue(labels, out var series))
                {
                    if (_series.Count == MaxSeries)
                        return;
                    _series[labels] = series = new Series(_bounds.Length);
                }
                series.Value = _addsUp ? series.Value + value : value;
                if (_bounds.Length == 0)
                    return;
                var bucket = Array.BinarySearch(_bounds, value);
                series.Buckets[bucket < 0 ? ~bucket : bucket]++;
            }
        }

        public void Write(StringBuilder text, bool openMetrics)
        {
            var name = _instrument.Name;
            // In OpenMetrics the suffix belongs to a counter's values, and not to its name.
            var family = openMetrics && Kind == "counter" ? name[..^"_total".Length] : name;
            lock (_lock)
            {
                text.Append(CultureInfo.InvariantCulture, $"# HELP {family} {_instrument.Description}\n# TYPE {family} {Kind}\n");
                foreach (var (labels, series) in _series)
                {
                    if (_bounds.Length == 0)
                        WriteLine(text, name, labels, series.Value);
                    else
                        WriteHistogram(text, name, labels, series);
                }
            }
        }

        private void WriteHistogram(StringBuilder text, string name, string labels, Series series)
        {
            WriteLine(text, name + "_sum", labels, series.Value);
            WriteLine(text, name + "_count", labels, series.Buckets.Sum());
            var upTo = 0L;
            for (var i = 0; i < _bounds.Length; i++)
            {
                upTo += series.Buckets[i];
                var bound = double.IsFinite(_bounds[i]) ? Number(_bounds[i]) : "+Inf";
                WriteLine(text, name + "_bucket", $"{labels}{(labels.Length > 0 ? "," : "")}le=\"{bound}\"", upTo);
            }
        }

        private string Kind => _instrument switch
        {
            Histogram<double> => "histogram",
            Counter<long> or Counter<double> or ObservableCounter<long> or ObservableCounter<double> => "counter",
            _ => "gauge",
        };

        private static void WriteLine(StringBuilder text, string name, string labels, double value) =>
            text.Append(name).Append(labels.Length > 0 ? $"{{{labels}}}" : "").Append(' ').Append(Number(value)).Append('\n');

        private static string Number(double value) => value.ToString(CultureInfo.InvariantCulture);

        private static string LabelsOf(ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags.IsEmpty)
                return "";
            var labels = new StringBuilder();
            foreach (var (name, value) in tags)
                labels.Append(labels.Length > 0 ? "," : "").Append(CultureInfo.InvariantCulture, $"{name}=\"{Escaped(value)}\"");
            return labels.ToString();
        }

        private static object? Escaped(object? value) => value is string text && text.AsSpan().IndexOfAny("\\\"\n") >= 0
            ? text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal)
            : value;
    }

    private sealed class Series(int buckets)
    {
        public double Value { get; set; }

        public long[] Buckets { get; } = new long[buckets];
    }
}
