using Skep.Log.Replication;
using Xunit;

namespace Skep.UnitTests.Log;

public sealed class LeaderTimeoutTests
{
    private const long Bytes = 1000;
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(100);

    private readonly LeaderTimeout _timeout = new(s_tick, Bytes);

    [Theory]
    [InlineData(0, 0, 1)]
    [InlineData(190, 999, 1)]
    [InlineData(350, 0, 3)]
    [InlineData(100, 3000, 4)]
    [InlineData(350, 3000, 4)]
    [InlineData(60_000, 0, LeaderTimeout.MaxFactor)]
    [InlineData(100, long.MaxValue, LeaderTimeout.MaxFactor)]
    public void It_grows_with_late_ticks_and_with_the_state(int milliseconds, long stateBytes, int factor) =>
        Assert.Equal(factor, _timeout.Tick(TimeSpan.FromMilliseconds(milliseconds), stateBytes));

    [Fact]
    public void Each_late_tick_is_forgotten_in_turn()
    {
        _timeout.Tick(5 * s_tick, 0);
        _timeout.Tick(2 * s_tick, 0);

        var factors = Enumerable.Range(0, LeaderTimeout.MemoryTicks).Select(_ => _timeout.Tick(s_tick, 0)).ToList();

        Assert.Equal([.. Enumerable.Repeat(5, LeaderTimeout.MemoryTicks - 2), 2, 1], factors);
    }
}
