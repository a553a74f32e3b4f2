namespace Skep.Manager.Life;

/// <summary>Runs changes one at a time, in the order in which they were requested.</summary>
public sealed class OneAtATime
{
    private readonly Lock _lock = new();
    private Task _last = Task.CompletedTask;

    /// <param name="change">Runs when all earlier changes have ended.</param>
    public async Task<T> DoAsync<T>(Func<Task<T>> change, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(change);
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task before;
        lock (_lock)
            (before, _last) = (_last, done.Task);
        try
        {
            await before.OrCancelledAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            // The next change must still wait for the one before.
            _ = before.ContinueWith(_ => done.SetResult(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Current);
            throw;
        }
        try
        {
            return await change();
        }
        finally
        {
            done.SetResult();
        }
    }

    /// <summary>Completes when no change is under way, or when it is cancelled.</summary>
    public async Task RestAsync(CancellationToken cancellation)
    {
        try
        {
            await _last.OrCancelledAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            // The change goes on by itself.
        }
    }
}
