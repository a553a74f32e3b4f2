using System.Net.Sockets;

namespace Skep.Client;

public static class TcpTimeout
{
    private const int TcpLevel = 6;
    private const int UserTimeoutOption = 18;

    /// <summary>Sets TCP_USER_TIMEOUT of tcp(7): the connection fails when sent data stays unacknowledged for this long.</summary>
    public static void SetUserTimeout(this Socket socket, TimeSpan timeout)
    {
        ArgumentNullException.ThrowIfNull(socket);
        socket.SetRawSocketOption(TcpLevel, UserTimeoutOption, BitConverter.GetBytes((int)timeout.TotalMilliseconds));
    }
}
