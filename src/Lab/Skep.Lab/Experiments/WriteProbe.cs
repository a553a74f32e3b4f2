using System.Collections.Concurrent;

namespace Skep.Lab.Experiments;

/// <summary>A client that creates services without replicas, one after the other, and records which were acknowledged and when.</summary>
/// <param name="clock">Returns the seconds since the experiment began.</param>
internal sealed class WriteProbe(Func<double> clock)
{
    private const string Prefix = "write";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>The time limit of a write: longer than any fail-over should take, and short enough that a hanging call does not decide the result.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<Write> _acknowledged = [];

    public int Acknowledged => _acknowledged.Count;

    /// <summary>Writes until it is cancelled.</summary>
    /// <param name="manager">Returns the manager to ask. It is called for each write.</param>
    public async Task RunAsync(Func<SwarmApi> manager, CancellationToken cancellation)
    {
        for (var number = 1; !cancellation.IsCancellationRequested; number++)
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            patience.CancelAfter(Patience);
            var write = new Write(SwarmApi.Numbered(Prefix, number), clock(), 0);
            try
            {
                await manager().CreateServiceAsync(write.Service, replicas: 0, patience.Token);
                _acknowledged.Enqueue(write with { AcknowledgedAt = clock() });
                await Task.Delay(Pause, cancellation);
            }
            catch (CommandException)
            {
                // The write was not acknowledged. The next one shows when writes work again.
                await Task.Delay(Pause, CancellationToken.None);
            }
            catch (OperationCanceledException)
            {
                // The probe was cancelled, or no answer came in time.
            }
        }
    }

    /// <summary>The seconds from a moment to the first acknowledgement of a write that was sent after it; null when there was none.</summary>
    public double? FirstAfter(double moment) =>
        _acknowledged.Where(w => w.SentAt > moment).Select(w => (double?)(w.AcknowledgedAt - moment)).FirstOrDefault();

    /// <summary>The acknowledged services that are not among these.</summary>
    public IReadOnlyList<string> Missing(IReadOnlyDictionary<string, long> services) =>
        [.. _acknowledged.Select(w => w.Service).Where(name => !services.ContainsKey(name))];

    private sealed record Write(string Service, double SentAt, double AcknowledgedAt);
}
