namespace Skep.UnitTests.Dispatch;

/// <summary>A manual clock for thousands of timers. FakeTimeProvider searches all of them whenever one changes.</summary>
internal sealed class ManyTimersClock(DateTimeOffset start) : TimeProvider
{
    private readonly PriorityQueue<Action, (long Due, long Order)> _events = new();
    private long _now;
    private long _order;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _now);

    public override DateTimeOffset GetUtcNow() => start.AddTicks(GetTimestamp());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Moves the time on, and then runs the timers that are due.</summary>
    public void Advance(TimeSpan time)
    {
        Interlocked.Add(ref _now, time.Ticks);
        while (TakeDue() is { } due)
            due();
    }

    private Action? TakeDue()
    {
        lock (_events)
            return _events.TryPeek(out _, out var next) && next.Due <= GetTimestamp() ? _events.Dequeue() : null;
    }

    private void After(TimeSpan delay, Action action)
    {
        lock (_events)
            _events.Enqueue(action, (GetTimestamp() + delay.Ticks, _order++));
    }

    private sealed class Timer(ManyTimersClock clock, Action callback) : ITimer
    {
        private int _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = Interlocked.Increment(ref _version);
            if (dueTime != Timeout.InfiniteTimeSpan)
                clock.After(dueTime, Fire);
            return true;

            void Fire()
            {
                if (version != Volatile.Read(ref _version))
                    return;
                if (period > TimeSpan.Zero)
                    clock.After(period, Fire);
                callback();
            }
        }

        public void Dispose() => Interlocked.Increment(ref _version);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
