using System.Collections.Concurrent;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Errands.Repositories;
using Skep.Leader;
using Skep.Operations.GitOps;
using Skep.Planning.Releases;
using Skep.State;
using Skep.UnitTests.Leader;
using Skep.UnitTests.State;
using Xunit;
using static Skep.Wire.FollowedRepository;

namespace Skep.UnitTests.Errands;

public sealed class FollowRepositoriesTests
{
    [Fact]
    public async Task A_commit_is_deployed_once_beside_one_that_hangs_and_never_while_paused_or_for_a_namespace()
    {
        var (time, outside) = (new FakeTimeProvider(), new Repositories());
        using var store = new StateStore();
        foreach (var name in new[] { "slow", "broken", "app@team", "paused" })
        {
            var spec = new Wire.SecretSpec { Annotations = new() { Name = Prefix + name, Labels = { [AddressLabel] = name } }, Data = ByteString.CopyFromUtf8(name) };
            if (name == "paused")
                spec.Annotations.Labels[PausedLabel] = "true";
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

        var resume = Set(store.Read(state => state.Secrets["paused"]), (PausedLabel, ""));
        await leader.SubmitAsync(new ControlCall(resume), TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(() => outside.Deployments.Contains("paused"), () => time.Advance(TimeSpan.FromSeconds(1)));
    }

    [Theory]
    [InlineData("2", 0, "c3 deployed (nothing changed)")] // c3 made no release
    [InlineData("1", 0, "c3 replaced (release 2 runs, from commit c2)")]
    [InlineData("2", 1, "c3 rolled back (release 3 runs, from commit c1)")]
    [InlineData("3", 1, "c3 deployed (nothing changed)")] // c3 reverts what was rolled back
    [InlineData("1", 1, "c3 deployed (nothing changed)")] // the rollback undoes a deployment by hand
    [InlineData("", 0, "c3 deployed (nothing changed)")]
    [InlineData("", 1, "c3 rolled back (release 3 runs, from commit c1)")]
    public void A_commit_is_shown_as_deployed_only_while_its_release_runs(string own, int restored, string expected)
    {
        var followed = Of(new()
        {
            Name = $"{Prefix}repo",
            Labels =
            {
                [AddressLabel] = "url", [ProjectLabel] = "shop", [ReleaseLabel] = own,
                [CommitLabel] = "c3", [StateLabel] = Deployed, [WhyLabel] = "nothing changed",
            },
        })!;
        Release[] releases =
        [
            new("shop", 1) { Outcome = Release.Succeeded, Commit = "c1" },
            new("shop", 2) { Outcome = Release.Succeeded, Commit = "c2" },
            new("shop", 3) { Outcome = restored > 0 ? Release.Succeeded : Release.Failed, Commit = "c1", Restored = restored },
            new("other", 9) { Outcome = Release.Succeeded },
        ];
        var configs = releases.Select(release => release.ToLabels()).ToList();
        Assert.Equal($"repo follows url: {expected}", followed.Observe(hasServices: true, configs).Describe());
        Assert.Equal("repo follows url: c3 removed (shop has no services)", followed.Observe(hasServices: false, configs).Describe());
    }

    [Theory]
    [InlineData("github", "https://github.com/a/b.git", "https://api.github.com/repos/a/b/statuses/c1")]
    [InlineData("gitlab", "https://git.example.com/a/b/c", "https://git.example.com/api/v4/projects/a%2Fb%2Fc/statuses/c1")]
    [InlineData("gitea", "https://git.example.com:3000/a/b.git/", "https://git.example.com:3000/api/v1/repos/a/b/statuses/c1")]
    [InlineData("gitea", "https://example.com/git/a/b.git", "https://example.com/git/api/v1/repos/a/b/statuses/c1")]
    public void Each_forge_has_its_address(string forge, string repository, string address) => Assert.Equal(address, ForgeStatus.AddressOf(forge, new(repository), "c1").AbsoluteUri);

    [Fact]
    public void A_long_note_ends_after_a_whole_word()
    {
        static string Words(int count) => string.Join(' ', Enumerable.Repeat("volume", count));
        Assert.Equal(Words(71), FollowRepositories.Shorten(Words(71)));
        Assert.Equal($"{Words(71)} ...", FollowRepositories.Shorten(Words(72)));
        Assert.Equal($"{new string('x', 496)} ...", FollowRepositories.Shorten(new('x', 501)));
    }

    [Fact]
    public void A_failure_names_the_leader_and_not_the_machine_of_its_reader() => Assert.Equal(
        "docker is not installed on the leader (m1)", CommitDeployment.OnLeader("docker is not installed on this machine", "m1"));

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
