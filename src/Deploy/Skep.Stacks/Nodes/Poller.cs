namespace Skep.Stacks.Nodes;

/// <summary>Waits for a condition in the cluster, also while the managers restart or elect a leader.</summary>
public sealed class Poller(TimeProvider clock, TimeSpan timeout)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(300);

    public TimeProvider Clock => clock;

    /// <returns>False after a timeout.</returns>
    public async Task<bool> UntilAsync(Func<Task<bool>> condition, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(condition);
        for (var began = clock.GetTimestamp(); clock.GetElapsedTime(began) < timeout; await Task.Delay(Interval, clock, cancellation))
        {
            try
            {
                if (await condition())
                    return true;
            }
            catch (CommandException)
            {
                // The next poll may be answered.
            }
        }
        return false;
    }
}
