using System.Net;
using Skep.Routes;

namespace Skep.Edge;

/// <summary>Lets an edge connect to the tasks of each route, and stores the failures where every API client sees them.</summary>
internal sealed class RouteProber(DockerApi api, string token, TimeProvider time) : IDisposable
{
    private const int MaxAtOnce = 16;
    private const int MaxStoredFailures = 500;

    private static readonly TimeSpan s_round = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_failingInterval = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(1) })
    {
        Timeout = TimeSpan.FromSeconds(5),
        MaxResponseContentBufferSize = 1024,
    };

    private readonly Dictionary<Target, Result> _results = [];
    private Dictionary<string, string>? _stored;

    /// <summary>What must be probed; null until that is known.</summary>
    public IReadOnlyList<Target>? Targets { get; set; }

    /// <summary>The edge that has last asked for news while it had the present ones.</summary>
    public IPAddress? Edge { get; set; }

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(s_round, time);
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            if (Targets is not { } targets || Edge is not { } edge)
                continue;
            try
            {
                foreach (var some in targets.Where(IsDue).Chunk(MaxAtOnce))
                {
                    foreach (var (target, cause) in some.Zip(await Task.WhenAll(some.Select(one => AskAsync(edge, one, cancellation)))))
                        Note(target, cause);
                }
                foreach (var gone in _results.Keys.Except(targets).ToList())
                    _results.Remove(gone);
                await StoreAsync(targets, cancellation);
            }
            catch (Exception e) when (e is CommandException or HttpRequestException || (e is TaskCanceledException && !cancellation.IsCancellationRequested))
            {
                // The next round asks again, perhaps another edge.
                await Task.Delay(4 * s_round, time, cancellation);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>A route that has just begun to fail is probably starting, and a deployment waits for it.</summary>
    private bool IsDue(Target target) => _results.GetValueOrDefault(target) is not { } last || time.GetElapsedTime(last.At) > last.Failure switch
    {
        null => s_interval,
        var failure => time.GetUtcNow() - failure.Since < s_interval ? TimeSpan.Zero : s_failingInterval,
    };

    private Task<string> AskAsync(IPAddress edge, Target target, CancellationToken cancellation) =>
        _http.GetStringAsync(new Uri($"http://{new IPEndPoint(edge, RequestMetrics.Port)}/probe/{token}/{target.Service}/{target.Port}"),
            cancellation);

    private void Note(Target target, string cause)
    {
        var former = _results.GetValueOrDefault(target)?.Failure;
        var failure = cause.Length == 0 ? null : former?.Cause == cause ? former : new(target.Service, target.Port, cause, time.GetUtcNow());
        _results[target] = new(time.GetTimestamp(), failure);
    }

    private async Task StoreAsync(IReadOnlyList<Target> targets, CancellationToken cancellation)
    {
        var failures = targets.Select(target => _results[target].Failure).OfType<ProbeFailure>().Take(MaxStoredFailures);
        var labels = new RouteProbes(targets.Select(target => target.Version).DefaultIfEmpty().Max(), [.. failures]).ToLabels();
        if (_stored?.Count == labels.Count && !_stored.Except(labels).Any())
            return;
        var configs = await api.ListAsync<Types.Config>("/configs", cancellation, ("name", EdgeNames.Probes));
        if (configs.FirstOrDefault(config => config.Spec.Name == EdgeNames.Probes) is { } present)
            await api.UpdateAsync<Types.ConfigSpec>($"/configs/{present.ID}", spec => spec.Labels = labels, cancellation);
        else
            await api.CreateAsync("/configs/create", new Types.ConfigSpec { Name = EdgeNames.Probes, Labels = labels, Data = [0] }, cancellation);
        _stored = labels;
    }

    /// <param name="Version">That of the service, so that each change is probed at once.</param>
    public sealed record Target(string Service, int Port, ulong Version);

    private sealed record Result(long At, ProbeFailure? Failure);
}
