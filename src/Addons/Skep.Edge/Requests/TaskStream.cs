using System.Net.Sockets;

namespace Skep.Edge.Requests;

/// <summary>A TCP connection to a task.</summary>
internal sealed class TaskStream(Socket socket, Action<TaskStream> disposed) : NetworkStream(socket, ownsSocket: true)
{
    private const int TcpInfo = 11;

    /// <summary>Of tcpi_bytes_acked in Linux's struct tcp_info.</summary>
    private const int BytesAckedOffset = 120;

    private bool _isClosed;

    /// <summary>In bytes.</summary>
    public long Written { get; private set; }

    /// <summary>Whether the task's kernel has acknowledged more than this many bytes. True if that is not known.</summary>
    public bool HasReceivedMoreThan(long count)
    {
        Span<byte> info = stackalloc byte[BytesAckedOffset + sizeof(long)];
        // The kernel counts the SYN as one byte.
        return Socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info) < info.Length
            || BitConverter.ToInt64(info[BytesAckedOffset..]) - 1 > count;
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
