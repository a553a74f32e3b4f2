using Microsoft.Extensions.Time.Testing;
using Skep.Api.Swarm;
using Skep.Api.Swarm.View;
using Skep.State;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class FreshPicturesTests
{
    [Fact]
    public async Task Readers_share_a_picture_and_wait_between_two()
    {
        var (time, cost, taken, version) = (new FakeTimeProvider(), TimeSpan.FromMilliseconds(100), 0, "0");
        using var pictures = new FreshPictures(() =>
        {
            taken++;
            time.Advance(cost);
            return new StatePicture(new ClusterState(), SwarmStatus.Inactive, time.GetUtcNow());
        }, () => version, time);
        Task AskAsync() => Task.WhenAll(Enumerable.Range(0, 50).Select(_ => pictures.GetAsync(CancellationToken.None)));

        await AskAsync();
        Assert.Equal(1, taken);

        version = "changed";
        var waiting = AskAsync();
        time.Advance(cost * 3);
        Assert.False(waiting.IsCompleted);
        time.Advance(cost);
        await waiting;
        Assert.Equal(2, taken);
    }
}
