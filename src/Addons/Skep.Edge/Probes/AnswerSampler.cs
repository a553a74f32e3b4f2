using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>Collects <see cref="AnswerCounts"/> between rounds: from the edges with traffic, and a few others in turn.</summary>
/// <param name="ask">Returns null if an edge does not answer.</param>
internal sealed class AnswerSampler(Func<ProbedEdge, Task<List<AnswerCounts>?>> ask, TimeProvider time)
{
    private const int OthersAtOnce = 8;

    private static readonly TimeSpan s_idle = TimeSpan.FromMinutes(1);

    private readonly AnswerResults _results = new();

    /// <summary>When each edge last had requests.</summary>
    private readonly Dictionary<ProbedEdge, long> _busy = [];
    private List<ProbedEdge> _others = [];

    public IEnumerable<FailingRoute> Failures => _results.Failures;

    /// <param name="round">The edges that have answered in a round that has just ended; null between rounds.</param>
    public async Task SampleAsync(IReadOnlyList<ProbedEdge>? round)
    {
        _others = round is null ? [.. _others.Skip(OthersAtOnce), .. _others.Take(OthersAtOnce)] : [.. round];
        var edges = _busy.Keys.Union(_others.Take(OthersAtOnce)).ToList();
        // The time before the requests, so that no failure looks newer than it is.
        var now = time.GetUtcNow();
        var reports = await Task.WhenAll(edges.Select(ask));
        foreach (var (edge, report) in edges.Zip(reports))
        {
            // A lost edge must not slow down every sample.
            if (report is null)
                _others.Remove(edge);
            if (report is [_, ..] && (_busy.Count < LinkResults.MaxEdges || _busy.ContainsKey(edge)))
                _busy[edge] = time.GetTimestamp();
            else if (report is null || time.GetElapsedTime(_busy.GetValueOrDefault(edge)) > s_idle)
                _busy.Remove(edge);
        }
        _results.Note(reports.SelectMany(report => report ?? []), now, renews: round is not null);
    }
}
