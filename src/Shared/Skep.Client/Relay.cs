using System.Net;
using System.Net.Sockets;

namespace Skep.Client;

/// <summary>Listens on this machine, and passes each connection on to somewhere else. When one direction ends, the other one stays open.</summary>
/// <param name="connect">Opens the other side of a new connection.</param>
/// <param name="failed">Is told why a connection failed.</param>
public sealed class Relay(Func<CancellationToken, ValueTask<Stream>> connect, Action<Exception> failed) : IDisposable
{
    private Socket? _listener;

    /// <returns>The address, with the port that was free if none was asked for.</returns>
    /// <exception cref="SocketException">The address is in use, or this user may not listen on it.</exception>
    public EndPoint Listen(EndPoint address)
    {
        ArgumentNullException.ThrowIfNull(address);
        // Only a socket that is made for TCP may take a port whose last connections have just ended.
        _listener = new Socket(address.AddressFamily, SocketType.Stream, address is IPEndPoint ? ProtocolType.Tcp : ProtocolType.Unspecified);
        _listener.Bind(address);
        _listener.Listen();
        return _listener.LocalEndPoint!;
    }

    /// <summary>Takes over a socket that listens already.</summary>
    public void Listen(Socket listener) => _listener = listener;

    /// <summary>Passes connections on until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
            _ = PassOnAsync(await _listener!.AcceptAsync(cancellation), cancellation);
    }

    public void Dispose() => _listener?.Dispose();

    /// <summary>Copies in both directions, until both have ended or one has failed.</summary>
    public static async Task JoinAsync(Stream near, Stream far, CancellationToken cancellation)
    {
        Task[] directions = [CopyAsync(near, far, cancellation), CopyAsync(far, near, cancellation)];
        await await Task.WhenAny(directions);
        await Task.WhenAll(directions);
    }

    private async Task PassOnAsync(Socket socket, CancellationToken cancellation)
    {
        try
        {
            await using var near = new NetworkStream(socket, ownsSocket: true);
            await using var far = await connect(cancellation);
            await JoinAsync(near, far, cancellation);
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            // The relay has been cancelled, and this connection with it.
        }
        catch (Exception e) when (e is IOException or SocketException or CommandException)
        {
            failed(e);
        }
    }

    private static async Task CopyAsync(Stream from, Stream to, CancellationToken cancellation)
    {
        await from.CopyToAsync(to, cancellation);
        if (to is ProcessStream process)
            process.EndWrites();
        else if (to is NetworkStream network)
            network.Socket.Shutdown(SocketShutdown.Send);
        else if (to is System.Net.Security.SslStream tls)
            await tls.ShutdownAsync();
    }
}
