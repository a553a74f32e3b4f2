namespace Skep.Leader.Nodes;

/// <summary>The time for which nodes may be silent.</summary>
public static class Heartbeats
{
    /// <summary>A node is down after this many silent periods. It has twice as long to find a new manager.</summary>
    public const int GraceFactor = 3;

    private static readonly TimeSpan DefaultPeriod = TimeSpan.FromSeconds(5);

    /// <summary>The period set by docker swarm update --dispatcher-heartbeat; 5 s by default.</summary>
    public static TimeSpan PeriodOf(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Cluster?.Spec?.Dispatcher?.HeartbeatPeriod?.ToTimeSpan() is { } period && period > TimeSpan.Zero ? period : DefaultPeriod;
    }

    /// <summary>How long a node may take to register with another manager when its own is gone.</summary>
    /// <param name="managersGone">An engine tries its managers at random, with pauses of up to 8 s. Those that are gone for good (a forced new cluster, a backup) cost it time.</param>
    public static TimeSpan TimeToReturn(ClusterState state, int managersGone = 0) => PeriodOf(state) * GraceFactor * 2 * (1 + managersGone);
}
