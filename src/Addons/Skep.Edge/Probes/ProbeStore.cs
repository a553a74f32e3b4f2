using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>Stores the results in configs, where every API client sees them. Each write is an entry in the managers' log.</summary>
internal sealed class ProbeStore(DockerApi api)
{
    private const int MaxServices = 2_000;

    private static readonly TimeSpan s_trafficInterval = TimeSpan.FromSeconds(30);

    private Stored? _probes;
    private Stored? _traffic;

    /// <summary>Writes news at once, and otherwise only as a sign of life.</summary>
    public async Task WriteAsync(RouteProbes probes, DateTimeOffset now, CancellationToken cancellation)
    {
        var news = (probes with { OldestProbe = null }).ToLabels();
        if (_probes is { } last && last.Has(news) && (now - last.At).Duration() < RouteProbes.Interval)
            return;
        await PutAsync(EdgeNames.Probes, (probes with { At = now }).ToLabels(), cancellation);
        _probes = new(news, now);
    }

    /// <param name="isUrgent">Whether requests fail, so that old counts would contradict the verdict.</param>
    public async Task WriteAsync(
        IEnumerable<KeyValuePair<string, RequestCounts>> traffic, bool isUrgent, DateTimeOffset now, CancellationToken cancellation)
    {
        if (_traffic is { Labels.Count: > 0 } && (now - _traffic.At).Duration() < (isUrgent ? RouteProbes.Interval : s_trafficInterval))
            return;
        var labels = RouteTraffic.ToLabels(traffic.OrderByDescending(service => service.Value.Total).Take(MaxServices));
        if (_traffic?.Has(labels) != true)
            await PutAsync(EdgeNames.Traffic, labels, cancellation);
        _traffic = new(labels, now);
    }

    private async Task PutAsync(string name, Dictionary<string, string> labels, CancellationToken cancellation)
    {
        if (await api.ConfigRecords.FindAsync(name, cancellation) is { } present)
            await api.ConfigRecords.UpdateAsync(present.ID, spec => spec.Labels = labels, cancellation);
        else
            await api.Configs.CreateAsync(new Types.ConfigSpec { Name = name, Labels = labels, Data = [0] }, cancellation);
    }

    private sealed record Stored(Dictionary<string, string> Labels, DateTimeOffset At)
    {
        public bool Has(Dictionary<string, string> labels) => Labels.Count == labels.Count && !Labels.Except(labels).Any();
    }
}
