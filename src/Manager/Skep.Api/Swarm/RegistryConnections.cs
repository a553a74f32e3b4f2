using System.Net.Sockets;

namespace Skep.Api.Swarm;

/// <summary>Connects to the built-in registry. The routing mesh may still choose a replica whose host has just been lost.</summary>
internal static class RegistryConnections
{
    private const int MaxAttempts = 4;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public static SocketsHttpHandler Create() =>
        new() { UseProxy = false, AllowAutoRedirect = false, PooledConnectionIdleTimeout = Timeout, ConnectCallback = ConnectAsync };

    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            limit.CancelAfter(Timeout);
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await socket.ConnectAsync(context.DnsEndPoint, limit.Token);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                socket.Dispose();
                if (attempt == MaxAttempts || cancellation.IsCancellationRequested)
                    throw;
            }
        }
    }
}
