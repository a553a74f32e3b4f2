using Skep.Wire;

namespace Skep.Leader.Recovery;

/// <summary>How long one leader has seen each lease unchanged. A leader without a quorum steps down, and the next begins at 0.</summary>
public sealed class LeaseAges
{
    /// <summary>A command renews its leases every 5 s, and retries for 60 s while it reaches no manager.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(65);

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private Dictionary<(string Id, ulong Version), TimeSpan> _ages = [];

    /// <param name="elapsed">Since the last call. Little of a longer gap counts, because this manager may have been frozen.</param>
    /// <returns>The leases that are past the limit.</returns>
    public IReadOnlyList<Config> Advance(IReadOnlyList<Config> leases, TimeSpan elapsed)
    {
        var step = elapsed < 2 * Interval ? elapsed : 2 * Interval;
        _ages = leases.ToDictionary(KeyOf, lease => _ages.TryGetValue(KeyOf(lease), out var age) ? age + step : TimeSpan.Zero);
        return [.. leases.Where(lease => _ages[KeyOf(lease)] >= Limit)];
    }

    private static (string, ulong) KeyOf(Config lease) => (lease.Id, lease.Meta.Version.Index);
}
