namespace Skep.Client;

/// <summary>Paces every loop that waits for something outside the process. Its time counts from its creation.</summary>
/// <param name="timeout">Null for none.</param>
public sealed class Poller(TimeProvider clock, TimeSpan? timeout = null)
{
    public static readonly TimeSpan DefaultInterval = TimeSpan.FromMilliseconds(300);

    private readonly long _began = clock.GetTimestamp();

    public TimeProvider Clock => clock;

    public TimeSpan Interval { get; init; } = DefaultInterval;

    public TimeSpan Elapsed => clock.GetElapsedTime(_began);

    public bool HasTimedOut => Elapsed > timeout;

    /// <summary>Waits for the next poll.</summary>
    public Task NextAsync(CancellationToken cancellation) => Task.Delay(Interval, clock, cancellation);

    /// <summary>Waits for a condition, also while the managers restart or elect a leader. Each call has the whole timeout.</summary>
    /// <returns>False after a timeout.</returns>
    public async Task<bool> UntilAsync(Func<Task<bool>> condition, CancellationToken cancellation)
    {
        for (var began = clock.GetTimestamp(); !(clock.GetElapsedTime(began) >= timeout); await NextAsync(cancellation))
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
