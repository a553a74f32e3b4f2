namespace Skep.Edge.Certificates;

/// <summary>How long nobody asks again for a certificate.</summary>
internal static class OrderPause
{
    private static readonly TimeSpan First = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Longest = TimeSpan.FromHours(12);

    /// <summary>What costs the authority nothing is looked at more often: somebody may just be about to mend it.</summary>
    private static readonly TimeSpan LongestHere = TimeSpan.FromMinutes(10);

    /// <summary>No authority keeps anybody waiting for longer.</summary>
    private static readonly TimeSpan LongestWanted = TimeSpan.FromDays(8);

    /// <param name="tries">How often it has failed.</param>
    /// <param name="failure">The last answer; null if there was none.</param>
    /// <param name="left">The rest of the present certificate's lifetime, in which there must be further attempts.</param>
    public static TimeSpan After(int tries, AcmeException? failure = null, TimeSpan? left = null)
    {
        var longest = failure is { IsFromHere: true } ? LongestHere : Longest;
        if (left > TimeSpan.Zero && left / 8 < longest)
            longest = TimeSpan.FromTicks(Math.Max(left.Value.Ticks / 8, 5 * First.Ticks));
        var pause = failure is { IsTooOften: true, Later: null } ? Longest : First * Math.Pow(2, Math.Clamp(tries - 1, 0, 10));
        pause = pause < longest ? pause : longest;
        return failure?.Later is { } wanted && wanted > pause ? wanted < LongestWanted ? wanted : LongestWanted : pause;
    }
}
