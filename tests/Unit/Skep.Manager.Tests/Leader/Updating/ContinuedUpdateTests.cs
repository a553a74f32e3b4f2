using Xunit;
using static Skep.UnitTests.Leader.Updating.RollingUpdateTests;
using UpdateState = Skep.Wire.UpdateStatus.Types.UpdateState;

namespace Skep.UnitTests.Leader.Updating;

/// <summary>An update keeps its delay and its monitoring when it is continued from the state.</summary>
public sealed class ContinuedUpdateTests
{
    [Fact]
    public void A_new_leader_completes_an_update_when_its_monitoring_time_is_over()
    {
        var harness = NewHarness();
        var web = CreateService(harness, 2, new Wire.UpdateConfig { Parallelism = 0, Monitor = Specs.Seconds(60) });
        harness.SetImage(web, "app:2");
        harness.Advance(TimeSpan.FromSeconds(40));
        harness.ChangeLeader();
        harness.Advance(TimeSpan.FromSeconds(19));
        Assert.Equal(UpdateState.Updating, Status(harness, web).State);
        harness.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(UpdateState.Completed, Status(harness, web).State);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    public void Tasks_stay_monitored_after_a_change_of_leader_or_of_a_label(bool isNewLeader, ulong parallelism)
    {
        var harness = NewHarness();
        var web = CreateService(harness, 3, new() { Parallelism = parallelism, Delay = Specs.Seconds(20), Monitor = Specs.Seconds(30) });
        harness.SetImage(web, "app:2");
        harness.Advance(TimeSpan.FromSeconds(25));
        if (isNewLeader)
            harness.ChangeLeader();
        else
            harness.UpdateService(web, spec => spec.Annotations.Labels["team"] = "shop");
        harness.Advance(TimeSpan.FromSeconds(4));
        harness.Engines.Fail(harness.RunningTasksOf(web)[0].Id);
        harness.Settle();
        Assert.Equal(UpdateState.Paused, Status(harness, web).State);
    }

    [Fact]
    public void A_new_leader_does_not_monitor_a_task_for_longer()
    {
        var harness = NewHarness();
        var web = CreateService(harness, 2, new() { Parallelism = 1, Delay = Specs.Seconds(60), Monitor = Specs.Seconds(30) });
        harness.SetImage(web, "app:2");
        harness.Advance(TimeSpan.FromSeconds(25));
        harness.ChangeLeader();
        harness.Advance(TimeSpan.FromSeconds(6));
        harness.Engines.Fail(harness.RunningTasksOf(web)[0].Id);
        harness.Advance(Long);
        Assert.Equal(UpdateState.Completed, Status(harness, web).State);
    }

    [Fact]
    public void A_new_leader_waits_for_the_rest_of_the_delay()
    {
        var harness = NewHarness();
        var web = CreateService(harness, 3, new() { Parallelism = 1, Delay = Specs.Seconds(40) });
        harness.SetImage(web, "app:2");
        foreach (var updated in new[] { 1, 2 })
        {
            harness.Advance(TimeSpan.FromSeconds(10));
            harness.ChangeLeader();
            harness.Advance(TimeSpan.FromSeconds(29));
            Assert.Equal(updated, Count(harness, web, "app:2"));
            harness.Advance(TimeSpan.FromSeconds(1));
            Assert.Equal(updated + 1, Count(harness, web, "app:2"));
        }
    }
}
