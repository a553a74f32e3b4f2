using Skep.Leader.Rebalancing;
using Skep.UnitTests.Leader.Scheduling;
using Xunit;

namespace Skep.UnitTests.Leader.Automation;

public sealed class ConsolidationTests
{
    private readonly SizedCluster _cluster = new();

    public ConsolidationTests() => _cluster.AddNodes("a b c d");

    [Theory]
    [InlineData(0, "a4 b4")]
    [InlineData(20, "a3 b3 c2")]
    [InlineData(40, "a2 b2 c2 d2")]
    public void As_many_nodes_are_emptied_as_the_headroom_allows(int headroom, string places)
    {
        _cluster.Start("web", 8, cpus: 1);
        var plan = Plan("b c d", headroom);
        _cluster.Move(plan.Moves);
        Assert.Equal(places, _cluster.Places());
        Assert.All(plan.Rows, row => Assert.Equal(places.Contains(row.Node, StringComparison.Ordinal), row.Obstacle.Length > 0));
        Assert.DoesNotContain(plan.Moves, move => plan.Moves.Any(other => other.From == move.To));
    }

    [Theory]
    [InlineData("volume", "one.1 cannot move, because it has local data in /data")]
    [InlineData("stop-first", "one.1 cannot move, because it has one replica and updates stop-first. To move it anyway: x-rebalance: true")]
    [InlineData("job", "the job one is running there")]
    [InlineData("constraint", "no other node can run one")]
    [InlineData("large", "one.1 fits on no other node")]
    [InlineData("measured", "one.1 fits on no other node")]
    [InlineData("affinity", "one.1 fits on no other node that suits the affinity rules for it")]
    [InlineData("paused", "it is paused")]
    [InlineData("movable", "")]
    public void A_node_stays_for_a_task_that_cannot_move(string kind, string obstacle)
    {
        _cluster.Start("web", 3, cpus: 1);
        _cluster.Start("agent", 1, cpus: 0.1, change: spec => spec.Global = new());
        var one = _cluster.Start("one", 1, cpus: kind == "large" ? 3 : 1, change: spec =>
        {
            spec.Update = new() { Order = kind == "stop-first" ? default : Wire.UpdateConfig.Types.UpdateOrder.StartFirst };
            if (kind == "volume")
                spec.Task.Container.Mounts.Add(new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = "data", Target = "/data" });
            if (kind == "job")
                (spec.ReplicatedJob, spec.Update) = (new() { MaxConcurrent = 1, TotalCompletions = 1 }, null);
            if (kind == "constraint")
                spec.Task.Placement = new() { Constraints = { "node.id==d" } };
            if (kind == "affinity")
                spec.Labelled("skep.affinity.forbid=web");
        });
        if (kind == "measured")
            _cluster.Used[_cluster.Loop.RunningTasksOf(one)[0].Id] = new(3.5, 0);
        if (kind == "paused")
            _cluster.Loop.SetAvailability("d", Wire.NodeSpec.Types.Availability.Pause);
        Assert.Equal(obstacle, Assert.Single(Plan("d", headroom: 20).Rows).Obstacle);
    }

    [Fact]
    public void The_headroom_is_that_of_the_nodes_that_can_run_the_tasks()
    {
        _cluster.Start("web", 4, cpus: 1, change: spec => spec.Task.Placement = new() { Constraints = { "node.id!=a", "node.id!=b" } });
        Assert.Equal("without it, the other nodes would need 100% of their CPUs, and the headroom allows 80%",
            Assert.Single(Plan("d", headroom: 20).Rows).Obstacle);
    }

    [Theory]
    [InlineData(9, 2)]
    [InlineData(10, 1)]
    public void An_idle_node_stays_while_it_is_the_headroom(int replicas, int spare)
    {
        _cluster.SetPacking(true);
        _cluster.Start("web", replicas, cpus: 1);
        _cluster.AddNodes("e");
        Assert.Equal(spare, Plan("d e", headroom: 20).Rows.Count(row => row.Obstacle.Length == 0));
    }

    [Fact]
    public void A_node_is_emptied_onto_a_candidate_that_must_stay()
    {
        _cluster.Start("tied", 2, cpus: 0.1, change: spec => spec.Task.Placement = new() { Constraints = { "node.id==c" } });
        _cluster.Start("web", 2, cpus: 1, change: spec => spec.Task.Placement = new() { Constraints = { "node.id!=a", "node.id!=b" } });
        _cluster.Start("more", 2, cpus: 0.25, change: spec => spec.Task.Placement = new() { Constraints = { "node.id==c" } });
        _cluster.Used[_cluster.State.Tasks.OnNode("d").Single().Id] = new(2, 0);
        _cluster.Move(Plan("c d", headroom: 0).Moves);
        Assert.Equal("c6", _cluster.Places());
    }

    [Fact]
    public void A_marked_node_is_emptied_unasked_and_loses_its_mark_with_its_pause()
    {
        _cluster.Start("web", 4, cpus: 1);
        SetD(Wire.NodeSpec.Types.Availability.Pause);
        _cluster.Move(ConsolidationPlan.Of(_cluster.State, new([], 0), _cluster.Used).Moves);
        Assert.Equal("a2 b1 c1", _cluster.Places());
        Assert.Contains("task web.4 moved from d to a: d is underused", _cluster.Loop.History());
        SetD(Wire.NodeSpec.Types.Availability.Active);
        Assert.Empty(_cluster.State.Nodes["d"].Spec.Annotations.Labels);

        void SetD(Wire.NodeSpec.Types.Availability availability) => _cluster.Loop.Call<Wire.UpdateNodeResponse>(new Wire.UpdateNodeRequest
        {
            NodeId = "d",
            NodeVersion = _cluster.State.Nodes["d"].Meta.Version,
            Spec = new() { Availability = availability, Annotations = new() { Labels = { ["skep.emptying"] = "true" } } },
        });
    }

    private ConsolidationPlan Plan(string nodes, int headroom) =>
        ConsolidationPlan.Of(_cluster.State, new(nodes.Split(' '), headroom), _cluster.Used);
}
