using Skep.Volumes.Files;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class TargetPlanTests
{
    private const long Size = 100 << 20;

    [Fact]
    public void An_unchanged_earlier_state_stays_whole_while_there_is_room_for_both()
    {
        Assert.Equal("copy", Describe(new("ours", "same"), free: 2 * Size));
        Assert.Equal("move", Describe(new("ours", "same"), free: Size / 2));
    }

    [Fact]
    public void An_old_copy_of_another_history_is_kept_without_asking()
    {
        Assert.Equal("keep move", Describe(new("theirs", "same")));
        Assert.Equal("keep move", Describe(CopyMark.Parse([1])));
    }

    [Fact]
    public void An_earlier_state_is_kept_if_the_data_has_lost_more_than_half_since()
    {
        Assert.Equal("copy", Describe(new("ours", "same"), bytes: Size / 2));
        Assert.Equal("keep move", Describe(new("ours", "same"), bytes: Size / 3));
    }

    [Fact]
    public void Other_data_needs_the_flag_and_room_for_its_copy()
    {
        Assert.Contains("--replace", Assert.Throws<NodeRefusalException>(() => Describe(null)).Message);
        Assert.Contains("--replace", Assert.Throws<NodeRefusalException>(() => Describe(new("ours", "before a write"))).Message);
        Assert.Equal("keep move", Describe(null, replaces: true));
        Assert.StartsWith("the disk of w2 is too full", Assert.Throws<NodeRefusalException>(() => Describe(null, Size, replaces: true)).Message);
    }

    private static string Describe(CopyMark? mark, long free = 10 * Size, bool replaces = false, long bytes = Size)
    {
        var volume = new VolumeReport("data", "id", "same") { Allocated = Size, Bytes = Size };
        var plan = TargetPlan.Of(new() { Description = new() { Hostname = "w2" } }, new(0, 0, [volume with { Bytes = bytes }]),
            new(free, 0, [volume with { Mark = mark }]), new Dictionary<string, string> { ["data"] = "ours" }, replaces);
        return string.Join(' ', plan.Kept.Select(_ => "keep").Concat(plan.Seeds.Select(seed => seed.Moves ? "move" : "copy")));
    }
}
