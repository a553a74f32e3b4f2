namespace Skep.Stacks.Nodes;

/// <summary>Waits for tasks to start or stop, also while the managers restart or elect a leader.</summary>
internal sealed class Poller(TimeProvider clock)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(300);

    public TimeProvider Clock => clock;

    /// <returns>False after a timeout.</returns>
    public async Task<bool> UntilAsync(Func<Task<bool>> condition, CancellationToken cancellation)
    {
        for (var began = clock.GetTimestamp(); clock.GetElapsedTime(began) < Timeout; await Task.Delay(Interval, clock, cancellation))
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
