namespace Skep.Volumes.Saving;

/// <summary>Decides which snapshots go. The periods mean what restic's --keep options mean.</summary>
internal static class Retention
{
    /// <summary>Smaller changes of size mean nothing.</summary>
    private const long MinDrop = 64 << 10;

    /// <summary>Whether more than half of the data is gone.</summary>
    public static bool IsSharpDrop(long? before, long? after) => after * 2 < before && (after == 0 || before - after > MinDrop);

    /// <summary>The last snapshot of each former series. No policy removes those.</summary>
    /// <param name="snapshots">The oldest first.</param>
    public static IEnumerable<Snapshot> Protected(IEnumerable<Snapshot> snapshots)
    {
        var complete = snapshots.Where(snapshot => snapshot.IsUsable).ToList();
        foreach (var (before, after) in complete.Zip(complete.Skip(1)))
        {
            if (before.Tags.Series != after.Tags.Series)
            {
                yield return before;
            }
            else if (IsSharpDrop(before.Size, after.Size))
            {
                // The data went while it was backed up, after the series was chosen. Only the two together show that.
                yield return before;
                yield return after;
            }
        }
    }

    /// <param name="snapshots">Those before the newest one, the oldest first.</param>
    /// <param name="newest">The one that was just made.</param>
    /// <param name="counts">By period.</param>
    /// <param name="lastVerified">While restore tests fail, when the last one passed.</param>
    public static IReadOnlyList<Snapshot> Expired(
        IReadOnlyList<Snapshot> snapshots, Snapshot newest, IReadOnlyDictionary<string, int> counts, DateTimeOffset? lastVerified)
    {
        List<Snapshot> complete = [.. snapshots.Where(snapshot => snapshot.IsUsable), newest];
        var kept = Protected(complete).ToHashSet();
        if (complete.LastOrDefault(snapshot => snapshot.Time <= lastVerified) is { } verified)
            kept.Add(verified);
        foreach (var (period, count) in counts)
            kept.UnionWith(Enumerable.Reverse(complete).DistinctBy(snapshot => PeriodOf(snapshot, period)).Take(count));
        return [.. snapshots.Where(snapshot => snapshot.Origin == SnapshotOrigin.Own && !kept.Contains(snapshot))];
    }

    private static string PeriodOf(Snapshot snapshot, string period)
    {
        var time = snapshot.Time.UtcDateTime;
        return period switch
        {
            "hourly" => $"{time.Ticks / TimeSpan.TicksPerHour}",
            "daily" => $"{time.Ticks / TimeSpan.TicksPerDay}",
            "weekly" => $"{ISOWeek.GetYear(time)} {ISOWeek.GetWeekOfYear(time)}",
            "monthly" => $"{time.Year} {time.Month}",
            "yearly" => $"{time.Year}",
            _ => snapshot.Id,
        };
    }
}
