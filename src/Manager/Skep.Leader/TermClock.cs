namespace Skep.Leader;

/// <summary>
/// The time of the log during one term. It never goes back behind the log and never stands still. The clock of an earlier leader may have been ahead: with the wall
/// clock alone, nothing would become due until that clock has caught up.
/// </summary>
internal sealed class TermClock
{
    private readonly TimeProvider _time;
    private DateTimeOffset _now;
    private long _readAt;

    /// <param name="begin">The time of the last entry in the log.</param>
    public TermClock(TimeProvider time, DateTimeOffset begin)
    {
        _time = time;
        _now = begin;
        _readAt = time.GetTimestamp();
    }

    public DateTimeOffset Now()
    {
        var timestamp = _time.GetTimestamp();
        _now += _time.GetElapsedTime(_readAt, timestamp);
        _readAt = timestamp;
        var wall = _time.GetUtcNow();
        if (wall > _now)
            _now = wall;
        return _now;
    }
}
