namespace Skep.Dispatch.Leader;

/// <summary>Sends inputs to the leader in two lanes. A call is answered as a whole, so an urgent input must not share one with a thousand others.</summary>
public sealed class LeaderLink(ILeaderLocator locator, TimeProvider time, ILogger<LeaderLink> logger) : ILeaderLink, IAsyncDisposable
{
    private static readonly TimeSpan LeaderPoll = TimeSpan.FromMilliseconds(20);

    private readonly LeaderLane _first = new(locator, time, logger);
    private readonly LeaderLane _others = new(locator, time, logger);
    private volatile bool _closing;

    public Task<LeaderAnswer> SubmitAsync(Input input, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(input);
        return (input.GoesFirst ? _first : _others).SubmitAsync(input, cancellation);
    }

    public async Task WaitForLeaderAsync(TimeSpan patience, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        while (!locator.HasLeader)
        {
            if (time.GetElapsedTime(began) > patience || _closing)
                throw ManagerService.NoLeader();
            await Task.Delay(LeaderPoll, time, cancellation);
        }
        // The leader is known, but may not work yet. Without this pause, a caller whose input is refused at once would try again in a tight loop.
        await Task.Delay(LeaderPoll, time, cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        _closing = true;
        await _first.DisposeAsync();
        await _others.DisposeAsync();
    }
}
