namespace Skep.Simulation.Deployments.Interruptions;

/// <summary>A laptop's clock. While it sleeps, no timer fires and its monotonic time stands still.</summary>
internal sealed class SleepingClock(TimeProvider clock) : TimeProvider
{
    private readonly List<Action> _due = [];
    private long _slept;
    private long? _sleepsSince;

    public override long TimestampFrequency => clock.TimestampFrequency;

    public override long GetTimestamp() => (_sleepsSince ?? clock.GetTimestamp()) - _slept;

    public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => clock.CreateTimer(_ =>
    {
        if (_sleepsSince is null)
            callback(state);
        else
            _due.Add(() => callback(state));
    }, null, dueTime, period);

    public void Sleep() => _sleepsSince = clock.GetTimestamp();

    public void Wake()
    {
        (_slept, _sleepsSince) = (_slept + clock.GetTimestamp() - _sleepsSince!.Value, null);
        _due.ForEach(timer => timer());
    }
}
