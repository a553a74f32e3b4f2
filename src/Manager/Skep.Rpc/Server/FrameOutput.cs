using System.Buffers.Binary;
using Skep.Rpc.Http2;

namespace Skep.Rpc.Server;

/// <summary>
/// What a connection sends. Frames are gathered in a buffer, which one writer at a time sends. A message for which the peer's window or the buffer has no room waits
/// in its stream. The waiting streams take turns, one frame each. Thread-safe.
/// </summary>
/// <param name="transport">The stream to which the frames are written.</param>
/// <param name="hold">Called when waiting messages take this many more bytes of memory, or fewer (a negative number).</param>
/// <param name="failed">Called when the transport fails.</param>
internal sealed class FrameOutput(Stream transport, CallerLimits limits, Action<long> hold, Action<Exception> failed)
{
    private const int SmallBuffer = 1024;

    private readonly Lock _lock = new();
    private readonly Queue<RpcStream> _waiting = [];
    private readonly Wakeup _room = new(elsewhere: true);
    private byte[]? _buffer;
    private int _length;
    private long _window = Frame.DefaultWindow;
    private int _streamWindow = Frame.DefaultWindow;
    private int _unsent;
    private bool _isWriting;
    private bool _isHeld;
    private TaskCompletionSource? _emptied;
    private bool _isClosed;

    /// <summary>Writes a frame that no window limits.</summary>
    public void Write(FrameType type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        lock (_lock)
            Append(type, flags, stream, payload);
    }

    /// <summary>Writes a frame whose payload is a number: more window, or why a stream is reset.</summary>
    public void Write(FrameType type, int stream, int number)
    {
        Span<byte> payload = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(payload, number);
        Write(type, 0, stream, payload);
    }

    /// <summary>Gives a new stream the window that the peer has set for all streams.</summary>
    public void Open(RpcStream stream)
    {
        lock (_lock)
            stream.Window = _streamWindow;
    }

    /// <summary>Sends a message when its turn comes.</summary>
    /// <returns>Completes when the whole message is in the buffer, or the connection has ended.</returns>
    public ValueTask SendAsync(RpcStream stream, MessageBuffer message)
    {
        lock (_lock)
        {
            Send(stream, message);
            return stream.Unsent is null ? ValueTask.CompletedTask : stream.WaitForWriter();
        }
    }

    /// <summary>Sends a message when its turn comes, and does not wait for it. The stream may end right after it.</summary>
    public void Send(RpcStream stream, MessageBuffer message)
    {
        lock (_lock)
        {
            if (_isClosed || stream.IsOver)
            {
                message.Return();
                return;
            }
            if (!stream.HasHeaders)
            {
                stream.HasHeaders = true;
                Append(FrameType.Headers, Frame.EndHeaders, stream.Id, ResponseHeaders.First);
            }
            stream.Unsent = message;
            while (stream.Unsent is not null && _waiting.Count == 0 && _length < limits.Unsent && SendSome(stream))
            {
                // Each call of SendSome writes one frame.
            }
            if (stream.Unsent is null)
                return;
            // The first message that waits does not count against the caller's limit, whatever its size: an engine may have many secrets to get.
            message.Held = _unsent++ > 0 ? message.Size : 0;
            hold(message.Held.Value);
            Queue(stream);
        }
    }

    /// <summary>Ends a stream, after the message that may still wait.</summary>
    public void End(RpcStream stream, byte[] trailers)
    {
        lock (_lock)
        {
            stream.Trailers = trailers;
            if (stream.Unsent is null)
                WriteTrailers(stream);
        }
    }

    /// <summary>Sends nothing more of the stream.</summary>
    public void Drop(RpcStream stream)
    {
        lock (_lock)
        {
            if (stream.Unsent is not null)
                Return(stream);
            stream.Over();
        }
        stream.WakeWriter();
    }

    /// <summary>Adds to the window of a stream, or of the whole connection (null).</summary>
    /// <returns>False when the window is larger than HTTP/2 allows.</returns>
    public bool Widen(RpcStream? stream, int more)
    {
        lock (_lock)
        {
            var window = stream is null ? _window += more : stream.Window += more;
            if (stream is { Unsent: not null })
                Queue(stream);
            SendWaiting();
            return window <= int.MaxValue;
        }
    }

    /// <summary>Applies the first window that the peer has set for each stream.</summary>
    public void WidenAll(int window, IEnumerable<RpcStream> streams)
    {
        lock (_lock)
        {
            foreach (var stream in streams)
            {
                stream.Window += window - _streamWindow;
                if (stream.Unsent is not null)
                    Queue(stream);
            }
            _streamWindow = window;
            SendWaiting();
        }
    }

