using Skep.Security;
using Xunit;

namespace Skep.UnitTests.Security;

public sealed class HandshakeQueueTests
{
    private const string Here = "10.0.0.1";
    private const string There = "10.0.0.2";

    private readonly HandshakeQueue _queue = new(2);

    [Fact]
    public async Task Only_so_many_at_a_time_and_of_one_address_the_newest_is_next()
    {
        var first = await EnterAsync(Here);
        await EnterAsync(Here);
        var older = EnterAsync(Here);
        var newer = EnterAsync(Here);
        Assert.False(older.IsCompleted || newer.IsCompleted);
        first.Dispose();
        (await newer).Dispose();
        await older;
    }

    [Fact]
    public async Task A_connection_that_has_waited_long_comes_after_all_others()
    {
        var first = await EnterAsync(Here);
        await EnterAsync(Here);
        var late = _queue.EnterLastAsync(TestContext.Current.CancellationToken);
        var fresh = EnterAsync(There);
        first.Dispose();
        Assert.Equal((false, true), (late.IsCompleted, fresh.IsCompleted));
        (await fresh).Dispose();
        Assert.True(late.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Each_address_has_its_turn_however_many_wait_of_another()
    {
        var first = await EnterAsync(Here);
        await EnterAsync(Here);
        var crowd = Enumerable.Range(0, 100).Select(_ => EnterAsync(Here)).ToList();
        var other = EnterAsync(There);
        first.Dispose();
        (await crowd[^1]).Dispose();
        Assert.True(other.IsCompleted);
        (await other).Dispose();
        Assert.Equal(2, crowd.Count(waiter => waiter.IsCompleted));
    }

    [Fact]
    public async Task A_place_is_given_back_once()
    {
        var first = await EnterAsync(Here);
        await EnterAsync(Here);
        first.Dispose();
        first.Dispose();
        await EnterAsync(Here);
        Assert.False(EnterAsync(Here).IsCompleted);
    }

    [Fact]
    public async Task A_cancelled_handshake_leaves_the_queue_and_takes_no_place()
    {
        var first = await EnterAsync(Here);
        await EnterAsync(Here);
        using var gone = new CancellationTokenSource();
        var left = _queue.EnterAsync(There, gone.Token);
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => left);
        first.Dispose();
        await EnterAsync(Here);
    }

    private Task<IDisposable> EnterAsync(string origin) => _queue.EnterAsync(origin, CancellationToken.None);
}
