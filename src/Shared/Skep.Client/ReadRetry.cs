namespace Skep.Client;

/// <summary>Repeats reads while a manager restarts, or the managers elect a leader.</summary>
/// <param name="report">Gets the reason of each retry.</param>
public sealed class ReadRetry(TimeProvider clock, Action<string> report)
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(15);

    public TimeSpan Timeout { get; init; } = DefaultTimeout;

    internal async Task<T> RunAsync<T>(Func<Task<T>> read, CancellationToken cancellation)
    {
        for (var poller = new Poller(clock) { Interval = TimeSpan.FromSeconds(1) }; ; await poller.NextAsync(cancellation))
        {
            try
            {
                return await read();
            }
            catch (CommandException e) when (e is not DockerException { Status: < 500 } && poller.Elapsed < Timeout)
            {
                // While skepd is down, its engine answers as a worker.
                report($"retrying: {(e is DockerException { Error: DockerError.NotManager } ? "the manager is down" : e.Message)}");
            }
        }
    }
}
