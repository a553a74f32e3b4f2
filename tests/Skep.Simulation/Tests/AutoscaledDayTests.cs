using Skep.Simulation.Deployments.Lifecycle;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Node autoscaling through a short day. ./test simulate day runs a whole one.</summary>
[Trait("Category", "slow")]
public sealed class AutoscaledDayTests
{
    private static readonly TimeSpan s_length = TimeSpan.FromHours(3);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Consolidation_follows_a_falling_load(bool packs)
    {
        var day = new AutoscaledDay(seed: 1) { Length = s_length, Packs = packs }.Run();
        Assert.Null(day.Failure);
        Assert.InRange(day.Excess, -0.2, 0.15);
        Assert.InRange(day.Destroyed, day.Bought - 1, day.Bought);
        Assert.NotEqual(0, day.Moves);
    }

    [Fact]
    public void Without_it_no_task_moves()
    {
        var day = new AutoscaledDay(seed: 1) { Length = s_length, Consolidates = false }.Run();
        Assert.Null(day.Failure);
        Assert.Equal(0, day.Moves);
        Assert.InRange(day.Destroyed, 0, day.Bought - 2);
    }
}
