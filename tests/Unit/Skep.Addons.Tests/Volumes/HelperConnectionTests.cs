using System.Text;
using Skep.Client;
using Skep.Volumes.Helpers;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class HelperConnectionTests
{
    [Fact]
    public async Task A_reply_may_be_long_but_not_endless()
    {
        var secret = new string('x', 200_000);
        await using var stream = new Replies(
            $"progress 1 2\ndone \"{secret}\"\ndone {new string('x', HelperConnection.MaxLineBytes)}");
        await using var connection = new HelperConnection(stream, new("", ""), () => Task.CompletedTask);
        Task<string> AskAsync() => connection.AskAsync(new HelperRequest.ReadSecret("key"), new(), CancellationToken.None);

        Assert.Equal(secret, await AskAsync());
        Assert.Equal("the helper's reply is larger than 64 MiB", (await Assert.ThrowsAsync<CommandException>(AskAsync)).Message);
    }

    private sealed class Replies(string text) : MemoryStream(Encoding.UTF8.GetBytes(text))
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => default;
    }
}
