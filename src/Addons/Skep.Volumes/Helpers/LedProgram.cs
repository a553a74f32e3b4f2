using System.Diagnostics;

namespace Skep.Volumes.Helpers;

/// <summary>A program beside the data, which does what the operator's skep says until that ends.</summary>
internal abstract class LedProgram(Stream leader)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly Lock _writing = new();
    private long _told;

    /// <summary>Does one thing, and says what came of it.</summary>
    /// <exception cref="IOException">It cannot be done.</exception>
    protected abstract string Do(string task);

    /// <summary>Whether it must come to its end once it has begun.</summary>
    protected virtual bool IsWhole(string task) => false;

    /// <param name="words">What the leader says.</param>
    /// <param name="next">Its first line.</param>
    public async Task RunAsync(StreamReader words, Task<string?> next, CancellationToken cancellation)
    {
        while (await next is { } line)
        {
            next = words.ReadLineAsync(cancellation).AsTask();
            var work = Task.Factory.StartNew(() => Do(line), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            // With a leader who was cut off, the work ends too.
            if (!IsWhole(line) && await Task.WhenAny((Task)work, next) == next && await next is null)
                return;
            try
            {
                Say($"{Leader.Done} {await work}".TrimEnd());
            }
            catch (IOException e)
            {
                Say($"{Leader.Fault} {(e is EndOfStreamException ? "the node that has the data was lost" : e.Message.ReplaceLineEndings(" "))}");
            }
        }
    }

    protected void Tell(long done, long total)
    {
        lock (_writing)
        {
            if (_told != 0 && Stopwatch.GetElapsedTime(_told) < Pause)
                return;
            _told = Stopwatch.GetTimestamp();
            Say(string.Create(CultureInfo.InvariantCulture, $"{Leader.Progress} {done} {total}"));
        }
    }

    private void Say(string line)
    {
        lock (_writing)
            leader.Write(Encoding.UTF8.GetBytes(line + "\n"));
    }
}
