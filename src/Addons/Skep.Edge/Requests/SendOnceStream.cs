using System.Net.Security;
using System.Runtime.CompilerServices;

namespace Skep.Edge.Requests;

/// <summary>
/// The plain text of an HTTP/1.1 connection to a task. If that ends in place of a response, .NET assumes an idle timeout
/// and silently sends the request again. This stream fails instead, which .NET never retries, and tells the
/// <see cref="Attempt"/> whether the request has arrived.
/// </summary>
/// <param name="plain">A <see cref="TaskStream"/>, or TLS on one.</param>
internal sealed class SendOnceStream(Stream plain) : SequentialStream(FileAccess.ReadWrite)
{
    private readonly TaskStream _tcp = (TaskStream)(plain is SslStream tls ? InnerStreamOf(tls) : plain);

    /// <summary>.NET reads ahead, so the end of the stream can coincide with the beginning of a request.</summary>
    private readonly Lock _lock = new();

    private Attempt? _attempt;
    private long _writtenBefore;
    private bool _awaitsResponse;
    private bool _hasEnded;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        Attempt.Current is { } attempt && attempt != _attempt && !TryBegin(attempt)
            ? ValueTask.FromException(NoResponse())
            : plain.WriteAsync(buffer, cancellationToken);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = await plain.ReadAsync(buffer, cancellationToken);
        if (count > 0)
            _awaitsResponse = false;
        else if (!buffer.IsEmpty)
            End();
        return count;
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => plain.FlushAsync(cancellationToken);

    public override void Flush() => plain.Flush();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            plain.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>The property is documented, but protected.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_InnerStream")]
    private static extern Stream InnerStreamOf(AuthenticatedStream stream);

    private static IOException NoResponse() => new("the task closed the connection without a response");

    private bool TryBegin(Attempt attempt)
    {
        lock (_lock)
        {
            if (_hasEnded)
                attempt.WasTooLate = true;
            else
                (_attempt, _writtenBefore, _awaitsResponse) = (attempt, _tcp.Written, true);
            return !_hasEnded;
        }
    }

    private void End()
    {
        lock (_lock)
        {
            _hasEnded = true;
            if (!_awaitsResponse)
                return;
            _attempt!.WasTooLate = _tcp.WasClosedWithin(_writtenBefore);
            throw NoResponse();
        }
    }
}
