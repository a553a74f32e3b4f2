using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Skep.Edge.Requests;

/// <summary>A TCP connection to a task.</summary>
internal sealed class TaskStream(Socket socket, Action<TaskStream> disposed) : NetworkStream(socket, ownsSocket: true)
{
    private const int TcpInfo = 11;

    /// <summary>Of tcpi_bytes_acked and tcpi_bytes_received in Linux's struct tcp_info.</summary>
    private const int AckedOffset = 120, ReceivedOffset = 128;

    private long _read;
    private bool _hasEnded;
    private bool _isClosed;

    /// <summary>In bytes.</summary>
    public long Written { get; private set; }

    /// <summary>
    /// For a connection that has ended: whether its task had provably received no more than this when it closed. A FIN or
    /// TLS's closing alert acknowledges all that has arrived. A reset does not, and reads like a FIN once a write has met it.
    /// </summary>
    public bool WasClosedWithin(long bytes)
    {
        Span<byte> info = stackalloc byte[ReceivedOffset + sizeof(long)];
        if (Socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info) < info.Length)
            return false;
        // The kernel counts the SYN that it has sent, and a FIN that it has received, as one byte each.
        var isOrderly = !_hasEnded || BitConverter.ToInt64(info[ReceivedOffset..]) == _read + 1;
        return isOrderly && BitConverter.ToInt64(info[AckedOffset..]) <= bytes + 1;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = await base.ReadAsync(buffer, cancellationToken);
        _read += count;
        _hasEnded |= count == 0 && !buffer.IsEmpty;
        return count;
    }

    /// <summary>.NET reads the response only after the whole request is sent. A task that has closed may have answered first.</summary>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Written += buffer.Length;
        try
        {
            if (!_isClosed)
                await base.WriteAsync(buffer, cancellationToken);
        }
        catch (IOException e)
            when (e.InnerException is SocketException { SocketErrorCode: SocketError.Shutdown or SocketError.ConnectionReset })
        {
            _isClosed = true;
        }
    }

    protected override void Dispose(bool disposing)
    {
        disposed(this);
        base.Dispose(disposing);
    }
}
