using Skep.Docker;
using Skep.Leader.Allocation;
using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;
using Skep.State;
using Xunit;
using Availability = Skep.Wire.NodeSpec.Types.Availability;

namespace Skep.UnitTests.Leader.Automation;

/// <summary>The built-in registry's replicas follow the nodes.</summary>
public sealed class RegistryScaleTests
{
    private readonly LoopHarness _cluster = new(() => [.. ServiceRules.Create(), new AllocationRule(), new SchedulingRule()]);
    private string _registry = "";

    [Fact]
    public void They_grow_to_three_and_the_first_one_keeps_running()
    {
        Start(replicas: 1, nodes: 1);
        var first = Assert.Single(_cluster.RunningTasksOf(_registry));
        foreach (var (node, replicas) in ((string, ulong)[])[("b", 2), ("c", 3), ("d", 3)])
        {
            _cluster.AddNode(node);
            Assert.Equal(replicas, Replicas());
            Assert.Equal((int)replicas, _cluster.RunningTasksOf(_registry).Count);
        }
        Assert.Contains(_cluster.RunningTasksOf(_registry), task => task.Id == first.Id);
    }

    [Fact]
    public void They_shrink_for_a_drained_or_removed_node_but_not_for_one_that_is_down()
    {
        Start(replicas: 3, nodes: 3);
        _cluster.LoseNode("node0003");
        Assert.Equal(3UL, Replicas());
        _cluster.Emit(new Mutation { RemoveNode = new RemoveObject { Id = "node0003" } });
        Assert.Equal(2UL, Replicas());
        var staying = _cluster.RunningTasksOf(_registry).Single(task => task.NodeId == "node0002");
        _cluster.SetAvailability("node0001", Availability.Drain);
        Assert.Equal(1UL, Replicas());
        Assert.Equal(staying.Id, Assert.Single(_cluster.ActiveTasksOf(_registry)).Id);
        _cluster.SetAvailability("node0001", Availability.Active);
        Assert.Equal(2UL, Replicas());
    }

    [Fact]
    public void The_spare_replicas_of_stock_managers_are_removed()
    {
        Start(replicas: 3, nodes: 1);
        Assert.Equal(1UL, Replicas());
        Assert.Single(_cluster.RunningTasksOf(_registry));
    }

    [Fact]
    public void They_do_not_shrink_before_the_other_nodes_have_their_copies() =>
        Assert.Equal(2UL, RegistryReplicas.Fit(replicas: 2, available: 1, members: 1, running: 0));

    [Theory]
    [InlineData(0, null)]
    [InlineData(5, null)]
    [InlineData(1, "node.id==node0001")]
    public void A_setup_or_the_operators_own_number_is_left_alone(int replicas, string? constraint)
    {
        Start(replicas, nodes: 3, constraint);
        Assert.Equal((ulong)replicas, Replicas());
    }

    private void Start(int replicas, int nodes, string? constraint = null)
    {
        _cluster.AddNodes(nodes);
        var spec = Specs.Replicated(BuiltInRegistry.Service, (ulong)replicas);
        spec.Task.Placement = new() { MaxReplicas = 1, Constraints = { constraint is null ? [] : new[] { constraint } } };
        _registry = _cluster.CreateService(spec);
        _cluster.Settle();
    }

    private ulong Replicas()
    {
        _cluster.Advance(TimeSpan.FromSeconds(10));
        return _cluster.State.Services[_registry].Spec.Replicated.Replicas;
    }
}
