using System.Collections.Concurrent;
using System.Diagnostics;
using Skep.Lab.Experiments;

namespace Skep.Lab.Sites;

/// <summary>Times writes, each of which creates a service without replicas, and remembers those that were acknowledged.</summary>
internal sealed class SiteWrites
{
    private const int Samples = 21;

    private static readonly TimeSpan AttemptInterval = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentQueue<string> _acknowledged = [];
    private int _sent;

    /// <returns>Null if no write succeeds.</returns>
    public async Task<double?> MedianMillisecondsAsync(SwarmApi leader, CancellationToken cancellation)
    {
        var times = new List<Point>();
        for (var sample = 0; sample < Samples; sample++)
        {
            var clock = Stopwatch.StartNew();
            if (await TryWriteAsync(leader, cancellation))
                times.Add(new(0, clock.Elapsed.TotalMilliseconds));
        }
        cancellation.ThrowIfCancellationRequested();
        return Latencies.Of(times).P50;
    }

    /// <summary>The attempts overlap, because one that was forwarded to a lost leader may hang.</summary>
    /// <returns>The time until the first acknowledgement; null if none came within the timeout.</returns>
    public async Task<TimeSpan?> RecoveryAsync(SwarmApi manager, TimeSpan timeout, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (clock, attempts) = (Stopwatch.StartNew(), new List<Task<TimeSpan?>>());
        while (clock.Elapsed < timeout && !attempts.Exists(attempt => attempt is { IsCompletedSuccessfully: true, Result: not null }))
        {
            attempts.Add(AttemptAsync());
            await Task.Delay(AttemptInterval, cancellation);
        }
        await end.CancelAsync();
        return (await Task.WhenAll(attempts)).Min();

        async Task<TimeSpan?> AttemptAsync() => await TryWriteAsync(manager, end.Token) ? clock.Elapsed : null;
    }

    public async Task<int> CountLostAsync(SwarmApi manager, CancellationToken cancellation) =>
        _acknowledged.Except((await manager.RunningAsync(cancellation)).Keys).Count();

    private async Task<bool> TryWriteAsync(SwarmApi manager, CancellationToken cancellation)
    {
        var name = SwarmApi.Numbered("write", Interlocked.Increment(ref _sent));
        try
        {
            await manager.CreateServiceAsync(name, replicas: 0, cancellation);
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            return false;
        }
        _acknowledged.Enqueue(name);
        return true;
    }
}
