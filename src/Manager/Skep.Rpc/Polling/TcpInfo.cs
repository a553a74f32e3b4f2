using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Skep.Rpc.Polling;

/// <summary>What Linux knows of a TCP connection: struct tcp_info in linux/tcp.h.</summary>
public static class TcpInfo
{
    private const int TcpLevel = 6;
    private const int InfoOption = 11;
    private const byte Established = 1;
    private const int MinRoundTripOffset = 148;
    private const int Bytes = MinRoundTripOffset + sizeof(uint);

    /// <summary>Whether either side has closed the connection.</summary>
    public static bool IsClosed(Socket socket)
    {
        Span<byte> info = stackalloc byte[Bytes];
        var length = Read(socket, info);
        return length is null || (length > 0 && info[0] != Established);
    }

    /// <summary>The shortest round-trip time so far; zero if it is not known.</summary>
    public static TimeSpan MinRoundTrip(Socket socket)
    {
        Span<byte> info = stackalloc byte[Bytes];
        if (Read(socket, info) != Bytes)
            return TimeSpan.Zero;
        var microseconds = MemoryMarshal.Read<uint>(info[MinRoundTripOffset..]);
        return microseconds == uint.MaxValue ? TimeSpan.Zero : TimeSpan.FromMicroseconds(microseconds);
    }

    private static int? Read(Socket socket, Span<byte> info)
    {
        ArgumentNullException.ThrowIfNull(socket);
        try
        {
            return socket.GetRawSocketOption(TcpLevel, InfoOption, info);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }
}
