using Skep.Leader;
using Skep.Leader.Nodes;
using Xunit;

namespace Skep.UnitTests.Leader.Nodes;

/// <summary>What somebody with a worker token or a worker's certificate can make managers store.</summary>
public sealed class NodeLimitsTests
{
    private readonly LoopHarness _harness = new(() => [new UnseenNodesRule()]);

    [Fact]
    public void A_description_of_megabytes_is_refused_and_one_of_a_busy_engine_taken()
    {
        _harness.AddNode("node");
        var description = new Wire.NodeDescription { Hostname = "h", Engine = new Wire.EngineDescription { Labels = { ["a"] = new string('x', 20_000) } } };
        _harness.Call(new NodeArrived("node", description, ""));
        description.Engine.Labels["b"] = new string('x', 14_000_000);
        var refused = Assert.Throws<ControlException>(() => _harness.Call(new NodeArrived("node", description, "")));
        Assert.Equal(ControlError.InvalidArgument, refused.Error);
        Assert.Single(_harness.State.Nodes["node"].Description.Engine.Labels);
    }

    [Fact]
    public void Texts_of_a_status_are_cut_and_what_is_still_too_large_is_not_taken()
    {
        var status = new Wire.TaskStatus { Message = new string('m', 1_000_000), Err = new string('e', NodeLimits.StatusTextLength - 1) + "😀 and more" };
        Assert.True(NodeLimits.Fit(status));
        Assert.Equal(NodeLimits.StatusTextLength, status.Message.Length);
        Assert.Equal(new string('e', NodeLimits.StatusTextLength - 1), status.Err);
        status.Container = new Wire.ContainerStatus { ContainerId = new string('c', 1_000_000) };
        Assert.False(NodeLimits.Fit(status));
    }

    [Fact]
    public void A_status_keeps_its_lines_and_loses_terminal_escapes()
    {
        var status = new Wire.TaskStatus { Message = "\u009b2J", Err = "größer\n\tat \e[2J\r" };
        NodeLimits.MakePrintable(status);
        Assert.Equal((" 2J", "größer\n\tat  [2J "), (status.Message, status.Err));
    }

    [Fact]
    public void Of_nodes_that_never_came_the_oldest_are_forgotten()
    {
        _harness.AddNode("seen");
        for (var i = 0; i < NodeLimits.NodesNeverSeen + 5; i++)
            _harness.Call(new CertificateIssued($"n{i}", new Wire.Certificate(), default));
        _harness.Settle();
        Assert.Equal(NodeLimits.NodesNeverSeen + 1, _harness.State.Nodes.Count);
        Assert.Contains("seen", _harness.State.Nodes.Keys);
        Assert.DoesNotContain("n4", _harness.State.Nodes.Keys);
        Assert.Contains("n5", _harness.State.Nodes.Keys);
    }

    [Fact]
    public void Of_skepds_that_have_not_shown_their_host_the_oldest_are_forgotten()
    {
        for (var i = 0; i < NodeLimits.UnprovenSkepds + 5; i++)
        {
            _harness.Call(new AddManager(new Skep.State.Manager { Id = $"s{i}", Standby = true, Addr = "10.0.0.2:2377" }));
            if (i == 0)
                _harness.Call(new ManagerReport("s0", "node", "", "", 0));
            _harness.Advance(TimeSpan.FromSeconds(1));
        }
        Assert.Equal(NodeLimits.UnprovenSkepds, _harness.State.Managers.Values.Count(manager => manager.Standby && !manager.HostProven));
        Assert.Contains("s0", _harness.State.Managers.Keys);
        Assert.DoesNotContain("s4", _harness.State.Managers.Keys);
    }

    [Fact]
    public void A_node_writes_a_burst_at_once_and_then_waits_and_others_do_not_wait_for_it()
    {
        var (allowances, now) = (new NodeAllowances(), TimeSpan.FromDays(50));
        Assert.Equal(TimeSpan.Zero, allowances.Spend("a", 16 << 20, now));
        Assert.Equal(TimeSpan.FromSeconds(4), allowances.Spend("a", 1 << 20, now));
        Assert.Equal(TimeSpan.Zero, allowances.Spend("b", 1 << 20, now));
        Assert.Equal(TimeSpan.Zero, allowances.Spend("a", 1 << 10, now + TimeSpan.FromSeconds(10)));
    }
}
