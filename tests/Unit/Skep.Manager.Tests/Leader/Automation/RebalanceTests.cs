using Skep.Leader.Rebalancing;
using Skep.Manager;
using Xunit;

namespace Skep.UnitTests.Leader.Automation;

public sealed class RebalanceTests
{
    private readonly LoopHarness _cluster = new(ManagerRules.Create);
    private readonly Dictionary<string, Amount> _used = [];

    public RebalanceTests() => AddNode("a");

    [Fact]
    public void Tasks_move_one_by_one_and_the_new_one_first()
    {
        var web = Start("web", 6, spec => spec.Update = new() { Parallelism = 1, Delay = Specs.Seconds(10) });
        AddNode("b");
        AddNode("c");
        Assert.Equal(4, Begin().Count);
        for (var second = 0; second < 60; second++)
        {
            Assert.InRange(_cluster.RunningTasksOf(web).Count, 6, 7);
            Assert.Equal(Math.Min(4, (second + 10) / 15), _cluster.State.Services[web].Automation.MovedAt.Count);
            _cluster.Advance(TimeSpan.FromSeconds(1));
        }
        Assert.Equal("a2 b2 c2", Places());
        Assert.Contains("task web.6 moved from a to b: b was empty", _cluster.History());
        Assert.Null(_cluster.State.Services[web].UpdateStatus);
        Assert.Empty(Plan());
        Assert.Equal(4, Resting());
        _cluster.Advance(TaskMover.Rest);
        Assert.Equal(0, Resting());

        int Resting() => _cluster.RunningTasksOf(web).Count(task => TaskMover.Rests(_cluster.State.Services[web], task, _cluster.Now));
    }

    [Theory]
    [InlineData("fails", "a4", "could not be moved")]
    [InlineData("paused", "a4", "rebalancing was paused")]
    [InlineData("scaled", "a3", "the service was changed")]
    [InlineData("target lost", "a4", "the node can no longer run it")]
    [InlineData("source lost", "b4", "b was empty")]
    [InlineData("new leader", "a2 b2", "b was empty")]
    public void Whatever_happens_during_a_move_leaves_one_task_in_each_slot(string what, string places, string told)
    {
        var web = Start("web", 4);
        AddNode("b");
        Begin();
        switch (what)
        {
            case "fails": _cluster.Engines.Fail(_cluster.State.Tasks.OnNode("b").Single().Id); break;
            case "paused": _cluster.Pause(true); break;
            case "scaled": _cluster.Scale(web, 3); break;
            case "new leader": _cluster.ChangeLeader(); break;
            default: _cluster.LoseNode(what == "target lost" ? "b" : "a"); break;
        }
        _cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(places, Places());
        Assert.Contains(_cluster.History(), line => line.Contains(told, StringComparison.Ordinal));
        Assert.Equal(what == "fails", _cluster.State.Services[web].Automation.RebalanceFailure.Length > 0);
        Assert.Null(_cluster.State.Services[web].UpdateStatus);
    }

    [Fact]
    public void Nothing_moves_away_from_data_or_against_placement()
    {
        Start("db", 2, spec => spec.Task.Container.Mounts.Add(new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = "data", Target = "/data" }));
        Start("left", 2, spec => spec.Labelled("skep.rebalance=false"));
        var tied = Start("tied", 2);
        _cluster.UpdateService(tied, spec => spec.Task.Placement = new() { Constraints = { "node.hostname==a" } });
        AddNode("b");
        Assert.Empty(Plan());
    }

    [Fact]
    public void Zones_come_before_nodes()
    {
        Start("web", 8, spec => spec.Task.Placement = new() { Preferences = { new Wire.PlacementPreference { Spread = new() { SpreadDescriptor = "node.labels.zone" } } } });
        AddNode("b", "far");
        AddNode("c", "far");
        Begin();
        _cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("a4 b2 c2", Places());
    }

    [Fact]
    public void Measured_usage_decides_which_tasks_move()
    {
        var services = Enumerable.Range(0, 6).Select(number => Start($"s{number}", 1)).ToList();
        AddNode("b");
        Assert.Equal(3, Plan().Count);
        var heavy = _cluster.RunningTasksOf(services[2])[0];
        _used[heavy.Id] = new(0.6, 0);
        Assert.Equal(heavy, Assert.Single(Plan()).Task);
        _used["b"] = new(3.9, 0);
        Assert.Empty(Plan());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Plans_come_to_an_end_and_leave_every_service_spread(int seed)
    {
        var random = new Random(seed);
        for (var number = 0; number < 20; number++)
        {
            Start($"s{number}", (ulong)random.Next(1, 12), spec => spec.Task.Resources = new() { Reservations = new() { NanoCpus = random.Next(3) * 70_000_000L, MemoryBytes = random.Next(3) * (100L << 20) } });
            AddNode($"n{number}");
        }
        for (var plans = 0; Begin().Count > 0; plans++)
        {
            Assert.InRange(plans, 0, 2);
            _cluster.Advance(TimeSpan.FromMinutes(2));
        }
        Assert.All(_cluster.State.Services.Keys, id => Assert.Distinct(_cluster.RunningTasksOf(id).Select(task => task.NodeId)));
    }

    [Theory]
    [InlineData(1, null, false)]
    [InlineData(1, "true", true)]
    [InlineData(2, null, true)]
    public void A_single_task_with_a_host_port_keeps_its_address(ulong replicas, string? label, bool mayMove)
    {
        AddNode("b");
        var game = Start("game", replicas, spec =>
        {
            spec.Endpoint = new() { Ports = { new Wire.PortConfig { TargetPort = 80, PublishedPort = 80, PublishMode = Wire.PortConfig.Types.PublishMode.Host } } };
            if (label is not null)
                spec.Annotations.Labels["skep.rebalance"] = label;
        });
        Assert.Equal(mayMove, Movability.Obstacle(_cluster.State, _cluster.State.Services[game]) is null);
    }

    private void AddNode(string id, string zone = "near") =>
        _cluster.AddNode(id, node => (node.Description.Resources, node.Spec.Annotations.Labels["zone"]) = (new() { NanoCpus = 4_000_000_000, MemoryBytes = 8L << 30 }, zone));

    private string Start(string name, ulong replicas, Action<Wire.ServiceSpec>? change = null)
    {
        var id = _cluster.CreateService(Specs.Replicated(name, replicas, change));
        _cluster.Settle();
        return id;
    }

    private IReadOnlyList<PlannedMove> Plan() => RebalancePlan.Of(_cluster.State, _cluster.State.Services.Values, _used);

    private IReadOnlyList<PlannedMove> Begin()
    {
        var plan = Plan();
        foreach (var moves in plan.GroupBy(move => move.Task.ServiceId))
            _cluster.Call(new MoveTasks(_cluster.State.Services[moves.Key], [.. moves]));
        _cluster.Settle();
        return plan;
    }

    private string Places() => string.Join(' ', _cluster.State.Tasks.All.Where(task => task.IsWanted).CountBy(task => task.NodeId).Select(node => $"{node.Key}{node.Value}").Order(StringComparer.Ordinal));
}
