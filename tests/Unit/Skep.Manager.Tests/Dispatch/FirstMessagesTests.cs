using Skep.Dispatch.Assignments;
using Xunit;

namespace Skep.UnitTests.Dispatch;

public sealed class FirstMessagesTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly FirstMessages _messages = new(TimeSpan.Zero, TimeProvider.System);

    [Fact]
    public async Task Neither_a_slow_engine_nor_an_ended_session_holds_up_the_others()
    {
        var slow = _messages.SendAsync(() => new TaskCompletionSource().Task);
        var ended = _messages.SendAsync(() => throw new InvalidOperationException());
        await _messages.SendAsync(() => Task.CompletedTask).WaitAsync(Limit, TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<InvalidOperationException>(() => ended);
        Assert.False(slow.IsCompleted);
    }

    [Theory]
    [InlineData(30, 60)]
    [InlineData(500, 200)]
    public async Task The_pause_after_a_message_grows_with_its_cost_up_to_a_limit(int cost, int pause)
    {
        var clock = new PauseRecorder();
        using var messages = new FirstMessages(TimeSpan.Zero, clock);
        await messages.SendAsync(() => Task.FromResult(clock.Milliseconds += cost)).WaitAsync(Limit, TestContext.Current.CancellationToken);
        Assert.Equal(TimeSpan.FromMilliseconds(pause), clock.LastPause);
    }

    public void Dispose() => _messages.Dispose();

    private sealed class PauseRecorder : TimeProvider
    {
        public long Milliseconds { get; set; }

        public TimeSpan LastPause { get; private set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Milliseconds;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, LastPause = dueTime, period);
    }
}
