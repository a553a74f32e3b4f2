namespace Skep.State;

/// <summary>Wakes one waiting caller, which then looks for work. Several signals before it looks count as one.</summary>
/// <remarks>The signal needs no disposal, so it may be set while its owner ends.</remarks>
public sealed class Signal
{
    private TaskCompletionSource _set = New();

    public void Set() => Volatile.Read(ref _set).TrySetResult();

    /// <summary>Completes at once if the signal was set since the last wait.</summary>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        using (cancellation.UnsafeRegister(static signal => ((Signal)signal!).Set(), this))
            await Volatile.Read(ref _set).Task;
        cancellation.ThrowIfCancellationRequested();
        // A signal before this line is lost, but the caller looks for work after it, and finds the cause.
        Volatile.Write(ref _set, New());
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
