using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;
using Skep.Client;
using Skep.Operations.Containers;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>Lines of many tasks become one log.</summary>
public sealed class LogOrderTests
{
    private readonly Channel<LogLine> _lines = Channel.CreateUnbounded<LogLine>();
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task What_ends_is_sorted_as_a_whole_and_an_error_comes_last()
    {
        foreach (var second in (int[])[3, 5, 1, 4, 1, 2])
            _lines.Writer.TryWrite(Line(second));
        _lines.Writer.Complete(new CommandException("node h3 is not available"));
        var seen = new List<string>();
        var failure = await Assert.ThrowsAsync<CommandException>(async () =>
        {
            await foreach (var line in LogOrder.SortAsync(_lines.Reader.ReadAllAsync(), goesOn: false, _time, default))
                seen.Add(line.Time!);
        });
        Assert.Equal(["1", "1", "2", "3", "4", "5"], seen);
        Assert.Contains("h3", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_goes_on_is_shown_when_it_pauses()
    {
        await using var sorted = LogOrder.SortAsync(_lines.Reader.ReadAllAsync(), goesOn: true, _time, default).GetAsyncEnumerator();
        _lines.Writer.TryWrite(Line(2));
        _lines.Writer.TryWrite(Line(1));
        var first = sorted.MoveNextAsync().AsTask();
        await Eventually.TrueAsync(() => first.IsCompleted, () => _time.Advance(TimeSpan.FromMilliseconds(100)));
        Assert.Equal("1", sorted.Current.Time);
        Assert.True(await sorted.MoveNextAsync());
        Assert.Equal("2", sorted.Current.Time);
    }

    /// <summary>A slot has one task after another, and only one can have its name.</summary>
    [Fact]
    public async Task Replaced_tasks_are_told_from_the_present_one()
    {
        var tasks = DockerObject.List<Docker.Types.Task>("""
            [{"ID":"oldone7","Slot":2,"NodeID":"","CreatedAt":"2026-01-01T10:00:00Z","Status":{"State":"failed"}},
             {"ID":"newone8","Slot":2,"NodeID":"","CreatedAt":"2026-01-01T11:00:00Z","Status":{"State":"running"}}]
            """);
        using var nobody = DockerApi.Connect("unix:///nosuch.sock");
        var names = new TaskNames(nobody, TaskChoice.From("web", "s", "web", tasks));
        Assert.Equal("web.2@n", await names.OfAsync(Line(1) with { TaskId = "newone8" }, default));
        Assert.Equal("web.2.oldon@n", await names.OfAsync(Line(1) with { TaskId = "oldone7" }, default));
    }

    [Theory]
    [InlineData("up removed", true)]
    [InlineData("up removed down", false)]
    [InlineData("up", false)]
    [InlineData("up donor", true)]
    [InlineData("donor down", false)]
    public void Missing_logs_are_no_error_if_their_node_was_removed_or_is_untrusted(string places, bool isExpected)
    {
        var nodes = DockerObject.List<Docker.Types.Node>("""
            [{"ID":"up","Status":{"State":"ready"}}, {"ID":"down","Status":{"State":"down"}},
             {"ID":"donor","Spec":{"Labels":{"skep.untrusted":"true"}},"Status":{"State":"down"}}]
            """);
        var tasks = places.Split(' ').Select(node => new Docker.Types.Task { NodeID = node });
        Assert.Equal(isExpected, TaskLogs.LacksOnlyRemovedOrUntrustedNodes(tasks, nodes));
    }

    private static LogLine Line(int second) => new(IsError: false, $"{second}", "n", "t", Encoding.UTF8.GetBytes("x\n"));
}
