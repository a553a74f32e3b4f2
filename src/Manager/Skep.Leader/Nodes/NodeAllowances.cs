using System.Collections.Concurrent;

namespace Skep.Leader.Nodes;

/// <summary>
/// Limits how fast each node may make managers store data. It allows a burst like that of a busy engine, and after that the rate of an engine whose containers all
/// restart every few seconds. A node that wants more waits for its answer; nothing is lost. Thread-safe.
/// </summary>
public sealed class NodeAllowances
{
    /// <summary>More bytes than 10,000 tasks report when they start at once.</summary>
    private const int Burst = 16 << 20;

    private const int BytesPerSecond = 256 << 10;

    private static readonly TimeSpan LongestAhead = TimeSpan.FromSeconds((double)Burst / BytesPerSecond);

    private readonly ConcurrentDictionary<string, Account> _accounts = new();
    private long _forgetAtTicks;

    /// <summary>Records the data that a node makes managers store.</summary>
    /// <param name="bytes">The approximate size, or an equivalent for other work.</param>
    /// <param name="now">The time since any moment. It is not the time of day, which somebody may put back by hours: nodes would wait as long.</param>
    /// <returns>How long the node must wait for it.</returns>
    public TimeSpan Spend(string nodeId, int bytes, TimeSpan now)
    {
        if (now.Ticks >= _forgetAtTicks)
            ForgetPaid(now);
        var ahead = _accounts.GetOrAdd(nodeId, static _ => new Account()).Spend(now, TimeSpan.FromSeconds((double)bytes / BytesPerSecond));
        return ahead > LongestAhead ? ahead - LongestAhead : TimeSpan.Zero;
    }

    private void ForgetPaid(TimeSpan now)
    {
        _forgetAtTicks = (now + LongestAhead).Ticks;
        foreach (var (nodeId, account) in _accounts)
        {
            if (account.PaidAt <= now)
                _accounts.TryRemove(nodeId, out _);
        }
    }

    /// <summary>The time up to which a node has used its allowance.</summary>
    private sealed class Account
    {
        private readonly Lock _lock = new();

        public TimeSpan PaidAt { get; private set; }

        /// <returns>How far the node is ahead of the present time.</returns>
        public TimeSpan Spend(TimeSpan now, TimeSpan cost)
        {
            lock (_lock)
            {
                PaidAt = (PaidAt > now ? PaidAt : now) + cost;
                return PaidAt - now;
            }
        }
    }
}
