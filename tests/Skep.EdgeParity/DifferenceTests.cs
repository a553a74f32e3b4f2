using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography;
using Xunit;

namespace Skep.EdgeParity;

/// <summary>The differences that docs/reference/ingress.md lists. One that has disappeared must leave the list.</summary>
public sealed class DifferenceTests : IAsyncLifetime
{
    private readonly Cluster _cluster = new(
        Service.With("plain"),
        Service.With("secure").And(".routers.secure.tls=true"),
        new("get", ".routers.get.rule=Host(`get.test`) && Method(`GET`)", ".services.get.loadbalancer.server.port=PORT"));

    public async ValueTask InitializeAsync() => await _cluster.StartBothAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Each_listed_difference_is_real()
    {
        (Case Sent, int Status)[] cases =
        [
            (new("/", "Forwarded: for=6.6.6.6"), 200),
            (new("/", "Connection: close, X-Private", "X-Private: 1"), 200),
            (new() { Host = "secure.test" }, 308),
            (new($"/?q={Message.Utf8("ä")}"), 400),
            (new("/a%00b"), 400),
            (new() { Method = "POST", Version = "HTTP/1.0" }, 400),
            (new("/", "Connection: Upgrade", "Upgrade: h2c") { Method = "POST", Body = "{}" }, 200),
            (new("/", "Connection: Upgrade", "Upgrade: websocket"), 200),
            (new() { Response = "200 OK\nTransfer-Encoding: chunked\nTrailer: X-Sum\n\n2\r\nok\r\n0\r\nX-Sum: 1\r\n\r\n" }, 200),
            (new() { Response = "205 Reset Content\nContent-Length: 2\n\nok" }, 205),
            (new() { Response = "200 OK\nA Space: 1\nContent-Length: 2\n\nok" }, 502),
            (new() { Response = "200 OK\nContent-Length: x\nConnection: close\n\n" }, 502),
        ];
        foreach (var (sent, status) in cases)
        {
            Assert.True(await _cluster.CompareAsync(sent, Protocol.Http1) is not null, $"{sent} does not differ");
            Assert.Equal($"{sent}: {status}", $"{sent}: {(await _cluster.Edge.SendAsync(sent)).Response.Status}");
        }
    }

    [Fact]
    public async Task A_request_past_the_limits_is_refused_and_logged()
    {
        Assert.Equal(414, (await _cluster.Edge.SendAsync(new($"/{new string('a', 1_100_000)}"))).Response.Status);
        await Eventually.TrueAsync(() => _cluster.Edge.Log.Any(line => line.StartsWith("rejected a request from 127.0.0.1 with 414", StringComparison.Ordinal)));
    }

    /// <summary>Traefik does not offer WebSockets over HTTP/2, so browsers send it a GET.</summary>
    [Fact]
    public async Task A_WebSocket_over_HTTP2_matches_the_method_GET()
    {
        var script = _cluster.Backend.Expect(async (connection, request) =>
        {
            var accept = CryptographicOperations.HashData(
                HashAlgorithmName.SHA1, Encoding.ASCII.GetBytes($"{request["Sec-WebSocket-Key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11"));
            await connection.WriteAsync("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                + $"Sec-WebSocket-Accept: {Convert.ToBase64String(accept)}\r\n\r\n\u0081\u0002hi");
            return true;
        });
        using var socket = new ClientWebSocket { Options = { HttpVersion = HttpVersion.Version20, HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact } };
        socket.Options.SetRequestHeader(Backend.IdHeader, script.Id);
        var (buffer, cancellation) = (new byte[2], TestContext.Current.CancellationToken);

        await socket.ConnectAsync(new("wss://get.test/"), _cluster.Edge.ClientFrom("127.0.0.1"), cancellation);
        await socket.ReceiveAsync(buffer, cancellation);

        Assert.Equal("hi"u8.ToArray(), buffer);
    }
}
