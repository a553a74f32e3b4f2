using System.Collections.Concurrent;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Cli.Follow;
using Skep.Errands.Repositories;
using Skep.Leader;
using Skep.State;
using Skep.UnitTests.Leader;
using Skep.UnitTests.State;
using Xunit;
using static Skep.Wire.FollowedRepository;

namespace Skep.UnitTests.Errands;

public sealed class FollowRepositoriesTests
{
    [Fact]
    public async Task A_commit_is_deployed_once_beside_one_that_hangs_and_never_for_a_namespace()
    {
        var (time, outside) = (new FakeTimeProvider(), new Repositories());
        using var store = new StateStore();
        foreach (var name in new[] { "slow", "broken", "app@team" })
        {
            var spec = new Wire.SecretSpec { Annotations = new() { Name = Prefix + name, Labels = { [AddressLabel] = name } }, Data = ByteString.CopyFromUtf8(name) };
            store.Apply(Batches.Of(time.GetUtcNow(), new Mutation { PutSecret = new() { Secret = new() { Id = name, Spec = spec } } }));
        }
        await using var leader = new ManagerService(new("m1", "r1"), store, new CommitsAtOnce(store), () => [], () => new byte[32], time, NullLogger<ManagerService>.Instance, errands: () => [new FollowRepositories(outside, time)]);
        leader.StartLeading();
        await Eventually.TrueAsync(() => outside.Looks.Count > 5 && outside.Deployments.Count > 1, () => time.Advance(TimeSpan.FromSeconds(30)));
        Assert.Equal(["broken", "slow"], outside.Deployments.Order(StringComparer.Ordinal));
        var broken = store.Read(state => state.Secrets["broken"]);
        Assert.Equal("broken follows broken: c1 failed (no image)", Of(broken.Spec.Annotations)!.Describe());

        await leader.SubmitAsync(new ControlCall(Set(broken, (CalledLabel, Retry))), TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(() => outside.Deployments.Count == 3, () => time.Advance(TimeSpan.FromSeconds(1)));
    }

    [Theory]
    [InlineData("github", "https://github.com/a/b.git", "https://api.github.com/repos/a/b/statuses/c1")]
    [InlineData("gitlab", "https://git.example.com/a/b/c", "https://git.example.com/api/v4/projects/a%2Fb%2Fc/statuses/c1")]
    [InlineData("gitea", "https://git.example.com:3000/a/b.git/", "https://git.example.com:3000/api/v1/repos/a/b/statuses/c1")]
    public void Each_forge_has_its_address(string forge, string repository, string address) => Assert.Equal(address, ForgeStatus.AddressOf(forge, new(repository), "c1").AbsoluteUri);

    private sealed class Repositories : IRepositories
    {
        public ConcurrentQueue<ByteString> Looks { get; } = new();

        public ConcurrentQueue<string> Deployments { get; } = new();

        public Task<string> HeadAsync(ByteString settings, CancellationToken cancellation)
        {
            Looks.Enqueue(settings);
            return Task.FromResult("c1");
        }

        public async Task<(bool Runs, string Why)> DeployAsync(ByteString settings, string commit, CancellationToken cancellation)
        {
            Deployments.Enqueue(settings.ToStringUtf8());
            await Task.Delay(settings.ToStringUtf8() == "slow" ? Timeout.Infinite : 0, cancellation);
            return (false, "no image");
        }
    }
}
