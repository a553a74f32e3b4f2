using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>
/// Gathers the evidence for the health of routes. In each round, a bounded number of edges report their requests, connect
/// to a peer, and connect to the tasks of a bounded number of routes.
/// </summary>
internal sealed class RouteProber(DockerApi api, string token, TimeProvider time) : IDisposable
{
    private const int MaxAtOnce = 8;
    private const int MaxRoutesPerRound = 100;
    private const int MaxStoredFailures = 500;

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_round = TimeSpan.FromSeconds(4);

    /// <summary>Routes that time out must not hold up the rest of the evidence.</summary>
    private static readonly TimeSpan s_probing = TimeSpan.FromSeconds(2);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(2) })
    {
        Timeout = TimeSpan.FromSeconds(3),
        MaxResponseContentBufferSize = 4 << 20,
    };

    private readonly EdgeDirectory _edges = new(api, time);
    private readonly ProbeStore _store = new(api);
    private readonly RouteResults _routes = new();
    private readonly LinkResults _links = new();
    private readonly RequestResults _requests = new();
    private readonly TaskDirectory _tasks = new(api, time);
    private List<RequestFailure> _failingRequests = [];
    private ulong _confirmed;

    public PortProber Ports => field ??= new(_tasks, _edges, (edge, port) => AskAsync(edge, $"port/{token}/{port}", CancellationToken.None), time);

    /// <summary>What must be probed; null until that is known.</summary>
    public IReadOnlyList<ProbeTarget>? Targets { get; set; }

    /// <summary>That of the routes which the edges should have.</summary>
    public string RoutesVersion { get; set; } = "";

    /// <summary>The edge that has last asked for news while it had the present ones.</summary>
    public IPAddress? Edge { get; set; }

    private AnswerSampler Answers => field ??= new(AnswersAsync, time);

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(s_tick, time);
        for (long? roundAt = null; await timer.WaitForNextTickAsync(cancellation);)
        {
            if (Targets is not { } targets)
                continue;
            try
            {
                await ProbeChangedAsync(targets, cancellation);
                List<ProbedEdge>? edges = null;
                if (roundAt is not { } last || time.GetElapsedTime(last) >= s_round)
                {
                    var began = time.GetTimestamp();
                    edges = await CheckEdgesAsync(cancellation);
                    await Task.WhenAll(ProbeDueAsync(edges, cancellation), Ports.ProbeAsync(_links.SoundOf(edges)), FindFailingTasksAsync());
                    _tasks.Keep(Ports.Targets.Select(target => target.Service));
                    await _store.WriteAsync(_requests.Traffic, isUrgent: _failingRequests.Count > 0, time.GetUtcNow(), cancellation);
                    roundAt = began;
                }
                await Answers.SampleAsync(edges);
                await _store.WriteAsync(Results(), time.GetUtcNow(), cancellation);
            }
            catch (CommandException)
            {
                // Nothing is stored until a whole round succeeds, so the results grow old, which shows.
                await Task.Delay(4 * s_tick, time, cancellation);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    private static bool IsFailure(Exception e, CancellationToken cancellation) =>
        e is HttpRequestException or JsonException || (e is OperationCanceledException && !cancellation.IsCancellationRequested);

    private RouteProbes Results() => new(_confirmed, [.. _routes.Failures.Take(MaxStoredFailures)])
    {
        OldestProbe = _routes.OldestProbe,
        Edges = _edges.Count,
        Links = [.. _links.Failures],
        Requests = [.. _failingRequests, .. _requests.Doubts.Take(MaxStoredFailures)],
        Routes = [.. Answers.Failures.Take(MaxStoredFailures)],
        Ports = [.. Ports.Failures.Take(MaxStoredFailures)],
    };

    /// <summary>Puts the IDs of tasks in place of their addresses.</summary>
    private async Task FindFailingTasksAsync() => _failingRequests =
    [
        .. await Task.WhenAll(_requests.Failures.Take(MaxStoredFailures).Select(async (failure, index) =>
        {
            var tasks = index < MaxAtOnce ? await _tasks.OfAsync(failure.Service, s_tick) : [];
            string? IdOf(string? address) =>
                address == FailureTraits.Edge ? address : tasks.Find(task => task.Addresses.Contains(address))?.Id;
            return failure with
            {
                Traits = failure.Traits with { Source = IdOf(failure.Traits.Source) },
                Groups = [.. failure.Groups.Select(one =>
                    one.By == RequestGroup.Task ? one with { Value = IdOf(one.Value) ?? "" } : one)],
            };
        })),
    ];

    /// <summary>Asks an edge that is known to have the changed routes.</summary>
    private async Task ProbeChangedAsync(IReadOnlyList<ProbeTarget> targets, CancellationToken cancellation)
    {
        _routes.Keep(targets);
        var (began, now) = (time.GetTimestamp(), time.GetUtcNow());
        foreach (var some in targets.Where(target => _routes.IsUrgent(target, now)).OrderBy(_routes.Has).ToList().Chunk(MaxAtOnce))
        {
            if (Edge is not { } edge || time.GetElapsedTime(began) > s_probing)
                break;
            foreach (var (target, answers) in some.Zip(await Task.WhenAll(some.Select(one => ProbeAsync(one, [new("", $"{edge}", "")], cancellation)))))
            {
                if (!_routes.Has(target))
                {
                    _requests.Forgive(target.Service, now);
                    _failingRequests.RemoveAll(failure => failure.Service == target.Service);
                }
                _routes.Note(target, answers, time.GetUtcNow());
            }
        }
        if (targets.All(_routes.Has))
            _confirmed = targets.Select(target => target.Version).DefaultIfEmpty().Max();
    }

    private async Task ProbeDueAsync(List<ProbedEdge> edges, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        foreach (var some in _routes.Due().Take(MaxRoutesPerRound).Chunk(MaxAtOnce))
        {
            if (edges.Count == 0 || time.GetElapsedTime(began) > s_probing)
                break;
            var answers = await Task.WhenAll(some.Select(target => ProbeAsync(target, _routes.EdgesFor(target, edges), cancellation)));
            foreach (var (target, answer) in some.Zip(answers))
                _routes.Note(target, answer, time.GetUtcNow());
        }
    }

    /// <returns>The answers of the edges that gave one.</returns>
    private async Task<List<(string Node, string Cause)>> ProbeAsync(ProbeTarget target, List<ProbedEdge> edges, CancellationToken cancellation)
    {
        var causes = await Task.WhenAll(edges.Select(edge => AskAsync(edge, $"probe/{token}/{target.Service}/{target.Port}", cancellation)));
        return [.. edges.Zip(causes).Where(answer => answer.Second is not null).Select(answer => (answer.First.Node, answer.Second!))];
    }

    /// <returns>Null if the edge gives no answer.</returns>
    private async Task<string?> AskAsync(ProbedEdge edge, string path, CancellationToken cancellation)
    {
        try
        {
            return await _http.GetStringAsync(UriOf(edge, path), cancellation);
        }
        catch (Exception e) when (IsFailure(e, cancellation))
        {
            return null;
        }
    }

    /// <returns>Null if the edge gives no answer, like one of 0.3.0.</returns>
    private async Task<List<AnswerCounts>?> AnswersAsync(ProbedEdge edge)
    {
        try
        {
            return await _http.GetFromJsonAsync(UriOf(edge, $"answers/{token}"), EdgeJson.Default.ListAnswerCounts);
        }
        catch (Exception e) when (IsFailure(e, CancellationToken.None))
        {
            return null;
        }
    }

    /// <returns>The edges that answered.</returns>
    private async Task<List<ProbedEdge>> CheckEdgesAsync(CancellationToken cancellation)
    {
        var (pairs, version) = (_links.Choose(await _edges.ReadAsync(cancellation)), RoutesVersion);
        var answers = await Task.WhenAll(pairs.Select(pair => ReportAsync(pair.Edge, pair.Peer, cancellation)));
        var now = time.GetUtcNow();
        foreach (var ((edge, peer), (report, cause)) in pairs.Zip(answers))
        {
            var isOutdated = report is not null && report.Routes != version && version == RoutesVersion;
            _links.NoteEdge(_edges.OwnNode, edge.Node, isOutdated ? LinkFailure.Outdated : cause, now);
            _links.NotePeer(edge.Node, peer.Node, report, now);
        }
        _requests.Note(
            from one in pairs.Zip(answers)
            from requests in one.Second.Report?.Requests ?? []
            let arrived = new RequestGroup(RequestGroup.Proxy, one.First.Edge.Node, requests.Counts)
            select requests.Groups.Count == 0 ? requests : requests with { Groups = [.. requests.Groups, arrived] },
            now);
        var answering = pairs.Where((_, index) => answers[index].Report is not null).Select(pair => pair.Edge).ToList();
        // The edge that asked last may have gone since.
        if (pairs.Where((_, index) => answers[index].Report?.Routes == RoutesVersion).Select(pair => pair.Edge).FirstOrDefault() is { } current)
            Edge = IPAddress.Parse(current.Address);
        return answering;
    }

    private async Task<(EdgeReport? Report, string? Cause)> ReportAsync(ProbedEdge edge, ProbedEdge peer, CancellationToken cancellation)
    {
        // A request on an open connection would not tell a lost node from a frozen edge.
        var connecting = EdgeChecks.ConnectAsync(edge.Address, RequestMetrics.Port, cancellation);
        try
        {
            var path = $"report/{token}/{peer.Address}/{peer.NodeAddress}";
            return (await _http.GetFromJsonAsync(UriOf(edge, path), EdgeJson.Default.EdgeReport, cancellation), null);
        }
        catch (HttpRequestException e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            return (null, null); // an edge of 0.2.0, during an upgrade
        }
        catch (Exception e) when (IsFailure(e, cancellation))
        {
            return (null, await connecting is SocketError.Success or SocketError.ConnectionRefused ? LinkFailure.Silent : LinkFailure.Overlay);
        }
    }

    private static Uri UriOf(ProbedEdge edge, string path) => new($"http://{new IPEndPoint(IPAddress.Parse(edge.Address), RequestMetrics.Port)}/{path}");
}
