using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Skep.Client;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class HelperKeyTests
{
    [Fact]
    public async Task Only_those_with_the_same_key_meet()
    {
        using var key = HelperKey.Make();
        using var same = HelperKey.Read(key.Text);
        using var other = HelperKey.Make();
        Assert.Equal("hello", await MeetAsync(key, same));
        await Assert.ThrowsAsync<AuthenticationException>(() => MeetAsync(key, other));
    }

    private static async Task<string?> MeetAsync(HelperKey near, HelperKey far)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var server = await listener.AcceptTcpClientAsync();
        var accepting = far.AcceptAsync(server.GetStream(), TestContext.Current.CancellationToken);
        await using var mine = await near.ConnectAsync(client.GetStream(), TestContext.Current.CancellationToken);
        await using var theirs = await accepting;
        await mine.WriteAsync("hello\n"u8.ToArray());
        using var reader = new StreamReader(theirs);
        return await reader.ReadLineAsync();
    }
}
