using Skep.Leader;
using Skep.View.Health;
using Xunit;
using NodeState = Skep.Wire.NodeStatus.Types.State;

namespace Skep.UnitTests.Leader.Nodes;

/// <summary>How long the leader waits for nodes that fall silent together, in a cluster of 100.</summary>
public sealed class EvictionPauseTests
{
    private readonly LoopHarness _cluster = new(() => []);

    public EvictionPauseTests() => _cluster.AddNodes(100);

    [Theory]
    [InlineData(2, 30)]
    [InlineData(24, 30)]
    [InlineData(25, 60)]
    [InlineData(55, 60)]
    [InlineData(56, 300)]
    [InlineData(100, 300)]
    public void The_more_are_silent_the_longer_they_are_awaited(int silent, int seconds)
    {
        Silence(silent);
        _cluster.Advance(TimeSpan.FromSeconds(seconds - 1));
        Assert.Equal(silent, Count(NodeState.Unknown));
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal((silent, 0), (Count(NodeState.Down), Count(NodeState.Unknown)));
    }

    [Fact]
    public void Nobody_is_evicted_while_others_return_and_the_rest_soon_after()
    {
        Silence(60);
        for (var node = 2; node <= 60; node++)
        {
            _cluster.Advance(TimeSpan.FromSeconds(14));
            _cluster.Arrive(Name(node));
        }
        Assert.Equal(0, Count(NodeState.Down));
        _cluster.Advance(TimeSpan.FromSeconds(16));
        Assert.Equal(1, Count(NodeState.Down));
    }

    [Fact]
    public void A_flapping_node_delays_evictions_by_a_quarter_of_an_hour_at_most()
    {
        Silence(2);
        for (var seconds = 0; seconds <= 900; seconds += 10)
        {
            Assert.Equal(seconds == 900 ? 1 : 0, Count(NodeState.Down));
            _cluster.Arrive(Name(1));
            Silence(1);
            _cluster.Advance(TimeSpan.FromSeconds(10));
        }
    }

    [Fact]
    public void Nodes_that_are_down_already_do_not_count()
    {
        for (var node = 11; node <= 100; node++)
            _cluster.LoseNode(Name(node));
        Silence(10);
        _cluster.Advance(TimeSpan.FromSeconds(299));
        Assert.Equal(10, Count(NodeState.Unknown));
    }

    [Theory]
    [InlineData(0, NodeState.Down)]
    [InlineData(1, NodeState.Down)]
    [InlineData(2, NodeState.Unknown)]
    public void A_node_that_is_reported_alone_is_awaited_with_others(int others, NodeState state)
    {
        Silence(others);
        _cluster.LoseNode(Name(100));
        Assert.Equal(state, _cluster.State.Nodes[Name(100)].Status.State);
        _cluster.Advance(TimeSpan.FromSeconds(31));
        Assert.Equal(others + 1, Count(NodeState.Down));
    }

    [Fact]
    public void A_second_report_does_not_end_the_pause_and_a_new_leader_continues_it()
    {
        Silence(30);
        _cluster.LoseNode(Name(1));
        _cluster.Advance(TimeSpan.FromSeconds(50));
        _cluster.BeginTerm(_cluster.Run);
        _cluster.Advance(TimeSpan.FromSeconds(59));
        Assert.Equal(30, Count(NodeState.Unknown));
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(30, Count(NodeState.Down));
    }

    [Theory]
    [InlineData(24, null)]
    [InlineData(25, "warning")]
    [InlineData(56, "critical")]
    public void The_status_says_that_evictions_are_paused(int silent, string? severity)
    {
        Silence(silent);
        var problem = _cluster.Picture.Overview.Problems
            .SingleOrDefault(one => one.Text.Contains("Evictions are paused", StringComparison.Ordinal));
        Assert.Equal(severity, problem?.Severity.Name());
        Assert.True(problem is null || problem.Text.StartsWith($"{silent} of 100 nodes lost contact", StringComparison.Ordinal));
    }

    private static string Name(int node) => $"node{node:0000}";

    private int Count(NodeState state) => _cluster.State.Nodes.Values.Count(node => node.Status.State == state);

    /// <summary>The first so many.</summary>
    private void Silence(int nodes)
    {
        foreach (var node in Enumerable.Range(1, nodes).Select(Name))
            _cluster.Call(new NodeLost(node, _cluster.State.Sessions[node].SessionId, "heartbeat failure") { IsOneOfMany = true });
    }
}
