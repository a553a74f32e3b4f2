using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Skep.Leader.Errands;

/// <summary>Runs one errand again and again: when it asked for it, when a change wakes it, and after a failure with pauses that grow.</summary>
internal sealed class ErrandLoop(IErrand errand, StateStore store, Func<Input, CancellationToken, Task<object?>> submit, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(5);

    private readonly Channel<None> _news = Channel.CreateBounded<None>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    public ErrandStatus Status { get; private set; } = new(errand.Name, "", 0, "", null);

    public void Note(IReadOnlyList<Change> changes)
    {
        // Every change is passed on, because an errand may take notes of them.
        var isWoken = changes.Count == 0;
        for (var i = 0; i < changes.Count; i++)
            isWoken |= errand.IsWokenBy(changes[i]);
        if (isWoken)
            _news.Writer.TryWrite(default);
    }

    public async Task RunAsync(CancellationToken ending)
    {
        while (!ending.IsCancellationRequested)
        {
            if (await TryAsync(ending) is { } next)
                await NewsAsync(next, ending);
            else
                await Pause.ForAsync(PauseAfter(Status.Failures), time, ending); // many changes would be many attempts
        }
    }

    /// <returns>When to run again; null after a failure.</returns>
    private async Task<TimeSpan?> TryAsync(CancellationToken ending)
    {
        var (began, told) = (time.GetTimestamp(), "");
        try
        {
            var run = new ErrandRun(errand.Name, store, submit, progress => Status = Status with { Progress = told = progress }, ending);
            var next = await errand.RunAsync(run);
            if (run.Failure is not var (reason, isNew))
                Status = new(errand.Name, told, 0, "", null);
            else if (isNew || Status.Failures == 0)
                CountFailure(reason);
            return next;
        }
        catch (LeadershipLostException)
        {
            // The term is over, and the next leader goes on.
            return FirstPause;
        }
        catch (Exception e) when (!ending.IsCancellationRequested)
        {
            CountFailure(e.Message);
            // What is nobody's refusal is a fault in the errand: whoever runs it tells of it.
            if (e is not (ErrandException or ControlException))
                throw;
            logger.ErrandFailed(ErrandStatus.PurposeOf(errand.Name), e.Message, PauseAfter(Status.Failures).TotalSeconds);
            return null;
        }
        finally
        {
            ErrandMetrics.Seconds.Record(time.GetElapsedTime(began).TotalSeconds, new KeyValuePair<string, object?>("errand", errand.Name));
        }
    }

    private void CountFailure(string reason)
    {
        Status = new(errand.Name, "", Status.Failures + 1, reason, Status.FailsSince ?? time.GetUtcNow());
        ErrandMetrics.Failures.Add(1, new KeyValuePair<string, object?>("errand", errand.Name));
    }

    private static TimeSpan PauseAfter(int failures) => failures > 9 ? LongestPause : FirstPause * Math.Min(1 << (failures - 1), LongestPause / FirstPause);

    private async Task NewsAsync(TimeSpan wait, CancellationToken ending)
    {
        using var timeout = new CancellationTokenSource(wait, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ending);
        try
        {
            await _news.Reader.ReadAsync(ended.Token);
        }
        catch (OperationCanceledException)
        {
            // The wait is over.
        }
    }
}
