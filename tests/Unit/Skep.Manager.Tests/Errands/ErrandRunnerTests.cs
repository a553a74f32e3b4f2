using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Skep.Leader;
using Skep.Leader.Errands;
using Skep.State;
using Skep.UnitTests.Log;
using Skep.UnitTests.Leader;
using Skep.UnitTests.State;
using Xunit;

namespace Skep.UnitTests.Errands;

public sealed class ErrandRunnerTests : IErrand, IAsyncDisposable
{
    private readonly NotedTime _time = new(DateTimeOffset.UtcNow);
    private readonly StateStore _store = new();
    private readonly RecordingLogger _log = new();
    private readonly ConcurrentQueue<TimeSpan> _runs = [];
    private readonly ManagerService _service;
    private Func<ErrandRun, Task<TimeSpan>> _do = _ => Task.FromResult(TimeSpan.FromHours(1));

    public ErrandRunnerTests() =>
        _service = new ManagerService(new ManagerSelf("m1", "r1"), _store, new CommitsAtOnce(_store), () => [], () => new byte[32], _time, new LoggerOf(_log), errands: () => [this]);

    public string Name => "fetching water";

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task It_runs_with_the_term_and_again_when_a_change_wakes_it_or_its_time_has_come()
    {
        await Task.Delay(20);
        Assert.Empty(_runs);
        _service.StartLeading();
        await RunsAsync(1);
        _store.Apply(Batches.Of(_time.GetUtcNow(), Batches.Service("s", "img:1", 1, "web")));
        await RunsAsync(2);
        await RestsAsync(TimeSpan.FromHours(1), times: 2);
        _time.Advance(TimeSpan.FromHours(1));
        await RunsAsync(3);
        await _service.StopLeadingAsync();
        _time.Advance(TimeSpan.FromHours(9));
        await Task.Delay(20);
        Assert.Equal(3, _runs.Count);
    }

    [Fact]
    public async Task What_fails_is_tried_again_after_pauses_that_grow_and_everybody_can_see_why()
    {
        _do = _ => _runs.Count < 5 ? throw new ErrandException("the well is dry") : Task.FromResult(TimeSpan.FromHours(1));
        _service.StartLeading();
        for (var runs = 1; runs < 5; runs++)
        {
            var pause = TimeSpan.FromSeconds(1 << (runs - 1));
            await RestsAsync(pause);
            var status = JsonNode.Parse(await _service.SubmitAsync(new AskErrands()))![0]!;
            Assert.Equal(("fetching water", runs, "the well is dry"), ((string)status["Name"]!, (int)status["Failures"]!, (string)status["Reason"]!));
            _store.Apply(Batches.Of(_time.GetUtcNow(), Batches.Service($"s{runs}", "img:1", 1, $"web{runs}"))); // no reason to hurry
            await Task.Delay(20);
            Assert.Equal(runs, _runs.Count);
            _time.Advance(pause);
            await Eventually.TrueAsync(() => _runs.Count > runs);
        }
        Assert.Equal([0, 1, 3, 7, 15], _runs.Take(5).Select(at => at.TotalSeconds));
        await Eventually.TrueAsync(() => _service.SubmitAsync(new AskErrands()).Result.Contains("\"Failures\":0", StringComparison.Ordinal));
    }

    [Fact]
    public async Task What_it_tells_is_seen_until_a_run_has_nothing_to_say()
    {
        _do = run =>
        {
            if (_runs.Count == 1)
                run.Tell("half full");
            return Task.FromResult(TimeSpan.FromHours(1));
        };
        _service.StartLeading();
        await Eventually.TrueAsync(() => _service.SubmitAsync(new AskErrands()).Result.Contains("\"Progress\":\"half full\"", StringComparison.Ordinal));
        await RestsAsync(TimeSpan.FromHours(1));
        _time.Advance(TimeSpan.FromHours(1));
        await Eventually.TrueAsync(() => _service.SubmitAsync(new AskErrands()).Result.Contains("\"Progress\":\"\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_next_term_waits_for_the_run_that_was_cut_off_and_knows_its_record()
    {
        var (recorded, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        var seen = new List<string>();
        _do = async run =>
        {
            seen.Add(run.Record.ToStringUtf8());
            if (seen.Count > 1)
                return TimeSpan.FromHours(1);
            await run.RecordAsync(ByteString.CopyFromUtf8("half full"));
            recorded.SetResult();
            await release.Task;
            await Assert.ThrowsAnyAsync<Exception>(() => run.RecordAsync(ByteString.CopyFromUtf8("too late")));
            return TimeSpan.Zero;
        };
        _service.StartLeading();
        await Eventually.TrueAsync(() => recorded.Task.IsCompleted && _store.Read(state => state.ErrandRecords.Count) == 1);
        await _service.StopLeadingAsync();
        _service.StartLeading();
        await Task.Delay(50);
        Assert.Single(seen);
        release.SetResult();
        await Eventually.TrueAsync(() => seen.Count == 2);
        Assert.Equal(["", "half full"], seen);
    }

    [Fact]
    public async Task A_group_with_an_older_manager_takes_no_record()
    {
        _store.Apply(Batches.Of(_time.GetUtcNow(), new Mutation { PutManager = new PutManager { Manager = new Skep.State.Manager { Id = "old", RaftId = 2, Addr = "10.0.0.2:2377" } } }));
        _do = async run =>
        {
            Assert.False(run.HasRecord);
            await run.RecordAsync(ByteString.CopyFromUtf8("x"));
            return TimeSpan.Zero;
        };
        _service.StartLeading();
        await Eventually.TrueAsync(() => _log.Warnings.Any(line => line.Contains("this needs newer managers than 10.0.0.2:2377: upgrade all managers first", StringComparison.Ordinal)));
    }

    public bool IsWokenBy(Change change) => change is ServiceChange;

    public Task<TimeSpan> RunAsync(ErrandRun run)
    {
        _runs.Enqueue(_time.GetUtcNow() - _time.Start);
        return _do(run);
    }

    private sealed class LoggerOf(ILogger log) : ILogger<ManagerService>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) => log.Log(logLevel, eventId, state, exception, formatter);
    }

    private Task RunsAsync(int count) => Eventually.TrueAsync(() => _runs.Count == count);

    /// <summary>A run has ended when its timer is set. Time that passes before does not count for it.</summary>
    private Task RestsAsync(TimeSpan pause, int times = 1) => Eventually.EqualAsync(times, () => _time.Waits.Count(due => due == pause));
}
