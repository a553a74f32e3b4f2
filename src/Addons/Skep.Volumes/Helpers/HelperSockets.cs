using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Skep.Volumes.Helpers;

/// <summary>Connections to a helper. After the TLS handshake, a peer sends one byte with its role.</summary>
public static class HelperSockets
{
    public const int Port = 9327;

    /// <summary>The role of the command that started the helper.</summary>
    internal const byte Client = (byte)'l';

    /// <summary>The role of the sending side of a copy.</summary>
    internal const byte Source = (byte)'s';

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The kernel would wait two minutes for an address that drops packets.</summary>
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(10);

    internal static async Task<Stream> GreetAsync(HelperKey key, Stream connection, byte role, CancellationToken cancellation)
    {
        var secure = await key.ConnectAsync(connection, cancellation);
        await secure.WriteAsync(new[] { role }, cancellation);
        return secure;
    }

    /// <summary>Connects to a helper that has just started, for as long as it waits for its command.</summary>
    public static async Task<Stream> ReachAsync(string name, CancellationToken cancellation)
    {
        for (var poller = new Poller(TimeProvider.System) { Interval = RetryInterval }; ; await poller.NextAsync(cancellation))
        {
            var client = Watched(new TcpClient());
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            attempt.CancelAfter(s_connectTimeout);
            try
            {
                await client.ConnectAsync(name, Port, attempt.Token);
                return client.GetStream();
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // It has no address yet, or does not listen.
                client.Dispose();
                cancellation.ThrowIfCancellationRequested();
                var reason = e is SocketException ? e.Message : "Connection timed out";
                if (poller.Elapsed > StartTimeout)
                    throw new CommandException($"{name} has ended, "
                        + $"or cannot be reached over the cluster's network ({reason}). See: skep doctor");
            }
        }
    }

    /// <summary>Waits for a peer with the key and this role. Others are disconnected.</summary>
    internal static async Task<SslStream> AcceptAsync(
        HelperKey key, TcpListener listener, byte role, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(StartTimeout);
        while (true)
        {
            var client = Watched(await listener.AcceptTcpClientAsync(limit.Token));
            using var greeting = CancellationTokenSource.CreateLinkedTokenSource(limit.Token);
            greeting.CancelAfter(HandshakeTimeout);
            try
            {
                var connection = await key.AcceptAsync(client.GetStream(), greeting.Token);
                var said = new byte[1];
                await connection.ReadExactlyAsync(said, greeting.Token);
                if (said[0] == role)
                    return connection;
            }
            catch (Exception e) when (e is AuthenticationException or IOException or OperationCanceledException && !limit.IsCancellationRequested)
            {
                // The next one may be the right one.
            }
            client.Dispose();
        }
    }

    /// <summary>A node that is lost says nothing. The kernel asks for it, and ends the connection within half a minute.</summary>
    private static TcpClient Watched(TcpClient client)
    {
        client.NoDelay = true;
        client.Client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        client.Client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 10);
        client.Client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
        client.Client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        return client;
    }
}
