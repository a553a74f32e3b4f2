using Skep.Leader;
using Skep.Leader.Allocation;
using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;
using Skep.State;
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
    [InlineData(Wire.TaskState.New)]
    [InlineData(Wire.TaskState.Pending)]
    public void A_new_leader_assigns_each_task_of_a_burst_once_and_a_small_service_first(Wire.TaskState reached)
    {
        const int Replicas = 4 * SwarmLoop.ReadsPerTurn;
        var (harness, large) = InterruptedBurst(Replicas, reached);
        Assert.Empty(harness.State.Tasks.Unsteady);

        var small = harness.Call<Wire.CreateServiceResponse>(
            new Wire.CreateServiceRequest { Spec = Specs.Replicated("small", 1) }).Service.Id;
        Assert.Equal(Wire.TaskState.Assigned, Assert.Single(harness.TasksOf(small)).State);
        harness.Settle();

        Assert.Equal(Replicas, harness.RunningTasksOf(large).Count);
        Assert.Equal(Replicas + 1, harness.Changes.Count(change => change is TaskChange { New.State: Wire.TaskState.Assigned }));
    }

    [Theory]
    [InlineData(Wire.TaskState.New)]
    [InlineData(Wire.TaskState.Pending)]
    public void A_burst_can_be_scaled_down_before_the_new_leader_has_read_it(Wire.TaskState reached)
    {
        const int Replicas = 8 * SwarmLoop.ReadsPerTurn;
        var (harness, large) = InterruptedBurst(Replicas, reached);

        harness.UpdateService(large, spec => spec.Replicated.Replicas = 300);
        harness.Settle();

        Assert.Equal(Enumerable.Repeat(Wire.TaskState.Running, 300), harness.TasksOf(large).Select(task => task.State));
    }

    [Fact]
    public void Every_task_of_a_burst_that_does_not_fit_says_why()
    {
        const int Replicas = 3 * SwarmLoop.ReadsPerTurn;
        var spec = Specs.Replicated("large", Replicas);
        spec.Task.Placement = new() { MaxReplicas = 300 };
        var large = _harness.CreateService(spec);
        _harness.Settle();
        _harness.BeginTerm(_harness.Run);

        // The new node takes the first tasks of the queue, and others are added at its end.
        _harness.AddNode("late");
        _harness.UpdateService(large, scaled => scaled.Replicated.Replicas += 500);
        _harness.Advance(TimeSpan.FromMinutes(1));

        var waiting = _harness.TasksOf(large).Where(task => task.State == Wire.TaskState.Pending);
        Assert.Equal(
            [KeyValuePair.Create("no suitable node (max replicas per node limit exceed)", Replicas + 500 - (300 * (Nodes + 1)))],
            waiting.CountBy(task => task.Status.Err));
    }

    [Fact]
    public void A_new_port_replaces_pending_tasks_although_others_of_their_spec_are_new()
    {
        var harness = new LoopHarness(() => [.. ServiceRules.Create()]);
        var web = harness.CreateService(Specs.Replicated("web", 2));
        var tasks = harness.TasksOf(web);
        harness.Emit(new Mutation { AllocateTask = new AllocateTask { TaskId = tasks[1].Id } });

        var port = new Wire.PortConfig { TargetPort = 80, PublishMode = Wire.PortConfig.Types.PublishMode.Host };
        harness.UpdateService(web, spec => spec.Endpoint = new() { Ports = { port } });
        harness.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal([tasks[0].Id], harness.ActiveTasksOf(web).Select(task => task.Id).Intersect(tasks.Select(task => task.Id)));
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
            Assert.Equal(tasks.All.Where(task => task.State <= Wire.TaskState.Pending), tasks.ListUnassigned());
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

    /// <summary>A term begins while all tasks of a service are in the given state.</summary>
    private static (LoopHarness Harness, string ServiceId) InterruptedBurst(int replicas, Wire.TaskState reached)
    {
        var stages = reached == Wire.TaskState.New ? 0 : 1;
        var harness = new LoopHarness(() =>
            [.. ServiceRules.Create(), .. new IRule[] { new AllocationRule(), new SchedulingRule() }.Take(stages)]);
        harness.AddNodes(Nodes);
        var serviceId = harness.CreateService(Specs.Replicated("large", (ulong)replicas));
        harness.Settle();
        Assert.Equal(replicas, harness.State.Tasks.All.Count(task => task.State == reached));
        stages = 2;
        harness.BeginTerm(harness.Run);
        return (harness, serviceId);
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
