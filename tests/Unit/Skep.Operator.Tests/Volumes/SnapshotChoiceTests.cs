using System.Globalization;
using Skep.Cli.Volumes;
using Skep.Client;
using Skep.Volumes.Helpers;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class SnapshotChoiceTests
{
    [Fact]
    public void Volumes_come_back_from_one_moment_where_they_have_one()
    {
        Assert.Equal(["a2", "b2"], Choose(new(), Days("a", 1, 2, 3), Days("b", 1, 2)));
        Assert.Equal(["a3", "b4"], Choose(new(), Days("a", 1, 3), Days("b", 2, 4)));
        Assert.Equal(["a1", "b1"], Choose(new("a1"), Days("a", 1, 2), Days("b", 1, 2)));
        Assert.Equal(["a3", "b2"], Choose(new("a3"), Days("a", 1, 3), Days("b", 1, 2, 4)));
    }

    [Fact]
    public void An_incomplete_snapshot_is_taken_only_by_its_ID_and_an_unsafe_one_never()
    {
        var snapshots = Days("a", 1, 2, 3);
        (snapshots[1], snapshots[2]) = (snapshots[1] with { Tags = new() { IsIncomplete = true } },
            snapshots[2] with { Tags = new() { IsUnsafe = true } });
        Assert.Equal(["a1"], Choose(new(), snapshots));
        Assert.Equal(["a2"], Choose(new("a2"), snapshots));
        Assert.Contains("outside", Assert.Throws<CommandException>(() => Choose(new("a3"), snapshots)).Message);
        Assert.Contains("several", Assert.Throws<CommandException>(() => Choose(new("a"), snapshots)).Message);
        Assert.Contains("no snapshot", Assert.Throws<CommandException>(() => Choose(new(""), snapshots)).Message);
    }

    [Fact]
    public void A_snapshot_of_a_second_cluster_is_taken_only_by_its_ID()
    {
        static List<Snapshot> Shared(string volume) => Snapshot.SeenBy("live",
            [.. Days(volume, 1, 2).Zip(["live", "drill"], (snapshot, cluster) => snapshot with { Tags = new() { Cluster = cluster } })]);
        Assert.Equal(["a1", "b1"], Choose(new(), Shared("a"), Shared("b")));
        Assert.Equal(["a2", "b2"], Choose(new("a2"), Shared("a"), Shared("b")));
        Assert.EndsWith("For its newest backup: --snapshot a2", Assert.Single(Notes(new(), Shared("a"))), StringComparison.Ordinal);
    }

    [Fact]
    public void A_backup_that_the_choice_has_passed_over_is_named()
    {
        var snapshots = Days("a", 1, 2, 3);
        Assert.EndsWith("--snapshot a3", Assert.Single(Notes(new(), snapshots)), StringComparison.Ordinal);
        Assert.EndsWith("--snapshot a2", Assert.Single(Notes(new(Until: snapshots[1].Time.AddMinutes(-2)), snapshots)), StringComparison.Ordinal);
        Assert.Empty(Notes(new(Until: snapshots[1].Time.AddHours(-2)), snapshots));
        Assert.Empty(Notes(new("a1"), snapshots));
    }

    [Theory]
    [InlineData("2026-12-25T11:49", true)]
    [InlineData("2026-12-25 11:49:04 UTC", true)]
    [InlineData("2026-12-25T12:49+01:00", true)]
    [InlineData("2026-12-26", true)]
    [InlineData("10m", true)]
    [InlineData("2026-12-25T11:49:03Z", false)]
    [InlineData("2026-12-25T11:48", false)]
    [InlineData("11m", false)]
    public void A_time_includes_the_backup_that_is_shown_with_it(string text, bool includes)
    {
        var until = SnapshotOptions.ParseTime(text, new(2026, 12, 25, 12, 0, 0, DateTimeKind.Utc));
        Assert.Equal(includes, DateTimeOffset.Parse("2026-12-25T11:49:04.5Z", CultureInfo.InvariantCulture) <= new DateTimeOffset(until!.Value));
    }

    [Theory]
    [InlineData("05/12/2026")]
    [InlineData("5.12.2026")]
    [InlineData("2026-13-01")]
    [InlineData("")]
    public void Other_dates_are_refused(string text) => Assert.Null(SnapshotOptions.ParseTime(text, DateTime.UtcNow));

    private static IEnumerable<string> Choose(SnapshotChoice choice, params List<Snapshot>[] volumes) =>
        choice.Choose(volumes.ToDictionary(list => list[0].Id[..1], IReadOnlyList<Snapshot> (list) => list)).Values.Select(snapshot => snapshot.Id);

    /// <summary>Those for restoring the first snapshot.</summary>
    private static IEnumerable<string> Notes(SnapshotChoice choice, List<Snapshot> snapshots) =>
        RestoreNotes.Of(new("a", "/backups/a"), new(RepositoryState.Open, "id", snapshots), choice, snapshots[0]);

    private static List<Snapshot> Days(string volume, params int[] days) =>
        [.. days.Select(day => new Snapshot($"{volume}{day}", DateTimeOffset.UnixEpoch.AddDays(day), new()))];
}
