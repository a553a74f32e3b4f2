using System.Net;
using System.Net.Sockets;
using Skep.Errands.Faults;
using Xunit;

namespace Skep.UnitTests.Errands;

public sealed class ReceiverConnectionTests
{
    [Fact]
    public async Task A_receiver_that_serves_one_request_on_each_connection_gets_every_alert()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var http = Receiver.CreateClient();
        var receiver = new Receiver(new("chat", ReceiverFormat.Webhook), new($"http://{listener.LocalEndpoint}/"), http);
        async Task<TcpClient> DeliverAsync()
        {
            var posted = receiver.TryAsync(DateTimeOffset.UnixEpoch, cancellation);
            var accepted = listener.AcceptTcpClientAsync(cancellation).AsTask();
            Assert.Same(accepted, await Task.WhenAny(accepted, posted));
            var connection = await accepted;
            await connection.GetStream().ReadExactlyAsync(new byte[1], cancellation);
            await connection.GetStream().WriteAsync("HTTP/1.1 204 No Content\r\n\r\n"u8.ToArray(), cancellation);
            Assert.Null(await posted);
            return connection;
        }

        // The first one still looks open when the second alert is posted.
        using var first = await DeliverAsync();
        using var second = await DeliverAsync();
    }
}
