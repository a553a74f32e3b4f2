using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Skep.Api.Hosting;

/// <summary>Creates servers whose addresses are bound as Go's servers bind them.</summary>
internal static class WebServer
{
    public static WebApplicationBuilder CreateBuilder(ILoggerFactory logs, TimeSpan shutdownTimeout, Action<KestrelServerOptions> kestrel, IReadOnlyList<ListenAddress>? addresses = null)
    {
        var builder = Web.WebServer.CreateBuilder(shutdownTimeout, kestrel, logs);
        builder.WebHost.UseSockets(o => o.CreateBoundListenSocket = endPoint => Bind(endPoint, addresses ?? []));
        return builder;
    }

    private static Socket Bind(EndPoint endPoint, IReadOnlyList<ListenAddress> addresses)
    {
        if (endPoint is UnixDomainSocketEndPoint unix) return UnixSocketFile.Bind(unix.ToString()!, addresses.OfType<ListenAddress.Unix>().FirstOrDefault(address => address.Path == unix.ToString())?.Group);
        var ip = (IPEndPoint)endPoint;
        var socket = new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // tcp://[::] serves IPv4 too, as in Go's servers.
            if (ip.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            socket.Bind(ip);
            return socket;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new ListenException($"cannot listen on tcp://{ip}: {e.Message}", e);
        }
    }
}
