namespace Skep.Dispatch.Leader;

/// <summary>Sends inputs to the leader in separate lanes. A call is answered as a whole, so an urgent input must not share one with a thousand others.</summary>
public sealed class LeaderLink(ILeaderLocator locator, TimeProvider time, ILogger<LeaderLink> logger) : ILeaderLink, IAsyncDisposable
{
    private static readonly TimeSpan LeaderPoll = TimeSpan.FromMilliseconds(20);

    private readonly LeaderLane[] _lanes = [.. Enum.GetValues<InputLane>().Select(_ => new LeaderLane(locator, time, logger))];
    private volatile bool _closing;

    public Task<LeaderAnswer> SubmitAsync(Input input, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(input);
        return _lanes[(int)input.Lane].SubmitAsync(input, cancellation);
    }

    public async Task WaitForLeaderAsync(InputLane lane, TimeSpan patience, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        while (!locator.HasLeader)
        {
            if (time.GetElapsedTime(began) > patience || _closing)
                throw ManagerService.NoLeader();
            await Task.Delay(LeaderPoll, time, cancellation);
        }
        // The leader is known, but may not work yet. Without this pause, a caller whose input is refused at once would try again in a tight loop.
        await Task.Delay(RetryPause(lane), time, cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        _closing = true;
        foreach (var lane in _lanes)
            await lane.DisposeAsync();
    }

    /// <summary>A new leader with millions of tasks needs its CPU to start its term, not to refuse megabytes of reports.</summary>
    private static TimeSpan RetryPause(InputLane lane) => lane switch
    {
        InputLane.Calls => LeaderPoll,
        InputLane.Sessions => TimeSpan.FromMilliseconds(100),
        _ => TimeSpan.FromMilliseconds(500),
    };
}
