using Skep.Operations.Containers;
using Xunit;

namespace Skep.UnitTests.Cli;

public sealed class PendingHandshakesTests
{
    [Fact]
    public void The_oldest_handshakes_give_way()
    {
        using var pending = new PendingHandshakes(max: 3, TimeSpan.FromHours(1));
        var handshakes = Enumerable.Range(0, 5).Select(_ => pending.Begin()).ToList();
        Assert.Equal([true, true, false, false, false], handshakes.Select(handshake => handshake.IsCancellationRequested));
    }
}
