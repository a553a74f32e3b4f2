using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class SnapshotContentsTests
{
    private static readonly DateTimeOffset s_start = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Any_folder_name_survives_the_tags_of_restic()
    {
        var contents = new SnapshotContents(["/", "/a,b+c=d", "/größe 1"], ["app_dump"], [new("app_migrate", 12)]);
        var tags = new SnapshotTags { Contents = contents, Owner = "app" }.ToList().ToList();
        Assert.DoesNotContain(tags, tag => tag.Contains(',', StringComparison.Ordinal));
        var read = SnapshotTags.Parse(tags);
        Assert.Equal("app", read.Owner);
        Assert.Equal(contents.Excluded, read.Contents!.Excluded);
        Assert.Equal(contents.SavedWith, read.Contents.SavedWith);
        Assert.Equal(contents.Migrations, read.Contents.Migrations);
    }

    [Fact]
    public void A_complete_snapshot_differs_from_one_that_says_nothing()
    {
        Assert.Empty(SnapshotTags.Parse([.. new SnapshotTags { Contents = new([], [], []) }.ToList()]).Contents!.Excluded);
        Assert.Null(SnapshotTags.Parse(["cluster=c", "bytes=5"]).Contents);
    }

    [Theory]
    [InlineData(false, null, 2)]
    [InlineData(true, null, 1)]
    [InlineData(false, "app_migrate:1", 1)]
    public void A_failed_release_counts_unless_it_skipped_the_job_or_the_data_was_restored(bool isSkipped, string? restored, int expected)
    {
        var failed = ReleaseOf(2, "job:2") with { Outcome = Release.Failed, SkippedJobs = isSkipped ? ["app_migrate"] : [] };
        var history = new ReleaseHistory([ReleaseOf(1, "job:1"), failed, ReleaseOf(4, "job:1")]);
        var label = restored is null ? null : $"{s_start.AddHours(3).ToUnixTimeSeconds()} {restored}";
        Assert.Equal([new Migration("app_migrate", expected)], Migration.Of(history, label));
    }

    [Fact]
    public void The_warning_of_a_later_migration_names_the_snapshot_before_it()
    {
        List<Snapshot> all =
            [SnapshotOf("first", 1, migrated: 1), SnapshotOf("second", 2, migrated: 2), SnapshotOf("third", 3, migrated: 2)];
        Assert.EndsWith("--snapshot first", new ContentChecks("app_data", all[2]).MigrationWarning(release: 1, all));
        Assert.Null(new ContentChecks("app_data", all[2]).MigrationWarning(release: 2, all));
    }

    [Theory]
    [InlineData(1_000_000, false, false)]
    [InlineData(400_000, false, true)]
    [InlineData(400_000, true, false)]
    public void Excluded_folders_do_not_make_a_snapshot_seem_small(long size, bool excludes, bool warns)
    {
        var tags = new SnapshotTags { Bytes = excludes ? 1_000_000 : size, Contents = new(excludes ? ["/cache"] : [], [], []) };
        var checks = new ContentChecks("app_data", new("id", s_start, tags) { Size = size });
        Assert.Equal(warns, checks.SizeWarning(present: 1_100_000, isExcluding: !excludes) is not null);
    }

    [Theory]
    [InlineData("3,1,", "skep rollback app --to 3 --with-data")]
    [InlineData("3,1,ab12,app_db,app_wal", "skep rollback app --to 3 --with-data --snapshot ab12 --volume app_db --volume app_wal")]
    [InlineData("3,1,,a;b", null)]
    public void An_interrupted_rollback_remembers_its_volumes(string label, string? command)
    {
        var stop = RollbackStop.Parse(new Dictionary<string, string> { [VolumeLabels.DataRollback] = label });
        Assert.Equal((command, command is null ? null : label), (stop?.CommandFor("app"), stop?.ToString()));
    }

    private static Snapshot SnapshotOf(string id, int hour, int migrated) =>
        new(id, s_start.AddHours(hour), new() { Contents = new([], [], [new("app_migrate", migrated)]) });

    private static Release ReleaseOf(int number, string jobImage)
    {
        static WantedService Service(string key, string image, Dictionary<string, Readiness> after) =>
            new(key, new() { Name = $"app_{key}", TaskTemplate = new() { ContainerSpec = new() { Image = image } } }, after, []);
        WantedService[] services = [Service("migrate", jobImage, []), Service("web", "web:1", new() { ["migrate"] = Readiness.Completed })];
        return new("app", number)
        {
            Outcome = Release.Succeeded,
            Time = s_start.AddHours(number),
            Content = new() { Name = "app", Networks = [], Configs = [], Secrets = [], Findings = [], Services = services },
        };
    }
}
