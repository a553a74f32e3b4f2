namespace Skep.Raft;

/// <summary>
/// Counts the ticks since this member last heard from a leader; on a leader, since it last checked its quorum. Each time-out is random, so that members which stood
/// at the same moment do not do so again.
/// </summary>
internal sealed class ElectionTimer
{
    private readonly int _ticks;
    private readonly Random _random;
    private int _elapsed;
    private int _timeout;

    public ElectionTimer(RaftConfig config)
    {
        _ticks = config.ElectionTicks;
        // The id is part of the seed, so that members differ even if they are given the same seed by mistake.
        _random = new Random(unchecked(config.Seed ^ (int)((config.Id * 0x9E3779B97F4A7C15) >> 32)));
        Reset();
    }

    /// <summary>True after the random time-out: the member should stand for election.</summary>
    public bool Expired => _elapsed >= _timeout;

    /// <summary>True after the shortest time-out that any member may have.</summary>
    public bool MinimumPassed => _elapsed >= _ticks;

    public void Tick() => _elapsed++;

    public void Restart() => _elapsed = 0;

    /// <summary>Shortens the wait to a random number of ticks, at most this many. Never lengthens it.</summary>
    public void Hurry(int ticks) => _elapsed = Math.Max(_elapsed, _timeout - 1 - _random.Next(ticks));

    /// <summary>Restarts the timer with a new random time-out.</summary>
    public void Reset()
    {
        _elapsed = 0;
        _timeout = _ticks + _random.Next(_ticks);
    }
}
