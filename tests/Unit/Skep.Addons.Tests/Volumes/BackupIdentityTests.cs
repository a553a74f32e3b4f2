using Skep.Volumes.Helpers;
using Skep.Volumes.Saving;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class BackupIdentityTests
{
    private const string Saved = "saved=2026-12-01T00:00Z";

    private static readonly Snapshot s_good = new("good", DateTimeOffset.UnixEpoch, new() { Source = "here", Series = "first", Bytes = 5 << 20 });
    private static readonly Snapshot s_legacy = new("legacy", DateTimeOffset.UnixEpoch, new());

    [Theory]
    [InlineData("", "here", true)]
    [InlineData("", "rebuilt", false)]
    [InlineData($"{Saved}|sources=here moved", "moved", true)]
    [InlineData($"{Saved}|sources=here", "rebuilt", false)]
    public void Only_data_that_continues_the_backups_is_known(string labels, string directory, bool isKnown)
    {
        var identity = Of(labels, s_good);
        Assert.Equal(isKnown, identity.UnknownDataFault(Volume(directory), "w1") is null);
        Assert.Equal(isKnown ? "first" : "good", identity.TagsFor(Volume(directory)).Series);
    }

    [Fact]
    public void Shared_data_continues_the_backups_of_its_own_cluster_from_any_node()
    {
        Assert.Equal("first", (Of($"{Saved}|sources=here", s_good) with { IsShared = true }).TagsFor(Volume("there")).Series);
        Assert.False((Of("", s_good) with { IsShared = true }).Knows(Volume("there")));
    }

    [Fact]
    public void The_backups_of_release_0_2_continue_only_in_their_own_cluster()
    {
        Assert.True(Of($"{Saved}|size=5242880", s_legacy).Knows(Volume("any")));
        Assert.NotNull(Of($"{Saved}|size=5242880", s_legacy).SizeDrop(Volume("any", 1 << 20)));
        Assert.False(Of("", s_legacy).Knows(Volume("any")));
        Assert.Equal("legacy", Of($"{Saved}|size=5242880", s_legacy).TagsFor(Volume("any")).Series);
    }

    [Theory]
    [InlineData("", 3 << 20, "first")]
    [InlineData("", 2 << 20, "good")]
    [InlineData("diverged=true", 5 << 20, "good")]
    public void A_sharp_drop_or_an_older_restore_starts_a_new_series(string labels, long bytes, string series) =>
        Assert.Equal(series, Of(labels, s_good).TagsFor(Volume("here", bytes)).Series);

    [Fact]
    public void An_emptied_volume_is_not_backed_up()
    {
        var disk = new DiskReport(0, 0, [Volume("here", 0)]);
        Assert.Contains("restore first", BackupIdentity.EmptyDataFault([Of("", s_good)], disk, "w1"));
        Assert.Null(BackupIdentity.EmptyDataFault([Of("")], disk, "w1"));
    }

    [Fact]
    public void A_repository_must_be_the_one_that_the_cluster_remembers()
    {
        var record = Of("repository-id=other").Record;
        Assert.Null(Of("repository-id=id").RepositoryFault(isForced: false));
        Assert.Contains("is not the repository", Of("repository-id=other").RepositoryFault(isForced: false));
        Assert.Null(Of("repository-id=other").RepositoryFault(isForced: true));
        Assert.Contains("has vanished", new BackupIdentity(record, new(RepositoryState.Missing, "", [])).RepositoryFault(isForced: false));
        Assert.Contains("another key", new BackupIdentity(record, new(RepositoryState.WrongPassword, "", [])).RepositoryFault(isForced: true));
    }

    [Fact]
    public void Retention_keeps_the_last_backup_of_each_series_and_the_last_that_passed_a_test()
    {
        static Snapshot Day(int day, string series, bool isIncomplete = false) =>
            new($"{day}", DateTimeOffset.UnixEpoch.AddDays(day), new() { Series = series, IsIncomplete = isIncomplete });
        Snapshot[] snapshots = [Day(1, "a"), Day(2, "a"), Day(3, "b"), Day(4, "b"), Day(5, "b"), Day(6, "b", isIncomplete: true)];
        IEnumerable<string> Expired(DateTimeOffset? verified) =>
            Retention.Expired(snapshots, Day(7, "b"), new Dictionary<string, int> { ["last"] = 2 }, verified).Select(snapshot => snapshot.Id);
        Assert.Equal(["1", "3", "4", "6"], Expired(verified: null));
        Assert.Equal(["1", "4", "6"], Expired(snapshots[2].Time.AddHours(1)));
    }

    [Fact]
    public void Retention_notices_data_that_went_during_a_backup()
    {
        Snapshot[] snapshots = [.. ((long[])[900_000, 900_000, 10, 20, 30])
            .Select((size, day) => new Snapshot($"{day}", DateTimeOffset.UnixEpoch.AddDays(day), new()) { Size = size })];
        Assert.Equal(["0", "3"], Retention.Expired(snapshots[..^1], snapshots[^1],
            new Dictionary<string, int> { ["last"] = 1 }, null).Select(snapshot => snapshot.Id));
    }

    [Fact]
    public void Clusters_that_share_a_repository_prune_only_their_own_snapshots()
    {
        static Snapshot Day(int day, string cluster) => new($"{day}", DateTimeOffset.UnixEpoch.AddDays(day), new() { Cluster = cluster });
        Snapshot[] snapshots = [Day(1, "live"), Day(2, "live"), Day(3, "drill"), Day(4, "live"), Day(5, "drill")];
        IEnumerable<string> Expired(string cluster) => Retention
            .Expired(Snapshot.SeenBy(cluster, snapshots), Day(6, cluster), new Dictionary<string, int> { ["last"] = 2 }, null)
            .Select(snapshot => snapshot.Id);
        Assert.Equal(["1", "2"], Expired("live"));
        Assert.Equal(["3"], Expired("drill"));
        Assert.Empty(Expired("new"));
    }

    private static VolumeReport Volume(string directory, long bytes = 5 << 20) => new("data", directory, "") { Bytes = bytes, IsEmpty = bytes == 0 };

    private static BackupIdentity Of(string labels, params Snapshot[] snapshots) => new(
        new("secret", default, $"volume=data|{labels}".Split('|', StringSplitOptions.RemoveEmptyEntries)
            .Select(label => label.Split('=')).ToDictionary(label => $"skep.backup.{label[0]}", label => label[1])),
        new(RepositoryState.Open, "id", snapshots));
}
