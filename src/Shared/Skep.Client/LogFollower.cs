using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Skep.Client.Objects;

namespace Skep.Client;

/// <summary>Follows a log through the loss of its manager. <see cref="LogCursor"/> decides what to ask for, and what is new.</summary>
/// <param name="open">Sends a request, and returns its lines.</param>
internal sealed class LogFollower(
    DockerApi api, LogRequest request, Func<LogRequest, CancellationToken, Task<IAsyncEnumerable<LogLine>>> open, TimeProvider clock)
{
    private const int MaxWaiting = 256;

    /// <summary>A connection that ends sooner belongs to the outage before it, and so to that outage's deadline.</summary>
    private static readonly TimeSpan MinLife = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The nodes of a lost manager have registered again by then. Managers of 0.4.0 do not send the earlier lines of a
    /// node that has returned to the restarted manager, so the log is requested once more.
    /// </summary>
    private static readonly TimeSpan RecheckDelay = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan HistoryTimeout = TimeSpan.FromSeconds(5);

    private readonly (DateTimeOffset Time, long Timestamp) _start = (clock.GetUtcNow(), clock.GetTimestamp());
    private readonly LogCursor _cursor = new(request, clock.GetUtcNow());
    private readonly Channel<LogLine> _lines = Channel.CreateBounded<LogLine>(MaxWaiting);
    private Task<List<LogLine>> _history = Task.FromResult<List<LogLine>>([]);
    private Ending? _last;
    private bool _needsRecheck;

    private enum Ending
    {
        Lost,
        Closed,
    }

    private DateTimeOffset Now => _start.Time + clock.GetElapsedTime(_start.Timestamp);

    public async IAsyncEnumerable<LogLine> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        if (request.Tail == 0)
            _history = ReadLastLinesAsync(end.Token);
        var following = FollowAsync(end.Token);
        try
        {
            await foreach (var line in _lines.Reader.ReadAllAsync(cancellation))
                yield return line;
            await following;
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAny(Task.WhenAll(following, _history));
        }
    }

    private async Task FollowAsync(CancellationToken cancellation)
    {
        try
        {
            while (true)
                await api.RetryAsync(() => ReadConnectionAsync(cancellation), cancellation);
        }
        finally
        {
            _lines.Writer.Complete();
        }
    }

    /// <exception cref="DockerConnectionException">The manager has ended the stream at once.</exception>
    private async Task ReadConnectionAsync(CancellationToken cancellation)
    {
        var next = request;
        if (_last is { } ending)
        {
            (await _history).ForEach(_cursor.Skip);
            next = _cursor.Resume(Now, isAfterOutage: ending == Ending.Lost);
        }
        using var recheck = new CancellationTokenSource(Timeout.InfiniteTimeSpan, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, recheck.Token);
        var lines = await open(next, either.Token);
        if (_needsRecheck)
            recheck.CancelAfter(RecheckDelay);
        var (openedAt, reason) = (Now, "the manager closed the log stream");
        try
        {
            await foreach (var line in lines)
            {
                var kind = _cursor.Read(line, Now);
                if (kind == LogLineKind.AfterGap)
                {
                    _last = Ending.Closed;
                    return;
                }
                if (kind == LogLineKind.New)
                    await _lines.Writer.WriteAsync(line, cancellation);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or IOException && recheck.IsCancellationRequested)
        {
            (_last, _needsRecheck) = (Ending.Closed, false);
            return;
        }
        catch (Exception e) when (e is IOException or IncompleteLogException)
        {
            // A followed log has no end, so an error in it says that its manager is shutting down, or is not ready.
            reason = $"{reason} ({e.Message.TrimEnd('.')})";
        }
        cancellation.ThrowIfCancellationRequested();
        (_last, _needsRecheck) = (Ending.Lost, true);
        if (Now - openedAt < MinLife)
            throw new DockerConnectionException($"{reason}. Run the command again; --since skips what you have seen", isRefused: false);
    }

    /// <summary>With a tail of 0, only these lines tell where each task's log ended, by its node's clock.</summary>
    private async Task<List<LogLine>> ReadLastLinesAsync(CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(HistoryTimeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        var lines = new List<LogLine>();
        try
        {
            await foreach (var line in await open(request with { Follows = false, Tail = 1 }, either.Token))
                lines.Add(line);
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
        {
            // After an outage, the other tasks then show some older lines too.
        }
        return lines;
    }
}
