using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;
using Xunit;

namespace Skep.UnitTests.Leader;

/// <summary>A new leader decides from the indexes that it kept as a follower, as if it had read every task.</summary>
public sealed class TakeoverTests
{
    private const int Nodes = 8;

    private readonly LoopHarness _harness = new(() => [.. ServiceRules.Create(), new StandInAllocator(), new SchedulingRule()]);

    public TakeoverTests() => _harness.AddNodes(Nodes);

    [Fact]
    public void A_new_leader_places_tasks_by_the_loads_of_the_nodes()
    {
        _harness.CreateService(Specs.Replicated("old", (200 * Nodes) - 1));
        _harness.Settle();
        var emptiest = Emptiest();
        _harness.BeginTerm(_harness.Run);

        var small = _harness.CreateService(Specs.Replicated("small", 1));
        var large = _harness.CreateService(Specs.Replicated("large", 20 * Nodes));

        Assert.Equal(emptiest, Assert.Single(_harness.TasksOf(small)).NodeId);
        Assert.Equal(Enumerable.Repeat(20, Nodes), _harness.TasksOf(large).CountBy(task => task.NodeId).Select(node => node.Value));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_indexes_and_loads_agree_with_the_tasks_after_every_turn(int seed)
    {
        var random = new Random(seed);
        var web = _harness.CreateService(Specs.Replicated("web", 20));
        var loads = new NodeLoads();
        loads.Rebuild(_harness.State);
        for (var step = 0; step < 200; step++)
        {
            _harness.Changes.Clear();
            Disturb(random, web);
            foreach (var change in _harness.Changes)
                loads.Follow(_harness.State, change);

            foreach (var load in loads.Sorted)
            {
                var read = NodeLoads.LoadOf(_harness.State, load.Node);
                Assert.Equal((read.Tasks, read.TasksOf(web)), (load.Tasks, load.TasksOf(web)));
            }
            var tasks = _harness.Follower.Clone().Tasks;
            Assert.Equal(tasks.All.Where(task => !task.IsSteady && !task.IsHistory), tasks.Unsteady);
            Assert.Equal(tasks.All.Where(task => task.IsHistory), tasks.History);
            Assert.Equal(
                tasks.BySlot(web).Count(slot => slot.Where(task => !task.IsHistory).ToList() is [{ IsSteady: true }]),
                tasks.SplitSlots(web).Steady);
            Assert.Equal(tasks.BySlot(web).Count(), tasks.SplitSlots(web).Steady + tasks.SplitSlots(web).Others.Count);
            Assert.Equal(
                tasks.BySlot(web).Sum(slot => slot.SkipLast(1).Count(task => !task.IsHistory) + (slot[^1].IsSteady ? 0 : 1)),
                tasks.IrregularOf(web));
            Assert.Equal(
                tasks.All.Where(task => task.IsSteady).Select(task => task.Spec).ToHashSet(),
                tasks.SteadySamples(web).Select(task => task.Spec).ToHashSet());
        }
    }

    private string Emptiest() => _harness.State.Nodes.Keys.MinBy(node => _harness.State.Tasks.OnNode(node).Count)!;

    private void Disturb(Random random, string serviceId)
    {
        switch (random.Next(8))
        {
            case 0:
                _harness.UpdateService(serviceId, spec => spec.Replicated.Replicas = (ulong)random.Next(30));
                break;
            case 1:
                _harness.UpdateService(serviceId, spec => spec.Task.ForceUpdate++);
                break;
            case 2:
                _harness.SetAvailability($"node{random.Next(Nodes) + 1:0000}", (Wire.NodeSpec.Types.Availability)random.Next(3));
                break;
            default:
                _harness.Engines.Report();
                _harness.Turn();
                break;
        }
    }
}
