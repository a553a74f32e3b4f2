namespace Skep.Work;

/// <summary>
/// Waiting that stays on the caller's scheduler, as a plain await does: the thread pool in a daemon, the single thread in a simulation. <c>Task.WaitAsync</c>,
/// <c>SemaphoreSlim</c> and <c>Task.Run</c> may continue on another one.
/// </summary>
public static class Waiting
{
    /// <summary>Waits for a task until the cancellation. The task itself continues.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled before the task completed.</exception>
    public static async Task<T> OrCancelledAsync<T>(this Task<T> task, CancellationToken cancellation)
    {
        await ((Task)task).OrCancelledAsync(cancellation);
        return await task;
    }

    /// <inheritdoc cref="OrCancelledAsync{T}"/>
    public static async Task OrCancelledAsync(this Task task, CancellationToken cancellation)
    {
        if (cancellation.CanBeCanceled && !task.IsCompleted)
        {
            var first = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var cancelled = cancellation.UnsafeRegister(static (first, token) => ((TaskCompletionSource)first!).TrySetCanceled(token), first);
            _ = task.ContinueWith(static (_, first) => ((TaskCompletionSource)first!).TrySetResult(), first, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Current);
            await first.Task;
        }
        await task;
    }

    /// <summary>Whether a task ends before the timeout. The task itself continues.</summary>
    public static async Task<bool> EndsWithinAsync(this Task task, TimeSpan timeout, TimeProvider time)
    {
        if (task.IsCompleted)
            return true;
        var due = new TaskCompletionSource();
        using var timer = time.CreateTimer(_ => due.TrySetResult(), null, timeout, Timeout.InfiniteTimeSpan);
        return await Task.WhenAny(task, due.Task) == task;
    }

    /// <summary>CancelAsync runs the callbacks on the thread pool, which simulated code must not use.</summary>
    public static void CancelInline(this CancellationTokenSource source)
    {
        ArgumentNullException.ThrowIfNull(source);
        source.Cancel();
    }
}
