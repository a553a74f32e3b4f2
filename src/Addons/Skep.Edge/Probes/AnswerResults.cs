using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>Adds up the edges' <see cref="AnswerCounts"/>, and decides which routes fail most requests right now.</summary>
internal sealed class AnswerResults
{
    /// <summary>Requests are counted backwards in time, until the failed or the answered ones lead by this many.</summary>
    private const int Lead = 3;

    private const int MaxSamples = 20;

    private static readonly TimeSpan s_lately = TimeSpan.FromSeconds(8);

    /// <summary>A route without requests is assumed to work as it last did, for this long.</summary>
    private static readonly TimeSpan s_memory = TimeSpan.FromDays(1);

    /// <summary>By route, the newest first. Only routes with a failure among them are kept.</summary>
    private readonly Dictionary<string, List<Sample>> _samples = [];
    private readonly Dictionary<string, FailingRoute> _failures = [];

    public IEnumerable<FailingRoute> Failures => _failures.Values.OrderByDescending(failure => failure.Since);

    /// <param name="renews">Whether failures that go on get their new time. Each change is a write to the managers' log.</param>
    public void Note(IEnumerable<AnswerCounts> reports, DateTimeOffset now, bool renews)
    {
        foreach (var route in reports.GroupBy(report => report.Key))
        {
            Add(route.Key, new(now, route.Sum(one => one.Answered), route.Sum(one => one.Failed),
                route.MaxBy(one => one.Failed)!.Status, now - route.Max(one => one.Age)));
        }
        foreach (var (key, samples) in _samples)
        {
            samples.RemoveAll(sample => now - sample.At > s_memory);
            if (samples.TrueForAll(sample => sample.Failed == 0))
                _samples.Remove(key);
            if (Judge(key, samples, now) is not { } failure)
                _failures.Remove(key);
            else if (renews || failure.Evidence != _failures.GetValueOrDefault(key)?.Evidence)
                _failures[key] = failure;
        }
    }

    private void Add(string key, Sample sample)
    {
        // Requests that were waiting for a connection have got it.
        var older = (_samples.GetValueOrDefault(key) ?? [])
            .TakeWhile(old => sample.Failed > 0 || old is not { Failed: > 0, Status: FailingRoute.NoConnection });
        _samples[key] = [sample, .. older.Take(MaxSamples - 1)];
    }

    private static FailingRoute? Judge(string key, List<Sample> samples, DateTimeOffset now)
    {
        var (count, lead) = (0, 0L);
        for (; count < samples.Count && Math.Abs(lead) < Lead; count++)
            lead += samples[count].Failed - samples[count].Answered;
        var latest = lead >= Lead ? samples.Take(count) : samples.TakeWhile(sample => sample.Answered == 0);
        if (latest.Where(sample => sample.Failed > 0).ToList() is not [var last, ..] failed)
            return null;
        var evidence = now - last.At > s_lately || failed is [{ Failed: 1 }] ? FailureEvidence.Weak
            : lead >= Lead ? FailureEvidence.Clear
            : FailureEvidence.Growing;
        return new(key, last.Status, failed.Min(sample => sample.Began), evidence);
    }

    private sealed record Sample(DateTimeOffset At, long Answered, long Failed, int Status, DateTimeOffset Began);
}
