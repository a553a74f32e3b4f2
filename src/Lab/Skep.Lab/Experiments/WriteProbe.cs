using System.Collections.Concurrent;

namespace Skep.Lab.Experiments;

/// <summary>A client that creates services without replicas, one after the other, and records which were acknowledged and when.</summary>
/// <param name="clock">Returns the seconds since the experiment began.</param>
internal sealed class WriteProbe(Func<double> clock)
{
    private const string Prefix = "write";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(5);

    /// <summary>The time limit of a write: longer than any fail-over should take, and short enough that a hanging call does not decide the result.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<Write> _acknowledged = [];
    private int _sent;

    public int Acknowledged => _acknowledged.Count;

    /// <summary>Writes until it is cancelled.</summary>
    /// <param name="manager">Returns the manager to ask. It is called for each write.</param>
    public async Task RunAsync(Func<SwarmApi> manager, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            await TryWriteAsync(manager(), cancellation);
            await Task.Delay(Pause, CancellationToken.None);
        }
    }

    /// <summary>
    /// Writes from now on until one write is acknowledged. <see cref="RunAsync"/> alone would add its pause, and the rest of
    /// the write that is under way, to the time of a failover.
    /// </summary>
    public async Task ResumeAsync(Func<SwarmApi> manager, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested && !await TryWriteAsync(manager(), cancellation))
            await Task.Delay(RetryPause, CancellationToken.None);
    }

    /// <summary>The seconds from a moment to the first acknowledgement of a write that was sent after it; null when there was none.</summary>
    public double? FirstAfter(double moment) =>
        _acknowledged.Where(w => w.SentAt > moment).Select(w => (double?)(w.AcknowledgedAt - moment)).Min();

    /// <summary>The acknowledged services that are not among these.</summary>
    public IReadOnlyList<string> Missing(IReadOnlyDictionary<string, long> services) =>
        [.. _acknowledged.Select(w => w.Service).Where(name => !services.ContainsKey(name))];

    private async Task<bool> TryWriteAsync(SwarmApi manager, CancellationToken cancellation)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(Patience);
        var (service, sentAt) = (SwarmApi.Numbered(Prefix, Interlocked.Increment(ref _sent)), clock());
        try
        {
            await manager.CreateServiceAsync(service, replicas: 0, patience.Token);
            _acknowledged.Enqueue(new(service, sentAt, clock()));
            return true;
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            return false;
        }
    }

    private sealed record Write(string Service, double SentAt, double AcknowledgedAt);
}
