namespace Skep.Stacks;

/// <summary>Runs work one at a time, in the order of the calls. Unlike SemaphoreSlim, it stays on a simulation's thread.</summary>
public sealed class AsyncLock
{
    private Task _last = Task.CompletedTask;

    public async Task RunAsync(Func<Task> work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _last, done.Task);
        try
        {
            await work();
        }
        finally
        {
            done.SetResult();
        }
    }
}
