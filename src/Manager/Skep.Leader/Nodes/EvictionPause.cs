using Skep.Docker;

namespace Skep.Leader.Nodes;

/// <summary>
/// Decides how long missing nodes keep their tasks beyond their own deadlines: while others are still reconnecting, and
/// while many are missing. Evictions then would add load to managers that are already behind, and stop healthy tasks.
/// </summary>
internal sealed class EvictionPause
{
    // In heartbeat periods, which are 5 s by default.
    private const int AfterReturn = Heartbeats.GraceFactor;
    private const int WhileManyAreMissing = 12;
    private const int WhileMostAreMissing = 60;
    private const int MaxPause = 180;

    private DateTimeOffset? _began;
    private DateTimeOffset _lastChange;

    /// <summary>No node is marked down before this time.</summary>
    public DateTimeOffset Until { get; private set; }

    /// <summary>Called when nodes have gone missing, returned, or were marked down.</summary>
    /// <param name="total">The nodes that are not down, including the missing ones.</param>
    public void Update(DateTimeOffset now, TimeSpan period, int missing, int total, bool someReturned, bool someLeft)
    {
        if (missing == 0)
        {
            (_began, Until) = (null, default);
            return;
        }
        var areMany = SilentNodes.AreMany(missing, total);
        if (_began is null || someReturned || (someLeft && areMany))
            _lastChange = now;
        _began ??= now;
        var periods = SilentNodes.AreMost(missing, total) ? WhileMostAreMissing : areMany ? WhileManyAreMissing : AfterReturn;
        var (wanted, limit) = (_lastChange + (periods * period), _began.Value + (MaxPause * period));
        Until = wanted < limit ? wanted : limit;
    }
}
