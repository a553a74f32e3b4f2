using Skep.Client;
using Skep.View;
using Skep.Volumes.ClusterBackups;
using Skep.Volumes.Saving;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class ClusterBackupTests
{
    private const string Own = "skep-own";

    private static readonly DateTimeOffset s_start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Retention_is_bounded_and_leaves_each_state_its_images()
    {
        for (var seed = 0; seed < 10; seed++)
        {
            var (random, time, images) = (new Random(seed), s_start, "");
            List<Snapshot> all = [Make("state", "x", time, "skep-other")];
            for (var n = 0; n < 300; n++)
            {
                time = time.AddMinutes(random.Next(5, 1500));
                // A rollback returns to images that the storage may still have.
                images = n == 0 || random.Next(3) == 0 ? $"{random.Next(40)}" : images;
                if (!all.Exists(snapshot => snapshot.Tags is { Source: "images" } tags && tags.Series == images))
                    all.Add(Make("images", images, time));
                var newest = Make("state", images, time);
                all = Snapshot.SeenBy(Own, [.. all, newest]);
                var left = new ClusterSnapshots(all = [.. all.Except(new ClusterSnapshots(all).Expired())]);
                Assert.Equal(("skep-other", newest), (all[0].Tags.Cluster, all[^1]));
                Assert.All(left.Own.Where(snapshot => snapshot.Tags.Source == "state"), state => Assert.NotNull(left.ImagesOf(state)));
                Assert.InRange(all.Count, 3, 31);
            }
        }
    }

    [Fact]
    public void The_user_chooses_between_clusters()
    {
        var (old, newest) = (Make("state", "", s_start), Make("state", "", s_start.AddHours(1)));
        Assert.Equal(newest, new ClusterSnapshots([old, newest, Make("images", "a", s_start.AddHours(2))]).Choose(null));
        var shared = new ClusterSnapshots([old, newest, Make("state", "", s_start.AddHours(2), "skep-other")]);
        Assert.Contains(newest.ShortId, Assert.Throws<CommandException>(() => shared.Choose(null)).Message, StringComparison.Ordinal);
        Assert.Equal(old, shared.Choose(old.ShortId));
        Assert.Throws<CommandException>(() => shared.Choose(""));
    }

    [Theory]
    [InlineData(null, null, true)]
    [InlineData(4, null, false)]
    [InlineData(6, null, null)]
    [InlineData(24 * 60, null, true)]
    [InlineData(-60, null, true)]
    [InlineData(3000, 14, false)]
    [InlineData(20, 15, true)]
    public void A_backup_is_due_daily_after_a_change_and_after_a_failure(int? minutesSinceBackup, int? minutesSinceFailure, bool? isDue)
    {
        var last = new BackupState("", "")
        {
            Saved = minutesSinceBackup is { } saved ? s_start.AddMinutes(-saved) : null,
            Failure = minutesSinceFailure is { } failed ? new(s_start.AddMinutes(-failed), "full") : null,
        };
        Assert.Equal(isDue, ClusterBackupSchedule.IsDue(last, isSameStorage: true, s_start));
        Assert.True(ClusterBackupSchedule.IsDue(last, isSameStorage: false, s_start));
    }

    private static Snapshot Make(string part, string images, DateTimeOffset time, string cluster = Own) =>
        new($"{part[0]}{(time - s_start).TotalMinutes:0000000}{cluster}", time, new() { Cluster = cluster, Source = part, Series = images });
}
