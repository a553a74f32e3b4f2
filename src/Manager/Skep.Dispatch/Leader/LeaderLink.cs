namespace Skep.Dispatch.Leader;

/// <summary>Sends inputs to the leader in separate lanes. A call is answered as a whole, so an urgent input must not share one with a thousand others.</summary>
public sealed class LeaderLink(ILeaderLocator locator, TimeProvider time, ILogger<LeaderLink> logger) : ILeaderLink, IAsyncDisposable
{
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
        while (true)
        {
            // Also if a leader is known: it may not work yet, and the caller would try again in a tight loop.
            await Task.Delay(RetryPause(lane), time, cancellation);
            if (locator.HasLeader)
                return;
            if (time.GetElapsedTime(began) > patience || _closing)
                throw ManagerService.NoLeader();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _closing = true;
        foreach (var lane in _lanes)
            await lane.DisposeAsync();
    }

    /// <summary>API calls reach a new leader before the nodes that reconnect, and before megabytes of reports.</summary>
    private static TimeSpan RetryPause(InputLane lane) => lane switch
    {
        InputLane.Calls => TimeSpan.FromMilliseconds(5),
        InputLane.Sessions => TimeSpan.FromMilliseconds(100),
        _ => TimeSpan.FromMilliseconds(500),
    };
}
