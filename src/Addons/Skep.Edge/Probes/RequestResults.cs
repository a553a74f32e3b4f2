using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>Adds up the edges' request counters, and decides which services fail their clients.</summary>
internal sealed class RequestResults
{
    private const int MinRequests = 5;
    private const double MinShare = 0.1;

    /// <summary>Pages are also removed on purpose.</summary>
    private const double MinMissingShare = 0.25;

    /// <summary>The most groups that are stored for a service, of each sort.</summary>
    private const int MaxGroups = 6;

    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(16);

    /// <summary>For a service with fewer than <see cref="MinRequests"/> in the window.</summary>
    private static readonly TimeSpan s_longWindow = TimeSpan.FromMinutes(2);

    /// <summary>A round without a failure may be chance.</summary>
    private static readonly TimeSpan s_recovery = TimeSpan.FromSeconds(8);

    /// <summary>The newest first.</summary>
    private readonly Dictionary<string, List<Sample>> _samples = [];
    private readonly Dictionary<string, RequestFailure> _doubts = [];
    private Dictionary<string, RequestFailure> _failures = [];

    public IEnumerable<RequestFailure> Failures => _failures.Values;

    /// <summary>The services that failed before their last change, until their requests decide. They have no counts.</summary>
    public IEnumerable<RequestFailure> Doubts => _doubts.Values;

    public IEnumerable<KeyValuePair<string, RequestCounts>> Traffic =>
        _samples.Select(service => KeyValuePair.Create(service.Key, RequestCounts.Sum(service.Value.Select(sample => sample.All))));

    /// <summary>Takes the reports of one round.</summary>
    public void Note(IEnumerable<ServiceRequests> reports, DateTimeOffset now)
    {
        foreach (var service in reports.GroupBy(report => report.Service))
        {
            var all = RequestCounts.Sum(service.Select(report => report.Counts));
            var judged = RequestCounts.Sum(service.Select(report => report.HasFailedLately ? report.Counts : new(report.Counts.Total, 0, 0)));
            if (judged is { Total: > 0, Failed: 0 })
                _doubts.Remove(service.Key);
            _samples.TryAdd(service.Key, []);
            var groups = RequestGroup.Sum(service.Where(report => report.HasFailedLately || report.Counts.Failed == 0)
                .SelectMany(report => report.Groups)).Where(group => group.Counts.Total > 0);
            _samples[service.Key].Insert(0, new(now, all, judged, Common(service.Select(report => report.Traits)), [.. groups]));
        }
        foreach (var (service, samples) in _samples)
        {
            samples.RemoveAll(sample => now - sample.At > RouteTraffic.Period);
            if (samples.Count == 0)
                _samples.Remove(service);
        }
        _failures = (
            from service in _samples
            let recent = Failing(Recent(service.Value, now), now)
            where recent.Count > 1
            let counts = RequestCounts.Sum(recent.Select(sample => sample.Judged))
            let traits = Common(recent.Select(sample => sample.Traits)) ?? default
            // Scanners break off handshakes too.
            where traits.Status != FailureTraits.FailedHandshake || counts.Failed == counts.Total
            let since = _failures.GetValueOrDefault(service.Key)?.Since ?? now
            let groups = RequestGroup.Sum(recent.SelectMany(sample => sample.Groups)).Where(one => one.Counts.Failed > 0)
                .OrderByDescending(one => one.Counts.Failed).GroupBy(one => one.By).SelectMany(sort => sort.Take(MaxGroups))
            select new RequestFailure(service.Key, counts, since) { Traits = traits, Groups = [.. groups] })
            .ToDictionary(failure => failure.Service);
        foreach (var doubt in _doubts.Values.Where(doubt => _failures.ContainsKey(doubt.Service) || now - doubt.Since >= s_window))
            _doubts.Remove(doubt.Service);
    }

    /// <summary>The failures of a service do not count against its next version, which may or may not repair them.</summary>
    public void Forgive(string service, DateTimeOffset now)
    {
        if (_failures.Remove(service))
            _doubts[service] = new(service, default, now);
        if (_samples.TryGetValue(service, out var samples))
            _samples[service] = samples.ConvertAll(sample => sample with { Judged = default, Traits = null, Groups = [] });
    }

    private static FailureTraits? Common(IEnumerable<FailureTraits?> all) =>
        all.Aggregate(default(FailureTraits?), (common, one) => one is { } traits ? common?.Intersect(traits) ?? traits : common);

    private static List<Sample> Recent(List<Sample> samples, DateTimeOffset now)
    {
        var (recent, total) = (new List<Sample>(), 0L);
        foreach (var sample in samples.TakeWhile(sample => now - sample.At < (total < MinRequests ? s_longWindow : s_window)))
        {
            recent.Add(sample);
            total += sample.Judged.Total;
        }
        return recent;
    }

    /// <summary>All samples if many of their requests keep failing; otherwise the newest ones, as long as nothing succeeded in them.</summary>
    private static List<Sample> Failing(List<Sample> recent, DateTimeOffset now) =>
        KeepFailing(recent, one => one.Errors + one.Unanswered, MinShare, now) || KeepFailing(recent, one => one.Missing, MinMissingShare, now)
        || HasFailingGroup(recent, now)
            ? recent : [.. recent.TakeWhile(sample => sample.Judged is { Total: > 0 } counts && counts.Failed == counts.Total)];

    /// <summary>
    /// Whether most requests of one task, node or kind keep getting errors, however few they are of all. Other failures do not
    /// count here: a page may be removed on purpose, and clients give up every long poll.
    /// </summary>
    private static bool HasFailingGroup(List<Sample> recent, DateTimeOffset now) => recent
        .SelectMany(sample => sample.Groups, (sample, one) => (one.By, one.Value, Sample: sample with { Judged = one.Counts }))
        .GroupBy(one => (one.By, one.Value), one => one.Sample)
        .Any(samples => samples.Sum(one => one.Judged.Errors) >= MinRequests && now - samples.First().At < s_recovery
            && KeepFailing([.. samples], one => one.Errors, share: 0.5, now));

    /// <summary>Whether a notable share of the requests failed, in several rounds and until now.</summary>
    private static bool KeepFailing(List<Sample> recent, Func<RequestCounts, long> failed, double share, DateTimeOffset now) =>
        recent.TakeWhile((sample, index) => index == 0 || now - sample.At < s_recovery).Any(sample => failed(sample.Judged) > 0)
        && recent.Count(sample => failed(sample.Judged) > 0) > 1
        && recent.Sum(sample => failed(sample.Judged)) >= Math.Max(RequestFailure.MinFailures, share * recent.Sum(sample => sample.Judged.Total));

    private sealed record Sample(DateTimeOffset At, RequestCounts All, RequestCounts Judged, FailureTraits? Traits,
        List<RequestGroup> Groups);
}
