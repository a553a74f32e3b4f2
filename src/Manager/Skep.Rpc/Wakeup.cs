using System.Threading.Tasks.Sources;

namespace Skep.Rpc;

/// <summary>
/// Wakes a method that waits for work. The waiting method checks for work and calls <see cref="Arm"/> under one lock. The other side adds work under the same lock, and
/// calls <see cref="Set"/> after it. Waiting allocates no objects, because thousands of engines wait for each message and each report.
/// </summary>
/// <param name="elsewhere">True: the waiting method continues on another thread. False: it continues inside <see cref="Set"/>, whose caller must then hold no lock.</param>
internal sealed class Wakeup(bool elsewhere) : IValueTaskSource
{
    private readonly Lock _lock = new();
    private ManualResetValueTaskSourceCore<bool> _set = new() { RunContinuationsAsynchronously = elsewhere };
    private bool _isArmed;

    /// <summary>Returns a task that the next <see cref="Set"/> completes. Only one method may wait at a time.</summary>
    public ValueTask Arm()
    {
        lock (_lock)
        {
            _set.Reset();
            _isArmed = true;
            return new ValueTask(this, _set.Version);
        }
    }

    /// <summary>Wakes the waiting method; does nothing when there is none.</summary>
    public void Set()
    {
        lock (_lock)
        {
            if (!_isArmed)
                return;
            _isArmed = false;
        }
        _set.SetResult(true);
    }

    void IValueTaskSource.GetResult(short token) => _set.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _set.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _set.OnCompleted(continuation, state, token, flags);
}
