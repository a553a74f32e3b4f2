using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Errands.Faults;
using Skep.Leader;
using Skep.State;
using Skep.UnitTests.State;
using Xunit;

namespace Skep.UnitTests.Errands;

/// <summary>An hour of overlapping problems, while leaders fail and receivers refuse, hang and lose their answers.</summary>
public sealed class SeededAlertTests : IDisposable
{
    private const int Hour = 3600;
    private const int Minute = 60;

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 12, 1, 12, 0, 0, TimeSpan.Zero));
    private readonly StateStore _store = new();
    private readonly List<Outage> _outages = [];
    private int _second;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    private IEnumerable<Outage> Present => _outages.Where(outage => outage.Start <= _second && _second < outage.End);

    public void Dispose() => _store.Dispose();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Every_problem_that_lasts_a_minute_is_posted_and_so_is_its_end(int seed)
    {
        var random = new Random(seed);
        PlanOutages(random);
        var downAt = random.Next(Hour);
        Inbox[] healthy =
        [
            new(this, "webhook", () => Answer.Accepts),
            new(this, "team", () => Answer.Accepts) { Project = "p0" },
            new(this, "pager", () => Answer.Accepts) { IsCriticalOnly = true },
        ];
        var failing = new Inbox(this, "failing", () => _second >= downAt && _second < downAt + 900 ? Answer.TimesOut
            : (Answer)random.Next((int)Answer.Hangs));

        await RunLeadersAsync(random, [new(this, "stuck", () => Answer.Hangs), failing, .. healthy]);

        foreach (var inbox in healthy.Append(failing))
        {
            foreach (var outage in _outages.Where(outage => outage.End - inbox.StartOf(outage) >= Minute))
            {
                var (start, events) = (inbox.StartOf(outage), inbox.Events.FindAll(one => one.Name == outage.Name));
                var isOpen = events.FindLast(one => one.Second <= start + Minute) is { IsEnd: false };
                var isPosted = isOpen || (inbox == failing && events.Exists(one => one.Second >= start && !one.IsEnd));
                Assert.True(isPosted, $"{inbox.Name} did not get {outage}");
                Assert.True(events[^1].IsEnd && events[^1].Second >= outage.End, $"{inbox.Name} did not get the end of {outage}");
            }
        }
        foreach (var (inbox, one) in healthy.SelectMany(inbox => inbox.Events, (inbox, one) => (inbox, one)))
        {
            var own = _outages.FindAll(outage => outage.Name == one.Name);
            Assert.Contains(own, outage => inbox.StartOf(outage) <= one.Second);
            Assert.False(one.IsEnd && own.Exists(outage => inbox.StartOf(outage) + 25 < one.Second && one.Second < outage.End),
                $"{inbox.Name} got {one} while the problem lasted");
        }
    }

    private void PlanOutages(Random random)
    {
        for (var service = 0; service < 12; service++)
        {
            // Every fourth service flaps.
            var longest = service % 4 == 0 ? 90 : 700;
            for (var start = random.Next(longest); start < Hour; start = _outages[^1].End + random.Next(5, longest))
            {
                var end = start + random.Next(5, longest);
                var criticalAt = random.Next(3) switch { 0 => start, 1 => random.Next(start, end), _ => Outage.Never };
                _outages.Add(new($"web{service}", $"p{service % 3}", $"cause{service % 5}", start, criticalAt, end));
            }
        }
    }

    /// <summary>A leader fails between two runs, or while it saves its record: before the commit, or after it.</summary>
    private async Task RunLeadersAsync(Random random, Inbox[] inboxes)
    {
        while (_second < 2 * Hour)
        {
            var (errand, failsAt, next) = (NewLeader(inboxes), _second + random.Next(20, 300), _time.GetUtcNow());
            Task<object?> SubmitAsync(Input input, CancellationToken _)
            {
                var put = new PutErrandRecord { Record = ((RecordErrand)input).Record };
                if (_second < failsAt || random.Next(2) == 0)
                    _store.Apply(Batches.Of(_time.GetUtcNow(), new Mutation { PutErrandRecord = put }));
                return _second < failsAt ? Task.FromResult<object?>(default(None)) : throw new OperationCanceledException();
            }
            try
            {
                for (; _second < failsAt + 5; Tick(inboxes))
                {
                    if (_time.GetUtcNow() >= next)
                        next = _time.GetUtcNow() + await errand.RunAsync(new(errand.Name, _store, SubmitAsync, _ => { }, default));
                }
            }
            catch (OperationCanceledException)
            {
                // The next leader has only the record.
            }
            for (var election = random.Next(1, 8); election > 0; election--)
                Tick(inboxes);
        }
    }

    private void Tick(Inbox[] inboxes)
    {
        _second++;
        _time.Advance(TimeSpan.FromSeconds(1));
        Array.ForEach(inboxes, inbox => inbox.Tick());
    }

    private ReportFaults NewLeader(Inbox[] inboxes) => new(new(new Source(this), inboxes), _time, NullLogger.Instance);

    private sealed class Source(SeededAlertTests test) : IAlertSource
    {
        public Task<ClusterAlerts?> ReadAsync(StateStore store, CancellationToken cancellation) =>
            Task.FromResult<ClusterAlerts?>(new("prod", [.. test.Present.Select(AlertOf)]));

        private Alert AlertOf(Outage outage) => new("service", outage.Name, outage.Cause, $"{outage.Name} fails.")
        {
            Severity = test._second >= outage.CriticalAt ? AlertSeverity.Critical : AlertSeverity.Warning,
            Projects = [outage.Project],
        };
    }

    private enum Answer
    {
        Accepts,
        Refuses,
        IsLost,
        TimesOut,
        Hangs,
    }

    private sealed record Outage(string Name, string Project, string Cause, int Start, int CriticalAt, int End)
    {
        public const int Never = 100 * Hour;
    }

    private sealed record Event(int Second, string Name, bool IsEnd);

    private sealed class Inbox(SeededAlertTests test, string name, Func<Answer> answer) : IReceiver
    {
        private readonly Dictionary<string, string> _texts = [];
        private (int At, TaskCompletionSource<DeliveryFailure?> Answer)? _timeout;

        public string Name => name;

        public string? Project { get; init; }

        public bool IsCriticalOnly { get; init; }

        public List<Event> Events { get; } = [];

        public Subscription Subscription => new(name)
        {
            Projects = Project is null ? [] : [Project],
            Severity = IsCriticalOnly ? AlertSeverity.Critical : AlertSeverity.Warning,
        };

        /// <summary>When the outage begins to concern this receiver.</summary>
        public int StartOf(Outage outage) =>
            (Project ?? outage.Project) != outage.Project ? Outage.Never : IsCriticalOnly ? outage.CriticalAt : outage.Start;

        public void Tick()
        {
            if (_timeout is var (at, waiting) && test._second >= at)
                waiting.TrySetResult(new("it does not answer"));
        }

        public Task<DeliveryFailure?> PostAsync(Notification notification, CancellationToken cancellation)
        {
            var (report, given) = ((FaultReport)notification, answer());
            if (given is Answer.TimesOut or Answer.Hangs)
            {
                _timeout = (given == Answer.Hangs ? Outage.Never : test._second + 10, new());
                return _timeout.Value.Answer.Task;
            }
            if (given != Answer.Refuses)
            {
                if (_texts.TryAdd(report.Id, report.Text))
                    Events.AddRange(report.Names.Select(subject => new Event(test._second, subject, report.Fault == "resolved")));
                Assert.Equal(_texts[report.Id], report.Text);
            }
            return Task.FromResult<DeliveryFailure?>(given == Answer.Accepts ? null : new("it answers with HTTP status 503"));
        }
    }
}
