using Microsoft.Extensions.Time.Testing;
using Skep.Dispatch.Assignments;
using Xunit;

namespace Skep.UnitTests.Dispatch;

public sealed class SendScheduleTests : IDisposable
{
    private const int Batching = 50; // ms
    private readonly FakeTimeProvider _time = new();
    private readonly SendSchedule _schedule;

    public SendScheduleTests() => _schedule = new SendSchedule(2, TimeSpan.FromMilliseconds(Batching), TimeSpan.FromSeconds(1), _time);

    [Fact]
    public void A_stream_without_news_sends_nothing_and_one_with_news_sends_it_a_while_later()
    {
        var sender = new SendSchedule.Sender();
        var start = _schedule.WaitAsync(sender);
        Advance(1000);
        Assert.False(start.IsCompleted);
        _schedule.Note(sender, isUrgent: false);
        Advance(Batching - 10);
        Assert.False(start.IsCompleted);
        Advance(20);
        Assert.True(MaySend(start));
    }

    [Fact]
    public void News_that_comes_while_a_message_is_made_goes_with_the_next_one()
    {
        var sender = new SendSchedule.Sender();
        _schedule.Note(sender, isUrgent: false);
        Advance(1000);
        var start = _schedule.WaitAsync(sender);
        Assert.False(start.IsCompleted);
        Advance(Batching + 10);
        Assert.True(MaySend(start));
    }

    [Fact]
    public async Task Urgent_news_overtakes_the_streams_that_are_due()
    {
        var waiting = Enumerable.Range(0, 3).Select(_ => NoteAndWait()).ToList();
        Advance(Batching + 10);
        var sender = new SendSchedule.Sender();
        _schedule.Note(sender, isUrgent: true);
        waiting.Add(_schedule.WaitAsync(sender));
        Advance(10);
        await _schedule.FinishAsync();
        Assert.Equal([true, true, false, true], waiting.Select(MaySend));
    }

    [Fact]
    public async Task Few_streams_work_at_a_time_in_the_order_in_which_their_news_came()
    {
        var waiting = Enumerable.Range(0, 5).Select(_ => NoteAndWait()).ToList();
        Advance(Batching + 10);
        Assert.Equal([true, true, false, false, false], waiting.Select(MaySend));
        await _schedule.FinishAsync();
        Assert.Equal([true, true, true, false, false], waiting.Select(MaySend));
        await _schedule.FinishAsync();
        await _schedule.FinishAsync();
        Assert.All(waiting, start => Assert.True(MaySend(start)));
        // Both places are free again, but not more.
        await _schedule.FinishAsync();
        await _schedule.FinishAsync();
        waiting = [NoteAndWait(), NoteAndWait(), NoteAndWait()];
        Advance(Batching + 10);
        Assert.Equal([true, true, false], waiting.Select(MaySend));
    }

    [Fact]
    public async Task News_of_a_burst_waits_longer_and_longer_and_after_a_rest_it_does_not()
    {
        var sender = new SendSchedule.Sender();
        for (var burst = 0; burst < 3; burst++)
        {
            foreach (var wait in new[] { Batching, Batching, 100, 200, 400, 800, 1000, 1000 })
            {
                var start = NoteAndWait(sender);
                Advance(wait - 10);
                Assert.False(start.IsCompleted);
                Advance(10);
                Assert.True(MaySend(start));
                await _schedule.FinishAsync();
            }
            Advance(3000);
        }
    }

    [Fact]
    public async Task Urgent_news_waits_for_no_more_and_its_other_place_is_void()
    {
        var sender = new SendSchedule.Sender();
        for (var message = 0; message < 5; message++)
        {
            var burst = NoteAndWait(sender);
            Advance(1000);
            Assert.True(MaySend(burst));
            await _schedule.FinishAsync();
        }
        var urgent = NoteAndWait(sender);
        Advance(100);
        Assert.False(urgent.IsCompleted);
        _schedule.Note(sender, isUrgent: true);
        Advance(10);
        Assert.True(MaySend(urgent));
        await _schedule.FinishAsync();
        // The place that the news had before it was urgent is still to come.
        var next = _schedule.WaitAsync(sender);
        Advance(3000);
        Assert.False(next.IsCompleted);
        // News that comes now is not urgent.
        _schedule.Note(sender, isUrgent: false);
        Advance(Batching - 10);
        Assert.False(next.IsCompleted);
        Advance(20);
        Assert.True(MaySend(next));
    }

    [Fact]
    public async Task A_stream_that_has_ended_neither_waits_nor_takes_a_place()
    {
        Task<bool>[] ends = [EndLater(noted: false), EndLater(noted: true)];
        Assert.All(ends, start => Assert.True(start.IsCompletedSuccessfully && !start.Result));
        Advance(1000);
        Task<bool>[] others = [NoteAndWait(), NoteAndWait()];
        Advance(Batching + 10);
        Assert.All(others, start => Assert.True(MaySend(start)));

        var before = new SendSchedule.Sender();
        _schedule.End(before);
        Assert.False(await _schedule.WaitAsync(before));

        Task<bool> EndLater(bool noted)
        {
            var sender = new SendSchedule.Sender();
            var start = noted ? NoteAndWait(sender) : _schedule.WaitAsync(sender);
            _schedule.End(sender);
            return start;
        }
    }

    public void Dispose() => _schedule.Dispose();

    private Task<bool> NoteAndWait(SendSchedule.Sender? sender = null)
    {
        sender ??= new SendSchedule.Sender();
        _schedule.Note(sender, isUrgent: false);
        return _schedule.WaitAsync(sender);
    }

    private void Advance(int milliseconds) => _time.Advance(TimeSpan.FromMilliseconds(milliseconds));

    private static bool MaySend(Task<bool> start) => start.IsCompletedSuccessfully && start.Result;
}
