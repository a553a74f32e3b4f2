using System.Collections.Concurrent;
using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>The requests of one route on one edge, since its last report.</summary>
/// <param name="Status">See <see cref="FailingRoute.Status"/>.</param>
/// <param name="Age">The time since the first failed request began.</param>
public sealed record AnswerCounts(string Key, long Answered, long Failed, int Status, TimeSpan Age);

/// <summary>Counts how the requests of each route end on one edge, until the controller takes the counts.</summary>
internal sealed class RouteAnswers(TimeProvider time)
{
    /// <summary>In a large cluster, an edge may not be asked for minutes.</summary>
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<Route, Counter> _routes = new(ReferenceEqualityComparer.Instance);

    /// <param name="status">That of the response, or <see cref="FailingRoute.NoConnection"/>.</param>
    /// <param name="began">A timestamp.</param>
    public void Add(Route route, int status, long began)
    {
        var counter = _routes.GetOrAdd(route, static _ => new());
        counter.UsedAt = Math.Max(counter.UsedAt, began);
        if (status is not (FailingRoute.NoConnection or >= 500))
        {
            Interlocked.Increment(ref counter.Answered);
            return;
        }
        lock (counter)
            (counter.Failed, counter.Status, counter.Began) = (counter.Failed + 1, status, Math.Min(counter.Began, began));
    }

    public List<AnswerCounts> Take()
    {
        var taken = new List<AnswerCounts>();
        foreach (var route in _routes.Keys)
        {
            if (!_routes.TryRemove(route, out var counter) || time.GetElapsedTime(counter.UsedAt) > s_maxAge)
                continue;
            lock (counter)
            {
                var age = counter.Failed > 0 ? time.GetElapsedTime(counter.Began) : TimeSpan.Zero;
                taken.Add(new(FailingRoute.KeyOf(route), counter.Answered, counter.Failed, counter.Status, age));
            }
        }
        return taken;
    }

    private sealed class Counter
    {
        public long Answered;
        public long Failed;
        public int Status;
        public long Began = long.MaxValue;
        public long UsedAt;
    }
}
