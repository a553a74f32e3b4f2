using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Skep.Work;

namespace Skep.Client;

/// <summary>
/// Puts the lines of many tasks into the order of their times. Managers pass on what each engine sends, as it comes. Lines are held back until all have come; those of a log
/// that goes on, until nothing more comes for a moment.
/// </summary>
public static class LogOrder
{
    /// <summary>In bytes. When more is held back, the older half is let go.</summary>
    private const int MostHeld = 64 << 20;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>A log that never pauses is shown after this time.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    /// <param name="lines">With their times.</param>
    /// <param name="goesOn">Whether new lines follow those that were printed already.</param>
    public static async IAsyncEnumerable<LogLine> SortAsync(IAsyncEnumerable<LogLine> lines, bool goesOn, TimeProvider time, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var source = lines.GetAsyncEnumerator(end.Token);
        var next = Task.FromResult(true);
        try
        {
            var held = new List<LogLine>();
            var bytes = 0L;
            var since = time.GetTimestamp();
            ExceptionDispatchInfo? failure = null;
            while (true)
            {
                next = source.MoveNextAsync().AsTask();
                if (goesOn && held.Count > 0 && (time.GetElapsedTime(since) >= LongestWait || !await next.EndsWithinAsync(Pause, time)))
                {
                    foreach (var line in Take(held, held.Count))
                        yield return line;
                    bytes = 0;
                }
                try
                {
                    if (!await next)
                        break;
                }
                catch (Exception e)
                {
                    // What came before is shown first.
                    failure = ExceptionDispatchInfo.Capture(e);
                    break;
                }
                if (held.Count == 0)
                    since = time.GetTimestamp();
                held.Add(source.Current);
                bytes += source.Current.Text.Length;
                if (bytes < MostHeld)
                    continue;
                foreach (var line in Take(held, (held.Count / 2) + 1))
                {
                    bytes -= line.Text.Length;
                    yield return line;
                }
            }
            foreach (var line in Take(held, held.Count))
                yield return line;
            failure?.Throw();
        }
        finally
        {
            // The reader may leave while a line is awaited.
            await end.CancelAsync();
            await next.ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
            await source.DisposeAsync();
        }
    }

    /// <summary>Removes the oldest lines. Lines of one task keep their order, since a sort by time alone could exchange those of one moment.</summary>
    private static List<LogLine> Take(List<LogLine> held, int count)
    {
        var sorted = held.OrderBy(line => line.Time, StringComparer.Ordinal).ToList();
        held.Clear();
        held.AddRange(sorted.Skip(count));
        return sorted[..count];
    }
}
