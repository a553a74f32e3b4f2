namespace Skep.Leader;

/// <summary>
/// Shares one read barrier among callers that ask at about the same time, because thousands of nodes may come to a manager at once. A caller that asks while a
/// barrier runs gets the next one: the running one may have been answered before the call.
/// </summary>
internal sealed class SharedBarrier(Func<CancellationToken, Task> barrier)
{
    private readonly Lock _lock = new();
    private Task? _current;
    private Task? _next;

    /// <param name="cancellation">Ends this caller's waiting only.</param>
    public Task WaitAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_current is null)
                return (_current = RunAsync()).OrCancelledAsync(cancellation);
            return (_next ??= RunAfterAsync(_current)).OrCancelledAsync(cancellation);
        }
    }

    private async Task RunAsync()
    {
        // The barrier must not start under the lock.
        await Task.Yield();
        try
        {
            await barrier(CancellationToken.None);
        }
        finally
        {
            lock (_lock)
                (_current, _next) = (_next, null);
        }
    }

    private async Task RunAfterAsync(Task current)
    {
        await current.ContinueWith(_ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Current);
        await RunAsync();
    }
}
