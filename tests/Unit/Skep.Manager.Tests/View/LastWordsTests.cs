using Microsoft.Extensions.Time.Testing;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class LastWordsTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly Dictionary<string, IReadOnlyList<string>> _logs = [];
    private readonly List<string> _asked = [];

    [Fact]
    public async Task A_problem_keeps_its_words_until_the_next_task_has_said_something()
    {
        var words = new LastWords(ReadAsync, _time);
        _logs["t1"] = ["starting", "no SMTP_HOST"];
        _logs["t3"] = ["no SMTP_PORT"];
        Assert.Equal(["starting", "no SMTP_HOST"], await HearAsync(words, "t1"));
        Assert.Equal(["starting", "no SMTP_HOST"], await HearAsync(words, "t2"));
        Assert.Equal(["t1"], _asked);
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(["starting", "no SMTP_HOST"], await HearAsync(words, "t2"));
        for (var failure = 0; failure < 100; failure++)
        {
            _time.Advance(TimeSpan.FromSeconds(10));
            Assert.Equal(["no SMTP_PORT"], await HearAsync(words, "t3"));
        }
        Assert.Equal(["t1", "t2", "t3"], _asked);
    }

    [Fact]
    public async Task A_running_task_is_read_again_for_its_next_problem()
    {
        var words = new LastWords(ReadAsync, _time);
        foreach (var line in (string[])["permission denied", "read-only transaction"])
        {
            _logs["t1"] = [line];
            _time.Advance(TimeSpan.FromHours(1));
            var problems = await words.AddToAsync([Failure("t1") with { Since = _time.GetUtcNow() }], Patience, CancellationToken.None);
            Assert.Equal([line], problems[0].LastWords);
        }
    }

    [Fact]
    public async Task A_silent_task_does_not_inherit_the_lines_of_a_former_problem()
    {
        var words = new LastWords(ReadAsync, _time);
        _logs["t1"] = ["unknown host db"];
        Assert.Equal(_logs["t1"], await HearAsync(words, "t1"));
        _time.Advance(TimeSpan.FromMinutes(3));
        var problems = await words.AddToAsync([Failure("t2") with { Since = _time.GetUtcNow() }], Patience, CancellationToken.None);
        Assert.Equal([], problems[0].LastWords);
    }

    [Fact]
    public async Task Nobody_waits_for_an_engine_that_does_not_answer()
    {
        var never = new TaskCompletionSource<IReadOnlyList<TimedLine>>();
        var answer = new LastWords((_, _) => never.Task, _time).AddToAsync([Failure("t1")], Patience, CancellationToken.None);
        Assert.False(answer.IsCompleted);
        _time.Advance(Patience);
        Assert.Null(Assert.Single(await answer).LastWords);
    }

    [Fact]
    public void Colours_and_other_orders_to_a_terminal_are_left_out() =>
        Assert.Equal("FATAL: no disk", LastWords.Plain("\e[1;31mFATAL:\e[0m no\t\e]0;title\adisk\r\n"));

    private Task<IReadOnlyList<TimedLine>> ReadAsync(string task, CancellationToken cancellation)
    {
        _asked.Add(task);
        return Task.FromResult<IReadOnlyList<TimedLine>>(
            [.. (_logs.GetValueOrDefault(task) ?? []).Select(text => new TimedLine(_time.GetUtcNow(), text))]);
    }

    private static async Task<IReadOnlyList<string>?> HearAsync(LastWords words, string task) =>
        Assert.Single(await words.AddToAsync([Failure(task)], Patience, CancellationToken.None)).LastWords;

    private static Problem Failure(string task) =>
        new(Cause.TaskFailed, Severity.Warning, Subject.Service("s", "web"), "web.1 failed.", Remedy.None) { LogOf = task };
}
