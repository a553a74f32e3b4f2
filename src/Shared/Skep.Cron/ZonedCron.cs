using Cronos;

namespace Skep.Cron;

/// <summary>
/// A cron expression in a time zone. A time that the clocks skip is due when they jump. In an hour that they repeat,
/// a fixed time is due once and an interval keeps running.
/// </summary>
/// <remarks>
/// These are Cronos' own rules, but given a zone, Cronos on .NET 11 skips runs in a repeated hour (America/Adak,
/// Europe/Dublin). So Cronos sees only wall-clock times here, and the zone is only asked for the offset of an instant.
/// </remarks>
/// <param name="isInterval">Whether its second, minute or hour is a wildcard, a range or a step.</param>
internal sealed class ZonedCron(CronExpression expression, bool isInterval, TimeZoneInfo zone)
{
    /// <summary>No zone changes its clocks twice within this time, or by more.</summary>
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private static readonly TimeSpan Tick = TimeSpan.FromTicks(1);

    /// <returns>A time that is always later than the given one; null if there is none.</returns>
    public DateTimeOffset? After(DateTimeOffset time)
    {
        var from = TimeZoneInfo.ConvertTime(time, zone);
        var passed = isInterval ? WallClock(from) : LatestWallClock(from);
        while (expression.GetNextOccurrence(passed) is { } next)
        {
            var due = new DateTimeOffset(next.Ticks, from.Offset);
            if (FirstClockChange(from, due) is not { } change)
                return due;
            if (next <= WallClock(change))
                return change;
            from = change;
            if (isInterval)
                passed = WallClock(change) - Tick;
        }
        return null;
    }

    /// <summary>The latest time that the clocks have shown so far, which is ahead of them while they repeat an hour.</summary>
    private DateTime LatestWallClock(DateTimeOffset time)
    {
        var dayBefore = TimeZoneInfo.ConvertTime(time - Day, zone);
        if (FirstClockChange(dayBefore, time) is not { } change)
            return WallClock(time);
        var beforeChange = WallClock(change.ToOffset(dayBefore.Offset)) - Tick;
        return beforeChange > WallClock(time) ? beforeChange : WallClock(time);
    }

    /// <summary>The first instant after <paramref name="from"/>, up to <paramref name="until"/>, with another offset.</summary>
    private DateTimeOffset? FirstClockChange(DateTimeOffset from, DateTimeOffset until)
    {
        for (var start = from; start < until; start += Day)
        {
            var end = until - start < Day ? until : start + Day;
            if (zone.GetUtcOffset(end) != from.Offset)
                return FindClockChange(start, end);
        }
        return null;
    }

    private DateTimeOffset FindClockChange(DateTimeOffset start, DateTimeOffset end)
    {
        var (before, after) = (start.ToUnixTimeSeconds(), end.ToUnixTimeSeconds());
        while (after - before > 1)
        {
            var middle = before + ((after - before) / 2);
            if (zone.GetUtcOffset(DateTimeOffset.FromUnixTimeSeconds(middle)) == start.Offset)
                before = middle;
            else
                after = middle;
        }
        // Always later than the start, even if a zone changes within a second: the callers' loops depend on it.
        var change = DateTimeOffset.FromUnixTimeSeconds(Math.Max(after, before + 1));
        return change.ToOffset(zone.GetUtcOffset(end));
    }

    /// <summary>Marked as UTC, so that Cronos applies no zone.</summary>
    private static DateTime WallClock(DateTimeOffset time) => new(time.Ticks, DateTimeKind.Utc);
}