    /// <summary>Gathers frames until <see cref="Release"/>, so that the answers to a batch of requests go out together.</summary>
    public void Hold()
    {
        lock (_lock)
            _isHeld = true;
    }

    /// <summary>Ends <see cref="Hold"/>.</summary>
    /// <returns>Completes when the peer reads what it is sent. The reader of its requests waits for that.</returns>
    public ValueTask Release()
    {
        ValueTask room;
        lock (_lock)
        {
            _isHeld = false;
            room = _length < limits.Flooded || _isClosed ? ValueTask.CompletedTask : _room.Arm();
        }
        Flush();
        return room;
    }

    /// <summary>Sends what is in the buffer. If a writer is at work already, that one sends it.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            if (_isWriting || _isHeld || _isClosed || _length == 0)
                return;
            _isWriting = true;
        }
        _ = WriteAsync();
    }

    /// <summary>Completes when everything is sent, or nothing more will be.</summary>
    public Task EmptiedAsync()
    {
        lock (_lock)
        {
            if (_isClosed || (!_isWriting && _length == 0))
                return Task.CompletedTask;
            return (_emptied ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Drops what is in the buffer, and sends nothing more.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            _waiting.Clear();
            if (_buffer is not null)
                Blocks.Return(_buffer);
            (_buffer, _length) = (null, 0);
            _emptied?.TrySetResult();
        }
        _room.Set();
    }

    private async Task WriteAsync()
    {
        while (true)
        {
            byte[] buffer;
            int length;
            lock (_lock)
            {
                if (_length == 0 || _isClosed)
                {
                    _isWriting = false;
                    _emptied?.TrySetResult();
                    return;
                }
                (buffer, length) = (_buffer!, _length);
                (_buffer, _length) = (null, 0);
                SendWaiting();
            }
            _room.Set();
            try
            {
                await transport.WriteAsync(buffer.AsMemory(0, length)).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // Whatever the error is, the connection cannot go on.
                failed(e);
            }
            Blocks.Return(buffer);
        }
    }

    private void SendWaiting()
    {
        for (var turns = _waiting.Count; turns > 0 && _length < limits.Unsent && _window > 0; turns = _waiting.Count)
        {
            var stream = _waiting.Dequeue();
            stream.IsWaiting = false;
            // A stream without a window of its own leaves the queue until the peer gives it one.
            if (stream.Unsent is not null && SendSome(stream) && stream.Unsent is not null)
                Queue(stream);
        }
    }

    private void Queue(RpcStream stream)
    {
        if (stream.IsWaiting)
            return;
        stream.IsWaiting = true;
        _waiting.Enqueue(stream);
    }

    /// <summary>Writes as much of the stream's message as a frame and the windows allow.</summary>
    /// <returns>False when there is no window.</returns>
    private bool SendSome(RpcStream stream)
    {
        var message = stream.Unsent!;
        var rest = message.Rest;
        var length = (int)Math.Min(Math.Min(rest.Length, Frame.MaxPayload), Math.Min(_window, stream.Window));
        if (length <= 0)
            return false;
        Append(FrameType.Data, 0, stream.Id, rest[..length]);
        message.Sent(length);
        stream.Window -= length;
        _window -= length;
        if (length < rest.Length)
            return true;
        Return(stream);
        stream.WakeWriter();
        if (stream.Trailers is not null)
            WriteTrailers(stream);
        return true;
    }

    private void Return(RpcStream stream)
    {
        var message = stream.Unsent!;
        if (message.Held is { } held)
        {
            _unsent--;
            hold(-held);
        }
        message.Return();
        stream.Unsent = null;
    }

    private void WriteTrailers(RpcStream stream)
    {
        if (stream.IsOver)
            return;
        Append(FrameType.Headers, Frame.EndHeaders | Frame.EndStream, stream.Id, stream.Trailers);
        stream.Over();
    }

    private void Append(FrameType type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        if (_isClosed)
            return;
        var needed = Frame.HeaderBytes + payload.Length;
        if (_buffer is null || _buffer.Length - _length < needed)
        {
            var larger = Blocks.Rent(Math.Max(SmallBuffer, 2 * (_length + needed)));
            _buffer.AsSpan(0, _length).CopyTo(larger);
            if (_buffer is not null)
                Blocks.Return(_buffer);
            _buffer = larger;
        }
        new Frame(payload.Length, type, flags, stream).Write(_buffer.AsSpan(_length));
        payload.CopyTo(_buffer.AsSpan(_length + Frame.HeaderBytes));
        _length += needed;
    }
}
