using Skep.Manager.Life;
using Xunit;

namespace Skep.UnitTests.Manager;

/// <summary>The table of a host's life in a cluster.</summary>
public sealed class HostStagesTests
{
    [Fact]
    public void Every_stage_can_be_reached_and_left_for_good()
    {
        foreach (var stage in Enum.GetValues<HostStage>())
        {
            Assert.Contains(stage, From(HostStage.None));
            Assert.Contains(HostStage.None, From(stage));
        }
    }

    [Fact]
    public void A_locked_manager_serves_nobody_before_it_is_unlocked() =>
        Assert.Equal([HostStage.None, HostStage.Pending], HostStages.Moves.Where(move => move.From == HostStage.Locked).Select(move => move.To).Order());

    [Fact]
    public void The_picture_in_the_docs_is_the_table()
    {
        var page = File.ReadAllText(Path.Combine(SourceTree.Root, "docs", "internals", "design.md"));
        var picture = "stateDiagram-v2\n    [*] --> None\n" + string.Concat(HostStages.Moves.Select(move => $"    {move.From} --> {move.To}: {move.By}\n"));
        Assert.True(page.Contains(picture, StringComparison.Ordinal), $"docs/internals/design.md should have this picture:\n{picture}");
    }

    private static HashSet<HostStage> From(HostStage begin)
    {
        var reached = new HashSet<HostStage> { begin };
        while (HostStages.Moves.Where(move => reached.Contains(move.From)).Any(move => reached.Add(move.To)))
        {
            // One step further.
        }
        return reached;
    }
}
