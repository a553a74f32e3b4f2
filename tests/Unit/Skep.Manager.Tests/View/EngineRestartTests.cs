using Skep.Leader;
using Skep.Manager;
using Skep.UnitTests.Leader;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>A task that ended with its engine is no failure of its service, and a crash loop still is.</summary>
public sealed class EngineRestartTests
{
    private readonly LoopHarness _cluster = new(ManagerRules.Create);
    private readonly string _service;

    public EngineRestartTests()
    {
        _cluster.AddNode("h1");
        _service = _cluster.CreateService(Specs.Replicated("web", 1));
        _cluster.Advance(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public void A_day_of_restarts_raises_no_alarm()
    {
        var random = new Random(1);
        for (var end = _cluster.Now.AddDays(1); _cluster.Now < end;)
        {
            // An engine that stops in order reports its tasks before it restarts, and one that has crashed afterwards.
            var (task, isOrderly) = (_cluster.RunningTasksOf(_service)[0].Id, random.Next(2) == 0);
            if (isOrderly)
                _cluster.Engines.Fail(task);
            _cluster.Advance(TimeSpan.FromSeconds(10));
            _cluster.Arrive("h1");
            if (!isOrderly)
                _cluster.Engines.Fail(task);
            _cluster.Advance(TimeSpan.FromSeconds(10));
            Assert.Empty(_cluster.Picture.Overview.Problems);
            Assert.All(_cluster.Picture.Why(_service), reason => Assert.Equal(Cause.Status, reason.Cause));
            _cluster.Advance(TimeSpan.FromSeconds(random.Next(1200)));
        }
    }

    [Fact]
    public void A_crash_loop_shows_after_a_restart_and_outlasts_a_new_session_and_a_change_of_its_node()
    {
        _cluster.Arrive("h1");
        for (var crash = 0; crash < 4; crash++)
        {
            _cluster.Engines.Fail(_cluster.RunningTasksOf(_service)[0].Id);
            _cluster.Advance(TimeSpan.FromSeconds(10));
        }
        _cluster.Call(new NodeArrived("h1", null, "", _cluster.Run, "again") { IsResumed = true });
        _cluster.SetAvailability("h1", Wire.NodeSpec.Types.Availability.Pause);

        Assert.Contains("fail repeatedly", Assert.Single(_cluster.Picture.Overview.Problems).Text, StringComparison.Ordinal);
    }
}
