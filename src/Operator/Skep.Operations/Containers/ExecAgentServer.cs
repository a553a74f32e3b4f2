using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Skep.Client;
using Skep.Docker;

namespace Skep.Operations.Containers;

/// <summary>The program of <see cref="ExecAgent"/>.</summary>
public sealed class ExecAgentServer(HelperKey key)
{
    private const int MaxHandshakes = 100;

    private static readonly TimeSpan s_handshakeTimeout = TimeSpan.FromSeconds(10);

    private readonly List<Task> _connections = [];
    private long _lastUse = TimeProvider.System.GetTimestamp();

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var listener = new TcpListener(IPAddress.Any, ExecAgent.Port);
        using var handshakes = new PendingHandshakes(MaxHandshakes, s_handshakeTimeout);
        listener.Start();
        for (var accepting = listener.AcceptSocketAsync(cancellation).AsTask(); !IsIdle();)
        {
            if (await Task.WhenAny(accepting, Task.Delay(s_handshakeTimeout, cancellation)) != accepting)
                continue;
            _connections.Add(ServeAsync(await accepting, handshakes.Begin(), cancellation));
            accepting = listener.AcceptSocketAsync(cancellation).AsTask();
        }

        bool IsIdle()
        {
            cancellation.ThrowIfCancellationRequested();
            _connections.RemoveAll(connection => connection.IsCompleted);
            return _connections.Count == 0 && TimeProvider.System.GetElapsedTime(Volatile.Read(ref _lastUse)) > ExecAgent.IdleTimeout;
        }
    }

    private async Task ServeAsync(Socket socket, CancellationToken handshake, CancellationToken cancellation)
    {
        await using var connection = new NetworkStream(socket, ownsSocket: true);
        try
        {
            // A manager that is lost closes nothing.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60);
            await using var manager = await key.AcceptAsync(connection, handshake);
            await using var engine = await SocketStream.OpenAsync(new UnixDomainSocketEndPoint(ExecAgent.EngineSocket), cancellation);
            await Relay.JoinAsync(manager, engine, cancellation);
            Volatile.Write(ref _lastUse, TimeProvider.System.GetTimestamp());
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            // It was a stranger, or the connection broke.
        }
    }
}
