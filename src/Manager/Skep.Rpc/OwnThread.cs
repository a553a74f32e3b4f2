using System.Collections.Concurrent;

namespace Skep.Rpc;

/// <summary>
/// Runs tasks on a thread of their own, one after the other. In the thread pool, each of them would wait behind the calls of thousands of engines, or those
/// calls behind it.
/// </summary>
public sealed class OwnThread : TaskScheduler, IDisposable
{
    private readonly BlockingCollection<Task> _ready = [];

    /// <param name="name">The thread's name in ps and top; up to 15 characters.</param>
    public OwnThread(string name) => new Thread(Run) { IsBackground = true, Name = name }.Start();

    public override int MaximumConcurrencyLevel => 1;

    /// <summary>Ends the thread after it has run the queued tasks.</summary>
    public void Dispose() => _ready.CompleteAdding();

    protected override void QueueTask(Task task)
    {
        ArgumentNullException.ThrowIfNull(task);
        try
        {
            _ready.Add(task);
        }
        catch (InvalidOperationException)
        {
            // The thread has ended, so the thread pool runs the task.
            ThreadPool.UnsafeQueueUserWorkItem(_ => TryExecuteTask(task), null);
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks() => [.. _ready];

    private void Run()
    {
        foreach (var task in _ready.GetConsumingEnumerable())
            TryExecuteTask(task);
    }
}
