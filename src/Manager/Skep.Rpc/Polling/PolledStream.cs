using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.Versioning;

namespace Skep.Rpc.Polling;

/// <summary>
/// The bytes of a connection. When the socket is ready, its reader or writer continues on the thread of a <see cref="Poller"/>, and must not block it. There may
/// be one reader and one writer at a time. A read of no bytes waits until there is something to read.
/// </summary>
public sealed class PolledStream : Stream
{
    /// <summary>How long a reader may run before the other connections of its thread get their turns.</summary>
    private static readonly long MaxTurn = Stopwatch.Frequency * 2 / 1000;

    private readonly Socket _socket;
    private readonly bool _ownsSocket;
    private readonly Wakeup _reader = new(elsewhere: false);
    private readonly Wakeup _writer = new(elsewhere: false);
    private Poller _poller;
    private int _place;
    private int _canRead = 1;
    private int _canWrite;
    private volatile bool _ends;
    private Action? _turn;
    private long _turnBegan;
    private long _unsentSince;
    private int _isClosed;

    /// <param name="socket">A connected socket, on which nothing else waits any more.</param>
    /// <param name="pollers">The threads on which the reader and the writer continue.</param>
    public PolledStream(Socket socket, Pollers pollers)
        : this(socket, ownsSocket: true, isConnected: true, pollers)
    {
    }

    private PolledStream(Socket socket, bool ownsSocket, bool isConnected, Pollers pollers)
    {
        ArgumentNullException.ThrowIfNull(socket);
        (_socket, _ownsSocket, _canWrite) = (socket, ownsSocket, isConnected ? 1 : 0);
        _socket.Blocking = false;
        _poller = pollers.Next();
        _place = _poller.Watch(this, _socket.SafeHandle);
    }

    public Socket Socket => _socket;

