using Skep.Api.Swarm;
using Skep.Api.Swarm.View;
using Skep.Leader;
using Skep.Manager;
using Skep.State;
using Xunit;

namespace Skep.UnitTests.Leader.Nodes;

/// <summary>Tasks on nodes that may be gone, before those are down.</summary>
public sealed class SilentNodeTasksTests
{
    private const ulong FormerLeader = 77;

    private readonly LoopHarness _cluster = new(() => ManagerRules.After(() => FormerLeader));

    [Fact]
    public void After_a_drain_only_the_first_replacement_waits_for_a_silent_node()
    {
        var web = StartAndSilence();
        _cluster.SetAvailability("a", Wire.NodeSpec.Types.Availability.Drain);
        _cluster.Advance(TimeSpan.FromSeconds(59));
        Assert.Empty(_cluster.RunningTasksOf(web));
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.Single(_cluster.RunningTasksOf(web));

        _cluster.SetImage(web, "app:2");
        _cluster.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(Wire.NodeStatus.Types.State.Unknown, _cluster.State.Nodes["a"].Status.State);
        Assert.Equal("app:2", Assert.Single(_cluster.RunningTasksOf(web)).Image());
    }

    [Fact]
    public void Why_names_the_silent_nodes_of_running_tasks()
    {
        var web = StartAndSilence();
        Assert.Contains(new StatePicture(_cluster.State.Clone(), SwarmStatus.Inactive, _cluster.Now).Why(web),
            trouble => trouble.Text.StartsWith("Its tasks on a may have stopped", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0, 1, "b")]
    [InlineData(0, 2, "a b")]
    [InlineData(14, 1, "b")]
    [InlineData(16, 1, "a")]
    [InlineData(16, 1, "b", 12_000)]
    [InlineData(17, 1, "a", 12_000)]
    public void A_new_leader_prefers_the_nodes_of_other_managers_at_first(int seconds, ulong replicas, string nodes, ulong tasks = 0)
    {
        _cluster.Emit(new() { PutManager = new PutManager { Manager = new() { Id = "former", RaftId = FormerLeader, Run = "former" } } });
        _cluster.Arrive(_cluster.AddNode("a"), "former");
        _cluster.AddNode("b");
        _cluster.CreateService(Specs.Replicated("large", tasks));
        _cluster.Settle();
        _cluster.BeginTerm(_cluster.Run);
        _cluster.Advance(TimeSpan.FromSeconds(seconds));
        var web = _cluster.CreateService(Specs.Replicated("web", replicas));
        _cluster.Settle();
        Assert.Equal(nodes, string.Join(' ', _cluster.RunningTasksOf(web).Select(task => task.NodeId).Order()));
    }

    [Fact]
    public void A_node_that_has_just_reconnected_is_avoided_too()
    {
        _cluster.Emit(new() { PutManager = new() { Manager = new() { Id = "former", RaftId = FormerLeader, Run = "former" } } });
        var node = _cluster.AddNode("a");
        _cluster.Arrive(node, "former");
        _cluster.AddNode("b");
        _cluster.BeginTerm(_cluster.Run);
        _cluster.Arrive(node, _cluster.Run);
        var web = _cluster.CreateService(Specs.Replicated("web", 1));
        _cluster.Settle();
        Assert.Equal("b", Assert.Single(_cluster.RunningTasksOf(web)).NodeId);
    }

    [Fact]
    public void A_new_leader_does_not_start_a_waiting_task_on_a_drained_node()
    {
        _cluster.AddNode("a");
        var web = _cluster.CreateService(Specs.Replicated("web", 1));
        _cluster.Advance(TimeSpan.FromSeconds(1));
        _cluster.AddNode("b");
        _cluster.Engines.Dead.Add("a");
        _cluster.SetAvailability("a", Wire.NodeSpec.Types.Availability.Pause);
        _cluster.SetImage(web, "app:2");
        _cluster.Advance(TimeSpan.FromSeconds(1));
        _cluster.AddNode("c");
        _cluster.SetAvailability("b", Wire.NodeSpec.Types.Availability.Drain);
        _cluster.BeginTerm(_cluster.Run);
        _cluster.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal("c", Assert.Single(_cluster.RunningTasksOf(web)).NodeId);
    }

    /// <summary>The service runs on a. Two nodes of three are silent, so evictions pause for five minutes.</summary>
    private string StartAndSilence()
    {
        _cluster.AddNode("a");
        var web = _cluster.CreateService(Specs.Replicated("web", 1));
        _cluster.Advance(TimeSpan.FromSeconds(1));
        _cluster.AddNode("b");
        _cluster.AddNode("c");
        foreach (var node in (string[])["a", "b"])
        {
            _cluster.Engines.Dead.Add(node);
            _cluster.Call(new NodeLost(node, _cluster.State.Sessions[node].SessionId, "heartbeat failure") { IsOneOfMany = true });
        }
        return web;
    }
}
