using Skep.Docker;
using Skep.Volumes.Generations;
using Skep.Volumes.Helpers;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class CopyVerdictTests
{
    private static readonly VolumeRecord s_trusted = new("data", "id", "id-w1", "w1") { Generation = 10 };
    private static readonly VolumeRecord s_restored = s_trusted with { Doubt = VolumeDoubt.Unconfirmed };

    [Fact]
    public void A_newer_generation_wins_over_a_restored_record() =>
        Assert.Equal(("w2", VolumeDoubt.None), Judge(s_restored, Copy("w1", changed: 9), Stamped(Copy("w2"), 11, "w2")));

    [Fact]
    public void The_copy_that_was_left_points_to_a_node_that_is_down() =>
        Assert.Equal(("w2", VolumeDoubt.Unconfirmed), Judge(s_restored, Stamped(Copy("w1"), 11, "w2")));

    [Fact]
    public void A_stamp_from_before_the_record_does_not_count() =>
        Assert.Equal(("w1", VolumeDoubt.None), Judge(s_restored, Stamped(Copy("w1", changed: 9), 9, "w2"), Stamped(Copy("w2"), 9, "w2")));

    [Fact]
    public void A_move_of_the_last_release_is_followed_by_its_mark()
    {
        Assert.Equal(("w2", VolumeDoubt.None), Judge(s_restored, Marked(Copy("w1")), Copy("w2", changed: 9)));
        Assert.Equal(("w1", VolumeDoubt.Outdated), Judge(s_restored, Marked(Copy("w1"))));
    }

    [Fact]
    public void The_user_chooses_if_another_copy_was_written_later() =>
        Assert.Equal(("w1", VolumeDoubt.Disputed), Judge(s_restored, Copy("w1"), Copy("w2", changed: 9)));

    [Fact]
    public void A_disk_that_went_back_is_outdated()
    {
        var record = s_trusted with { IsStamped = true };
        Assert.Equal(("w1", VolumeDoubt.None), Judge(record, Stamped(Copy("w1"), 10, "w1")));
        Assert.Equal(("w1", VolumeDoubt.Outdated), Judge(record, Stamped(Copy("w1"), 9, "w1")));
        Assert.Equal(("w1", VolumeDoubt.Outdated), Judge(record, Copy("w1")));
        // With the manager on the same disk, only the storage knows.
        Assert.Equal(VolumeDoubt.Outdated, Stamped(Copy("w1"), 10, "w1").Judge(record, backedUp: 11).Doubt);
    }

    [Fact]
    public void A_volume_that_was_deleted_is_not_called_a_copy()
    {
        var record = s_restored with { IsStamped = true, OldCopies = new("w2") };
        var verdict = CopyVerdict.Of(record, [Stamped(Copy("w1"), 10, "w1") with { Report = null }], _ => false);
        var text = DoubtText.Of(VolumeRecord.Parse(verdict.ToLabels())!)!;
        Assert.Equal("data is recorded on w1, but is missing or empty there", text.Problem);
        Assert.Equal(["skep volume restore data", "skep volume use data w2"], text.Choices.SkipLast(1).Select(choice => choice.Command));
        Assert.Equal(("to start with an empty volume", "skep volume confirm data --force"), text.Choices[^1]);
        Assert.False(CopyVerdict.Of(record, [Stamped(Copy("w1"), 9, "w1")], _ => false).IsMissing);
    }

    [Fact]
    public void A_node_that_returns_never_takes_the_services_from_a_trusted_copy()
    {
        var verdict = CopyVerdict.Of(s_trusted with { Unchecked = new("w2") }, [Copy("w1"), Stamped(Copy("w2"), 11, "w2")], _ => false);
        Assert.Equal(("w1", VolumeDoubt.None, "w2"), (verdict.Hostname, verdict.Doubt, verdict.Diverged.Text));
    }

    [Fact]
    public void A_rejoined_host_gets_the_record_only_with_data()
    {
        var (record, copy) = (s_trusted with { NodeId = "former" }, Copy("w1"));
        Assert.Equal("id-w1", CopyVerdict.Of(record, [copy], _ => true).NodeId);
        Assert.Equal("former", CopyVerdict.Of(record, [copy with { Report = copy.Report! with { IsEmpty = true } }], _ => true).NodeId);
    }

    [Fact]
    public void A_hostname_alone_does_not_get_a_stamped_volume()
    {
        var record = s_trusted with { NodeId = "former", IsStamped = true };
        string NodeFor(NodeCopy copy) => CopyVerdict.Of(record, [copy], _ => true).NodeId;
        Assert.Equal("id-w1", NodeFor(Stamped(Copy("w1"), 10, "w1")));
        Assert.All([Copy("w1"), Stamped(Copy("w1"), 10, "w1", "guess"), Stamped(Copy("w1"), 10, "w2")],
            copy => Assert.Equal("former", NodeFor(copy)));
    }

    [Fact]
    public void A_worker_cannot_attract_a_service_with_a_stamp_of_its_own()
    {
        var old = Stamped(Copy("w2"), 9, "w2");
        foreach (var forged in new[] { Stamped(Copy("w2"), 11, "w2", "guess"), old with { Stamp = old.Stamp! with { Generation = 11 } } })
        {
            Assert.Equal(("w1", VolumeDoubt.Disputed), Judge(s_restored, Copy("w1", changed: 9), forged));
            Assert.Equal(("w1", VolumeDoubt.Disputed), Judge(s_restored, forged));
        }
        Assert.Equal(("w1", VolumeDoubt.Disputed), Judge(s_restored with { Id = "" }, Copy("w1"), Stamped(Copy("w2"), 11, "w2", "")));
        Assert.Equal(("w1", VolumeDoubt.Disputed), Judge(s_restored, Copy("w1") with { Report = null }, Copy("w2")));
    }

    [Fact]
    public void A_volume_without_a_record_is_followed_from_node_to_node()
    {
        var record = s_restored with { Id = "" };
        NodeCopy[] copies = [Stamped(Copy("w1"), 11, "w2"), Stamped(Copy("w2"), 12, "w3"), Stamped(Copy("w3"), 13, "w3")];
        Assert.Equal(("w3", VolumeDoubt.None), Judge(record, copies));
        Assert.True(CopyVerdict.KeepsRecord(record, CopyVerdict.Of(record, copies, _ => false)));
        Assert.False(CopyVerdict.KeepsRecord(record, CopyVerdict.Of(record, [Copy("w1")], _ => false)));
    }

    [Fact]
    public void A_malformed_stamp_is_ignored()
    {
        var good = Stamped(Copy("w1"), 11, "w1").Stamp!;
        static Stamp? Read(Stamp stamp) =>
            NodeCopy.Of(new(), new(0, 0, []) { Stamps = new Dictionary<string, Stamp> { ["data"] = stamp } }, "data").Stamp;
        Assert.Equal(good, Read(good));
        Assert.All([good with { Generation = long.MaxValue }, good with { Lineage = new('x', 2000) }, good with { NodeId = "" }],
            stamp => Assert.Null(Read(stamp)));
    }

    [Fact]
    public void Asking_again_releases_no_copy()
    {
        var (old, marked) = (Stamped(Copy("w1"), 10, "w1"), Marked(Copy("w1")));
        var behindBackup = old.Judge(s_trusted, backedUp: 11);
        Assert.Equal(("w1", VolumeDoubt.Outdated), Judge(behindBackup, old));
        Assert.Equal(("w1", VolumeDoubt.Outdated), Judge(behindBackup with { Doubt = VolumeDoubt.Unconfirmed }, old));
        Assert.Equal(("w1", VolumeDoubt.Outdated), Judge(CopyVerdict.Of(s_restored, [marked], _ => false), marked));
        var disputed = CopyVerdict.Of(s_restored, [Copy("w1"), Copy("w2", changed: 9)], _ => false);
        Assert.Equal(("w1", VolumeDoubt.Disputed), Judge(disputed, Copy("w1", changed: 10), Copy("w2", changed: 9)));
        // The right disk is back.
        Assert.Equal(("w1", VolumeDoubt.None), Judge(behindBackup, Stamped(Copy("w1"), 11, "w1")));
    }

    [Fact]
    public void A_deletion_says_whether_the_copy_has_changed()
    {
        var left = Stamped(Copy("w2"), 10, "w1");
        Assert.Contains("has not changed", CopyRemoval.Describe(left, s_trusted), StringComparison.Ordinal);
        Assert.Contains("HAS CHANGED",
            CopyRemoval.Describe(left with { Report = left.Report! with { Fingerprint = "other" } }, s_trusted), StringComparison.Ordinal);
        Assert.Contains("exists nowhere else", CopyRemoval.Describe(Copy("w2"), s_trusted), StringComparison.Ordinal);
    }

    [Fact]
    public void A_record_in_doubt_has_the_labels_that_stop_the_last_release()
    {
        var record = s_restored with { IsStamped = true, Replaced = 7, Unchecked = new("w2 w3"), Diverged = new("w4") };
        Assert.Equal(record, VolumeRecord.Parse(record.ToLabels()));
        Assert.Contains("io.skep.volume.held", record.ToLabels().Keys);
        Assert.Contains("io.skep.volume.restoring", record.ToLabels().Keys);
    }

    [Fact]
    public void A_snapshot_keeps_its_history_in_tags()
    {
        var tags =
            new SnapshotTags { VolumeId = "id", Generation = 11, Release = new("shop", 3, 99), Retention = new("daily=7 last=3", 98) };
        Assert.Equal(tags, SnapshotTags.Parse([.. tags.ToList()]));
    }

    private static (string, VolumeDoubt) Judge(VolumeRecord record, params NodeCopy[] copies)
    {
        var verdict = CopyVerdict.Of(record, copies, _ => false);
        return (verdict.Hostname, verdict.Doubt);
    }

    private static NodeCopy Copy(string host, int changed = 1) => new(
        new() { ID = $"id-{host}", Description = new() { Hostname = host } },
        new VolumeReport("data", host, "content") { Changed = DateTimeOffset.FromUnixTimeSeconds(changed) },
        Stamp: null);

    private static NodeCopy Marked(NodeCopy copy) => copy with { Report = copy.Report! with { Mark = new("lineage", "content") } };

    private static NodeCopy Stamped(NodeCopy copy, long generation, string current, string key = "id") => copy with
    {
        Stamp = new Stamp(generation, $"id-{current}", current, 0, copy.Hostname, current == copy.Hostname ? null : "content")
            .SignedFor(s_trusted with { Id = key }),
    };
}