    /// <summary>
    /// Whether the peer has sent something that was not read yet. Then its silence means nothing, because this process is behind.
    /// </summary>
    public bool HasUnread
    {
        get
        {
            try
            {
                return _isClosed == 0 && _socket.Available > 0;
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return false;
            }
        }
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Connects a socket, and returns its stream.</summary>
    /// <param name="socket">A new socket. If this fails, the caller must dispose it.</param>
    /// <param name="ownsSocket">Whether the stream disposes the socket.</param>
    /// <exception cref="SocketException">The connection could not be made.</exception>
    [SupportedOSPlatform("linux")]
    public static async Task<PolledStream> ConnectAsync(
        Socket socket, IPEndPoint to, bool ownsSocket, CancellationToken cancellation, Pollers? pollers = null)
    {
        ArgumentNullException.ThrowIfNull(socket);
        socket.Blocking = false;
        try
        {
            socket.Connect(to);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // The connection is being made.
        }
        var stream = new PolledStream(socket, ownsSocket, isConnected: false, pollers ?? Pollers.Common);
        try
        {
            await stream.WaitAsync(stream._writer, forRead: false, cancellation).ConfigureAwait(false);
            var error = (SocketError)(int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            return error == SocketError.Success ? stream : throw new SocketException((int)error);
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Whether the reader has run for so long that the other connections of its thread should get their turns.</summary>
    public bool HasHadTurn => Stopwatch.GetTimestamp() - _turnBegan > MaxTurn;

    /// <summary>How long a write has waited without the network taking any of its bytes.</summary>
    public TimeSpan Unread => Volatile.Read(ref _unsentSince) is var since and > 0 ? Stopwatch.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Lets the other connections that are ready now have their turns. The reader awaits this, and then continues on the poller's thread.</summary>
    public NextTurn TurnAsync() => new(this);

    /// <summary>Moves the stream to other pollers. Nothing may wait on the stream meanwhile. The reader reaches their threads with its next turn.</summary>
    /// <exception cref="IOException">The socket is closed, or the system cannot watch more sockets.</exception>
    public void MoveTo(Pollers pollers)
    {
        ArgumentNullException.ThrowIfNull(pollers);
        var poller = pollers.Next();
        var place = poller.Watch(this, _socket.SafeHandle);
        _poller.Forget(_place, _socket.SafeHandle);
        (_poller, _place) = (poller, place);
    }

    /// <summary>Waits for the next bytes, and returns them without consuming them.</summary>
    /// <returns>Null when the peer closes the connection before it has sent that many.</returns>
    public async ValueTask<byte[]?> PeekAsync(int length, CancellationToken cancellation)
    {
        while (true)
        {
            ObjectDisposedException.ThrowIf(_isClosed != 0, this);
            // Both flags are read before the check, because the poller signals again whatever arrives during the check.
            var ends = _ends;
            Interlocked.Exchange(ref _canRead, 0);
            if (_socket.Available >= length || ends)
                break;
            await WaitAsync(_reader, forRead: true, cancellation).ConfigureAwait(false);
        }
        Volatile.Write(ref _canRead, 1);
        var bytes = new byte[length];
        var there = _socket.Receive(bytes, SocketFlags.Peek, out var error);
        return error != SocketError.Success ? throw Broken(error) : there == length ? bytes : null;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => HasHadTurn
        ? ReadLaterAsync(buffer, cancellationToken)
        : ReadNowAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var rest = Write(buffer);
        return rest.IsEmpty ? ValueTask.CompletedTask : WaitAndWriteAsync(rest, cancellationToken);
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>Does nothing, because nothing is buffered.</summary>
    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException("it would block");

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException("it would block");

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>The poller calls this when the socket is ready.</summary>
    internal void Ready(bool canRead, bool canWrite, bool ends)
    {
        if (ends)
            _ends = true;
        if (canRead)
            Volatile.Write(ref _canRead, 1);
        if (canWrite)
            Volatile.Write(ref _canWrite, 1);
        if (canRead || _turn is not null)
            _turnBegan = Stopwatch.GetTimestamp();
        Interlocked.Exchange(ref _turn, null)?.Invoke();
        if (canRead)
            _reader.Set();
        if (canWrite)
            _writer.Set();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing && Interlocked.Exchange(ref _isClosed, 1) == 0)
        {
            _poller.Forget(_place, _socket.SafeHandle);
            if (_ownsSocket)
                _socket.Dispose();
            _reader.Set();
            _writer.Set();
            EndTurn();
        }
        base.Dispose(disposing);
    }

    private void WaitForTurn(Action next)
    {
        Volatile.Write(ref _turn, next);
        // The poller tells a closed stream nothing more.
        if (!_poller.Again(_place, _socket.SafeHandle) || _isClosed != 0)
            EndTurn();
    }

    private void EndTurn()
    {
        if (Interlocked.Exchange(ref _turn, null) is { } next)
            ThreadPool.UnsafeQueueUserWorkItem(static next => next(), next, preferLocal: false);
    }

    /// <summary>Returns false when there is nothing to read yet.</summary>
    private bool TryRead(Span<byte> buffer, out int read)
    {
        if (!buffer.IsEmpty)
            return TryReceive(buffer, out read);
        read = 0;
        ObjectDisposedException.ThrowIf(_isClosed != 0, this);
        return Volatile.Read(ref _canRead) != 0;
    }

    private bool TryReceive(Span<byte> buffer, out int read)
    {
        read = 0;
        ObjectDisposedException.ThrowIf(_isClosed != 0, this);
        if (Volatile.Read(ref _canRead) == 0)
            return false;
        // The flag is cleared before the attempt, because the poller signals again whatever arrives during the attempt.
        Interlocked.Exchange(ref _canRead, 0);
        read = _socket.Receive(buffer, SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
            return false;
        if (error != SocketError.Success)
            throw Broken(error);
        // If the buffer was not filled, there are no more bytes now. But if the peer has closed the connection, no further signal comes, so the next read must try.
        if (read == buffer.Length || _ends)
            Volatile.Write(ref _canRead, 1);
        return true;
    }

    private ValueTask<int> ReadNowAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        TryRead(buffer.Span, out var read) ? new ValueTask<int>(read) : WaitAndReadAsync(buffer, cancellation);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> WaitAndReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        int read;
        do
            await WaitAsync(_reader, forRead: true, cancellation).ConfigureAwait(false);
        while (!TryRead(buffer.Span, out read));
        return read;
    }

    private async ValueTask<int> ReadLaterAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        await TurnAsync();
        // The time is not checked again: a closed stream gets no new turn, and its reader must see that it is closed.
        return await ReadNowAsync(buffer, cancellation).ConfigureAwait(false);
    }

    /// <returns>The bytes that the socket did not take.</returns>
    private ReadOnlyMemory<byte> Write(ReadOnlyMemory<byte> bytes)
    {
        ObjectDisposedException.ThrowIf(_isClosed != 0, this);
        while (!bytes.IsEmpty && Volatile.Read(ref _canWrite) != 0)
        {
            Interlocked.Exchange(ref _canWrite, 0);
            var sent = _socket.Send(bytes.Span, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock)
                break;
            if (error != SocketError.Success)
                throw Broken(error);
            Volatile.Write(ref _canWrite, 1);
            bytes = bytes[sent..];
        }
        return bytes;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask WaitAndWriteAsync(ReadOnlyMemory<byte> rest, CancellationToken cancellation)
    {
        while (!rest.IsEmpty)
        {
            Volatile.Write(ref _unsentSince, Stopwatch.GetTimestamp());
            await WaitAsync(_writer, forRead: false, cancellation).ConfigureAwait(false);
            rest = Write(rest);
        }
        Volatile.Write(ref _unsentSince, 0);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask WaitAsync(Wakeup ready, bool forRead, CancellationToken cancellation)
    {
        using var registration = cancellation.UnsafeRegister(static wakeup => ((Wakeup)wakeup!).Set(), ready);
        var woken = ready.Arm();
        // An event that came before the call of Arm has woken nothing.
        if (Volatile.Read(ref forRead ? ref _canRead : ref _canWrite) != 0 || _isClosed != 0 || cancellation.IsCancellationRequested)
            ready.Set();
        await woken.ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(_isClosed != 0, this);
    }

    private static IOException Broken(SocketError error)
    {
        var cause = new SocketException((int)error);
        return new IOException(cause.Message, cause);
    }

    /// <summary>Awaits a turn. It is never complete beforehand, so that the awaiting method always gives up its thread.</summary>
    public readonly struct NextTurn(PolledStream stream) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => false;

        public NextTurn GetAwaiter() => this;

        public void GetResult()
        {
            // There is no result.
        }

        public void OnCompleted(Action continuation) => stream.WaitForTurn(continuation);

        public void UnsafeOnCompleted(Action continuation) => stream.WaitForTurn(continuation);
    }
}
