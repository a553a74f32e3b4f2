using Skep.Rpc;
using Xunit;

namespace Skep.UnitTests.Rpc;

public sealed class OwnThreadTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private readonly OwnThread _loop = new("test");

    [Fact]
    public async Task What_is_queued_runs_in_order_on_one_thread_of_its_own()
    {
        var ran = new List<(int Number, Thread Thread)>();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => QueueAsync(() => ran.Add((i, Thread.CurrentThread))))).WaitAsync(Limit);
        Assert.Equal(Enumerable.Range(0, 100), ran.Select(one => one.Number));
        var thread = Assert.Single(ran.Select(one => one.Thread).Distinct());
        Assert.False(thread.IsThreadPoolThread);
        Assert.True(thread.IsBackground);
    }

    [Fact]
    public async Task An_await_resumes_on_the_same_thread()
    {
        var thread = await ThreadAsync();
        await StartAsync(async () =>
        {
            await Task.Delay(1);
            Assert.Same(thread, Thread.CurrentThread);
            // Ended by another thread.
            var elsewhere = new TaskCompletionSource();
            ThreadPool.UnsafeQueueUserWorkItem(_ => elsewhere.SetResult(), null);
            await elsewhere.Task;
            Assert.Same(thread, Thread.CurrentThread);
        }).WaitAsync(Limit);
    }

    [Fact]
    public async Task A_synchronous_task_is_not_inlined_on_the_callers_thread()
    {
        var thread = await ThreadAsync();
        Thread? ranOn = null;
        new Task(() => ranOn = Thread.CurrentThread).RunSynchronously(_loop);
        Assert.Same(thread, ranOn);
    }

    [Fact]
    public async Task A_failed_task_does_not_end_the_thread()
    {
        var thread = await ThreadAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => QueueAsync(() => throw new InvalidOperationException()).WaitAsync(Limit));
        Assert.Same(thread, await ThreadAsync());
    }

    [Fact]
    public async Task What_was_queued_before_its_end_is_still_run_and_then_the_thread_ends()
    {
        var thread = await ThreadAsync();
        using var gate = new ManualResetEventSlim();
        var busy = QueueAsync(gate.Wait);
        var queued = ThreadAsync();
        _loop.Dispose();
        Assert.False(queued.IsCompleted);
        gate.Set();
        await busy.WaitAsync(Limit);
        Assert.Same(thread, await queued);
        Assert.True(thread.Join(Limit));
    }

    [Fact]
    public async Task An_await_resumes_on_the_thread_pool_after_disposal()
    {
        var awaited = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Thread? wentOnAt = null;
        var goesOn = StartAsync(async () =>
        {
            await awaited.Task;
            wentOnAt = Thread.CurrentThread;
        });
        // In order: by now the other one awaits.
        await ThreadAsync();
        _loop.Dispose();
        awaited.SetResult();
        await goesOn.WaitAsync(Limit);
        Assert.True(wentOnAt!.IsThreadPoolThread);
    }

    public void Dispose() => _loop.Dispose();

    private Task StartAsync(Func<Task> action) => Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.None, _loop).Unwrap();

    private Task QueueAsync(Action action) => Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.None, _loop);

    /// <summary>Where it runs.</summary>
    private Task<Thread> ThreadAsync() => Task.Factory.StartNew(() => Thread.CurrentThread, CancellationToken.None, TaskCreationOptions.None, _loop).WaitAsync(Limit);
}
