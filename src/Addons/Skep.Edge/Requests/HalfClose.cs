using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Skep.Edge.Requests;

/// <summary>
/// Lets the client of an upgraded connection end its input and still read, as docker exec does. Kestrel would take that for
/// the end of the connection, and YARP would not tell the task.
/// </summary>
internal sealed class HalfClose : IHttpUpgradeFeature, IDisposable
{
    private readonly IHttpUpgradeFeature _upgrade;
    private readonly ClientConnection? _client;
    private Socket? _task;

    private HalfClose(HttpContext http, TaskConnections connections)
    {
        (_upgrade, _client) = (http.Features.GetRequiredFeature<IHttpUpgradeFeature>(), http.Features.Get<ClientConnection>());
        // The upgraded stream does not show its socket, so this request gets a connection of its own.
        Invoker = new(connections.NewHandler(opened => _task = opened));
        http.Features.Set<IHttpUpgradeFeature>(this);
    }

    public TaskInvoker Invoker { get; }

    public bool IsUpgradableRequest => true;

    /// <returns>Null unless the request asks for such an upgrade. WebSockets have a closing handshake of their own.</returns>
    public static HalfClose? For(HttpContext http, TaskConnections connections) =>
        ForwardedRequest.IsUpgrade(http) && !http.Request.Headers.Upgrade.ToString().Equals("websocket", StringComparison.OrdinalIgnoreCase)
            ? new(http, connections)
            : null;

    /// <summary>Hides the end of a client's input from Kestrel once its connection is upgraded.</summary>
    public static ConnectionDelegate Watch(ConnectionDelegate next) => async connection =>
    {
        using var client = new ClientConnection();
        await using var registration = connection.ConnectionClosed.UnsafeRegister(static state => ((ClientConnection)state!).OnInputEnded(), client);
        connection.Features.Set(client);
        connection.ConnectionClosed = client.Token;
        await next(connection);
    };

    public async Task<Stream> UpgradeAsync()
    {
        _client?.IsUpgraded = true;
        var stream = await _upgrade.UpgradeAsync();
        return new TunnelStream(stream, stream) { OnInputEnded = () => _task?.Shutdown(SocketShutdown.Send) };
    }

    public void Dispose() => Invoker.Dispose();

    private sealed class ClientConnection : CancellationTokenSource
    {
        public bool IsUpgraded { get; set; }

        public void OnInputEnded()
        {
            if (!IsUpgraded)
                Cancel();
        }
    }
}
