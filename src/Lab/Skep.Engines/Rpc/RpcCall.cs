using System.Threading.Tasks.Sources;
using Google.Protobuf;
using Skep.Rpc;
using ClusterChannel = Skep.Wire.ClusterChannel;

namespace Skep.Engines.Rpc;

/// <summary>A call on a <see cref="ManagerConnection"/>. The connection gives it the bytes of the answer, then tells it the end.</summary>
internal abstract class RpcCall : MessageReader
{
    /// <summary>The stream's number on its connection; 0 before the call has begun.</summary>
    public int Stream { get; set; }

    /// <summary>How many bytes may still be sent. Only the connection uses this.</summary>
    public long SendWindow { get; set; }

    /// <summary>The part of the request that could not be sent yet. Only the connection uses this.</summary>
    public ReadOnlyMemory<byte> Unsent { get; set; }

    /// <summary>How many bytes were received since the peer last got a larger window. Only the connection uses this.</summary>
    public int Received { get; set; }

    protected override int MaxMessageBytes => ClusterChannel.MaxMessageBytes;

    /// <summary>The connection calls this when nothing more comes.</summary>
    /// <param name="error">Null when the call succeeded.</param>
    public void End(RpcException? error)
    {
        Forget();
        Ended(error);
    }

    protected abstract void Ended(RpcException? error);
}

/// <summary>A call with one answer. After that, the same object can be used for the next call, on the same connection or another.</summary>
internal sealed class UnaryCall<T>(MessageParser<T> parser) : RpcCall, IValueTaskSource<T>
    where T : class, IMessage<T>
{
    private readonly MessageParser<T> _parser = parser.WithDiscardUnknownFields(true);
    // The awaiting method continues on the connection's reading thread, so that each answer wakes one thread less.
    private ManualResetValueTaskSourceCore<T> _answer;
    private T? _message;

    /// <exception cref="RpcException">The peer refused, or the connection is broken.</exception>
    public ValueTask<T> InvokeAsync(ManagerConnection connection, string path, IMessage request)
    {
        _answer.Reset();
        _message = null;
        var answer = new ValueTask<T>(this, _answer.Version);
        connection.Start(this, path, request);
        return answer;
    }

    public T GetResult(short token) => _answer.GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _answer.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _answer.OnCompleted(continuation, state, token, flags);

    protected override void Message(ReadOnlyMemory<byte> message) => _message = _parser.ParseFrom(message.Span);

    protected override void Ended(RpcException? error)
    {
        if (error is null && _message is { } message)
            _answer.SetResult(message);
        else
            _answer.SetException(error ?? new RpcException(new Status(StatusCode.Internal, "there is no message in the answer")));
    }
}

/// <summary>A call with many answers, until the peer ends it. The method that awaits them continues on its own scheduler.</summary>
internal sealed class StreamingCall<T>(MessageParser<T> parser) : RpcCall
    where T : class, IMessage<T>
{
    private readonly Lock _lock = new();
    private readonly Queue<byte[]> _messages = [];
    private readonly MessageParser<T> _parser = parser.WithDiscardUnknownFields(true);
    private readonly Wakeup _news = new(elsewhere: false);
    private bool _hasEnded;
    private RpcException? _error;

    public T Current { get; private set; } = null!;

    /// <summary>Waits for the next answer. Returns false when the peer has ended the call without an error. One caller at a time.</summary>
    /// <exception cref="RpcException">The peer ended the call with an error, or the connection is broken.</exception>
    public async ValueTask<bool> MoveNextAsync()
    {
        while (true)
        {
            ValueTask news;
            lock (_lock)
            {
                if (_messages.TryDequeue(out var message))
                {
                    Current = _parser.ParseFrom(message);
                    return true;
                }
                if (_hasEnded)
                    return _error is null ? false : throw _error;
                news = _news.Arm();
            }
            await news;
        }
    }

    protected override void Message(ReadOnlyMemory<byte> message)
    {
        // MoveNextAsync parses the message, because the connection's reader must go on with other calls.
        var copy = message.ToArray();
        lock (_lock)
            _messages.Enqueue(copy);
        _news.Set();
    }

    protected override void Ended(RpcException? error)
    {
        lock (_lock)
            (_hasEnded, _error) = (true, error);
        _news.Set();
    }
}
