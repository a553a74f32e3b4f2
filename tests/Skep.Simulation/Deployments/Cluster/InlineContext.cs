using Skep.Simulation.Engine;

namespace Skep.Simulation.Deployments.Cluster;

/// <summary>
/// Keeps code that uses ConfigureAwait(false), such as HttpClient and the API handlers, on the simulation's thread.
/// .NET continues such code inline only where no scheduler is visible, so this context hides the event loop.
/// </summary>
internal sealed class InlineContext(EventLoop loop) : SynchronizationContext
{
    public override void Post(SendOrPostCallback d, object? state) => Run(() => d(state));

    public void Run(Action action) =>
        Task.Factory.StartNew(() => Guard(action), CancellationToken.None, TaskCreationOptions.HideScheduler, loop);

    /// <summary>Runs ordinary code on the event loop, for a caller that uses ConfigureAwait(false).</summary>
    public Task<T> CallLoopAsync<T>(Func<Task<T>> call)
    {
        var done = new TaskCompletionSource<T>();
        loop.Start(async () =>
        {
            var task = call();
            await Task.WhenAny(task);
            Run(() => done.SetFromTask(task));
        });
        return done.Task;
    }

    /// <summary>Runs code that uses ConfigureAwait(false), for a caller on the event loop.</summary>
    public Task<T> CallInlineAsync<T>(Func<Task<T>> call)
    {
        var done = new TaskCompletionSource<T>();
        Run(() =>
        {
            var task = call();
            if (task.IsCompleted)
                done.SetFromTask(task);
            else
                task.GetAwaiter().OnCompleted(() => done.SetFromTask(task));
        });
        return done.Task;
    }

    private void Guard(Action action)
    {
        try
        {
            action();
        }
        catch (Exception e)
        {
            loop.Fail("no exceptions", e.ToString());
        }
    }
}
