using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Users;

/// <summary>
/// A client's clock, whose timers fire late, and later still while the cluster's state does not change. Otherwise most
/// of a run's time would go into polls that see nothing new.
/// </summary>
internal sealed class PollingClock(SimulatedCluster cluster, TimeProvider clock) : TimeProvider
{
    private const int MaxDeferrals = 10;

    private static readonly TimeSpan s_deferral = TimeSpan.FromMilliseconds(300);

    public override long TimestampFrequency => clock.TimestampFrequency;

    public override long GetTimestamp() => clock.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var (version, deferrals) = (cluster.State.Version, 0);
        ITimer? timer = null;
        return timer = clock.CreateTimer(_ =>
        {
            if (cluster.State.Version == version && deferrals++ < MaxDeferrals)
                timer!.Change(s_deferral, period);
            else
                callback(state);
        }, null, dueTime < TimeSpan.Zero ? dueTime : dueTime + cluster.Between(0, 1.5), period);
    }
}
