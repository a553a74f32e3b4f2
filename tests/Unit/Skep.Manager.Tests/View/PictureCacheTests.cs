using Microsoft.Extensions.Time.Testing;
using Skep.Api.Swarm;
using Skep.Api.Swarm.View;
using Skep.State;
using Skep.UnitTests.State;
using Skep.View;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>How often a changing cluster is looked at for those who watch it.</summary>
public sealed class PictureCacheTests : IDisposable
{
    private static readonly TimeSpan Cost = TimeSpan.FromMilliseconds(30);

    private readonly FakeTimeProvider _time = new();
    private readonly StateStore _store = new();
    private readonly PictureCache _pictures;
    private int _taken;

    public PictureCacheTests() => _pictures = new PictureCache(_ =>
    {
        _taken++;
        _time.Advance(Cost);
        return Task.FromResult<ClusterPicture>(new StatePicture(_store.Read(state => state.Clone()), SwarmStatus.Inactive, _time.GetUtcNow()));
    }, () => _store.Read(StatePicture.VersionOf), words: null, TimeSpan.FromMilliseconds(500), _time);

    public void Dispose()
    {
        _pictures.Dispose();
        _store.Dispose();
    }

    [Fact]
    public async Task A_change_after_a_rest_is_seen_at_once()
    {
        await SeenAfterAsync(TimeSpan.Zero);
        for (var i = 0; i < 20; i++)
        {
            var seen = await SeenAfterAsync(TimeSpan.FromSeconds(2));
            Assert.Equal(Version(), seen);
        }
    }

    [Fact]
    public async Task A_cluster_that_always_changes_costs_a_small_share_of_the_time()
    {
        for (var i = 0; i < 1000; i++)
            await SeenAfterAsync(TimeSpan.FromMilliseconds(100));
        Assert.InRange(_taken * Cost / TimeSpan.FromSeconds(100), 0.025, 0.035);
    }

    private string Version() => _store.Read(StatePicture.VersionOf);

    private async Task<string> SeenAfterAsync(TimeSpan pause)
    {
        _time.Advance(pause);
        _store.Apply(Batches.Of(_time.GetUtcNow(), Batches.Service($"web{Version()}", "box:1", 1)));
        return (await _pictures.GetAsync(TestContext.Current.CancellationToken)).Version;
    }
}
