using System.Net;
using System.Net.Sockets;

namespace Skep.Client;

/// <summary>Connections from this machine, over TCP or to a unix socket.</summary>
public static class SocketStream
{
    /// <exception cref="SocketException">Nothing listens at the address.</exception>
    public static async ValueTask<Stream> OpenAsync(EndPoint address, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(address);
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(address, cancellation);
            // What people type, and the heads of requests, go out at once.
            if (address is IPEndPoint)
                socket.NoDelay = true;
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
