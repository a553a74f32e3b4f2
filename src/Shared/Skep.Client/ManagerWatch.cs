namespace Skep.Client;

/// <summary>
/// Watches the manager in use, for work that cannot move to another one: a build on its engine, a container that relays
/// a connection, or a push through it. Such work fails in many ways with its manager, or hangs, and must begin again.
/// </summary>
/// <remarks>A connection without an address, as in a simulation, is not watched.</remarks>
public sealed class ManagerWatch : IDisposable
{
    /// <summary>Shorter than a restart of skepd.</summary>
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private readonly DockerApi _cluster;
    private readonly CancellationTokenSource _lost = new(), _disposed = new();
    private readonly Task _watching;
    private volatile bool _wasInterrupted;

    public ManagerWatch(DockerApi cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        (_cluster, Api) = (cluster, cluster.OnThisManager(_lost.Token));
        _watching = Api.Endpoint is null ? Task.CompletedTask : WatchAsync(_disposed.Token);
    }

    /// <summary>Reaches only this manager. Its requests fail at once when the manager is lost.</summary>
    public DockerApi Api { get; }

    /// <summary>Cancelled when the manager does not answer, and another one has taken over.</summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>Repeats idempotent work under the connection's policy, each time with the manager that is then in use.</summary>
    public static Task<T> RetryAsync<T>(DockerApi cluster, Func<CancellationToken, Task<T>> work, CancellationToken cancellation) =>
        cluster.RetryAsync(async () =>
        {
            using var watch = new ManagerWatch(cluster);
            return await watch.RunAsync(work, cancellation);
        }, cancellation);

    /// <param name="work">Its token is also cancelled when the manager is lost.</param>
    /// <exception cref="DockerConnectionException">The work has failed, and its manager was interrupted.</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(work);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, Lost);
        try
        {
            return await work(either.Token);
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException
            && !cancellation.IsCancellationRequested && Api.Endpoint is not null)
        {
            if (!RetryPolicy.IsOutage(e) && !await WasInterruptedAsync(cancellation))
                throw;
            // Otherwise the next attempt would begin with the lost manager.
            await ChooseManagerAsync(cancellation);
            if (RetryPolicy.IsOutage(e))
                throw;
            throw Outage(e is OperationCanceledException ? null : e.Message);
        }
    }

    /// <summary>Whether the manager has failed to answer, or was replaced, since the watch began. Ask it after a failure.</summary>
    public async Task<bool> WasInterruptedAsync(CancellationToken cancellation) =>
        Api.Endpoint is not null && (_wasInterrupted || _cluster.Endpoint != Api.Endpoint || !await AnswersAsync(cancellation));

    /// <summary>A connection through this manager that fails when the manager is lost. It disposes the watch.</summary>
    public Stream Guard(Stream connection) => new GuardedStream(this, connection);

    public DockerConnectionException Outage(string? effect) => new(
        $"the connection to the manager at {Api.Endpoint?.Address} was lost{(effect is null ? "" : $": {effect}")}", isRefused: false);

    public void Dispose()
    {
        if (!_watching.IsCompleted)
            _disposed.Cancel();
    }

    private async Task WatchAsync(CancellationToken disposed)
    {
        while (!_lost.IsCancellationRequested && !disposed.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(ProbeInterval, disposed);
                if (await AnswersAsync(disposed))
                    continue;
                _wasInterrupted = true;
                // A manager that is only busy stays in use.
                if (_cluster.Endpoint == Api.Endpoint)
                    await ChooseManagerAsync(disposed);
            }
            catch (Exception e) when (e is CommandException or OperationCanceledException or ObjectDisposedException)
            {
                // No manager answers, or the work has ended.
            }
            if (!disposed.IsCancellationRequested && _cluster.Endpoint != Api.Endpoint)
                await _lost.CancelAsync();
        }
    }

    /// <summary>The connection changes its manager only when one of its own requests fails.</summary>
    private Task<byte[]> ChooseManagerAsync(CancellationToken cancellation) => _cluster.ReadBytesAsync("/version", cancellation);

    private async Task<bool> AnswersAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ProbeTimeout);
        try
        {
            await Api.VersionAsync(limit.Token);
            return true;
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return e is CommandException && !RetryPolicy.IsOutage(e);
        }
    }

    private sealed class GuardedStream(ManagerWatch watch, Stream connection) : SequentialStream(FileAccess.ReadWrite)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = 0;
            await UntilLostAsync(async stop => count = await connection.ReadAsync(buffer, stop), cancellationToken);
            return count;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            UntilLostAsync(stop => connection.WriteAsync(buffer, stop), cancellationToken);

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                watch.Dispose();
                connection.Dispose();
            }
            base.Dispose(disposing);
        }

        private async ValueTask UntilLostAsync(Func<CancellationToken, ValueTask> transfer, CancellationToken cancellation)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, watch.Lost);
            try
            {
                await transfer(either.Token);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw new IOException("its manager has stopped responding", watch.Outage(effect: null));
            }
        }
    }
}
