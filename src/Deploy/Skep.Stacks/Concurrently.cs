using System.Collections.Concurrent;
using Skep.Work;

namespace Skep.Stacks;

public static class Concurrently
{
    /// <summary>Like Parallel.ForEachAsync, but it stays on a simulation's thread. The first failure cancels the rest.</summary>
    public static async Task ForEachAsync<T>(
        IEnumerable<T> items, int limit, Func<T, CancellationToken, Task> work, CancellationToken cancellation)
    {
        var open = new ConcurrentQueue<T>(items);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await Task.WhenAll(Enumerable.Range(0, Math.Min(limit, open.Count)).Select(_ => WorkAsync()));

        async Task WorkAsync()
        {
            try
            {
                while (open.TryDequeue(out var item))
                {
                    stop.Token.ThrowIfCancellationRequested();
                    await work(item, stop.Token);
                }
            }
            catch
            {
                stop.CancelInline();
                throw;
            }
        }
    }
}
