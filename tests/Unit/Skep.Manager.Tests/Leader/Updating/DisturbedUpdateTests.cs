using Skep.UnitTests.Leader.Automation;
using Skep.UnitTests.Leader.Scheduling;
using Xunit;
using FailureAction = Skep.Wire.UpdateConfig.Types.FailureAction;
using UpdateOrder = Skep.Wire.UpdateConfig.Types.UpdateOrder;
using UpdateState = Skep.Wire.UpdateStatus.Types.UpdateState;

namespace Skep.UnitTests.Leader.Updating;

/// <summary>Updates and jobs on a cluster whose nodes are full, or fail.</summary>
public sealed class DisturbedUpdateTests
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(10);

    private readonly SizedCluster _cluster = new();

    public static MatrixTheoryData<UpdateOrder, int, bool> Shortages =>
        new([UpdateOrder.StopFirst, UpdateOrder.StartFirst], [0, 1, 2], [false, true]);

    private LoopHarness Loop => _cluster.Loop;

    [Theory]
    [MemberData(nameof(Shortages))]
    public void An_update_completes_while_tasks_wait_for_room(UpdateOrder order, int parallelism, bool changesLeader)
    {
        _cluster.AddNodes("a b");
        var web = Start(7, cpus: 2, order, parallelism);
        Loop.SetImage(web, "app:2");
        for (var i = 0; i < 30; i++)
        {
            Loop.Advance(TimeSpan.FromSeconds(7));
            if (changesLeader)
                Loop.ChangeLeader();
        }
        Assert.Equal((UpdateState.Completed, 4), (StateOf(web), Running(web, "app:2")));
        Assert.Equal(7, Loop.ActiveTasksOf(web).Count(task => task.Image() == "app:2"));
        Assert.Equal(7, Loop.ActiveTasksOf(web).Count);
    }

    [Theory]
    [InlineData(UpdateOrder.StopFirst)]
    [InlineData(UpdateOrder.StartFirst)]
    public void An_update_completes_with_more_replicas_than_the_nodes_may_have(UpdateOrder order)
    {
        _cluster.AddNodes("a b");
        var web = Start(3, cpus: 0, order, change: spec => (spec.Task.Resources, spec.Task.Placement) = (null, new() { MaxReplicas = 1 }));
        Loop.SetImage(web, "app:2");
        Loop.Advance(Long);
        Assert.Equal((UpdateState.Completed, 2), (StateOf(web), Running(web, "app:2")));
    }

    [Theory]
    [InlineData(UpdateOrder.StopFirst)]
    [InlineData(UpdateOrder.StartFirst)]
    public void A_global_update_passes_a_node_without_room(UpdateOrder order)
    {
        _cluster.AddNodes("a", cpus: 1);
        _cluster.AddNodes("b c");
        var agent = Start(1, cpus: 3, order, change: spec => spec.Global = new());
        Loop.SetImage(agent, "app:2");
        Loop.Advance(Long);
        Assert.Equal((UpdateState.Completed, 2), (StateOf(agent), Running(agent, "app:2")));
    }

    [Theory]
    [InlineData(UpdateOrder.StopFirst, 3)]
    [InlineData(UpdateOrder.StartFirst, 4)]
    public void Versions_that_fit_nowhere_stop_no_more_tasks_than_without_a_shortage(UpdateOrder order, int running)
    {
        _cluster.AddNodes("a b");
        var web = Start(6, cpus: 2, order);
        foreach (var cpus in new[] { 5, 6, 7 })
        {
            Loop.UpdateService(web, spec => spec.Task.Resources.Reservations = SizedCluster.Size(cpus, 0));
            Loop.Advance(Long);
            Loop.ChangeLeader();
            Loop.Advance(Long);
            Assert.Equal((UpdateState.Updating, running), (StateOf(web), Loop.RunningTasksOf(web).Count));
        }
    }

    [Theory]
    [InlineData(2, 2, 0, 0)]
    [InlineData(2, 4, 0, 0)]
    [InlineData(2, 4, -1, 1)]
    public void Start_first_keeps_the_tasks_of_a_whole_service_and_the_last_task(int replicas, int cpus, int priority, int updated)
    {
        _cluster.AddNodes("a");
        var web = Start(replicas, cpus, UpdateOrder.StartFirst, change: spec => spec.Labelled($"skep.priority={priority}"));
        Loop.SetImage(web, "app:2");
        Loop.Advance(Long);
        Assert.Equal((updated, 4 / cpus), (Running(web, "app:2"), Loop.RunningTasksOf(web).Count));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void The_successor_of_a_lost_task_decides_the_update(bool reboots, bool isBroken)
    {
        _cluster.AddNodes("a b");
        var web = Start(1, cpus: 1, UpdateOrder.StopFirst);
        Loop.Engines.Outcome = _ => null;
        Loop.SetImage(web, "app:2");
        Loop.Advance(TimeSpan.FromSeconds(1));
        var task = Assert.Single(Loop.ActiveTasksOf(web));
        if (reboots)
        {
            Loop.Arrive(task.NodeId);
            Loop.Engines.End(task.Id, Wire.TaskState.Failed);
        }
        else
        {
            Loop.LoseNode(task.NodeId);
        }
        Loop.Engines.Outcome = other => isBroken && other.Image() == "app:2" ? Wire.TaskState.Failed : Wire.TaskState.Running;
        Loop.Engines.Wake();
        Loop.Advance(Long);
        Assert.Equal(isBroken ? UpdateState.RollbackCompleted : UpdateState.Completed, StateOf(web));
    }

    [Fact]
    public void Skep_why_says_that_a_job_has_lost_its_node()
    {
        _cluster.AddNodes("a");
        Loop.Engines.Outcome = _ => Wire.TaskState.Running;
        var job = _cluster.Start("migrate", 1, cpus: 1, change: spec =>
        {
            spec.ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 };
            spec.Task.Restart = new() { Condition = Wire.RestartPolicy.Types.RestartCondition.None };
        });
        Assert.StartsWith("The job migrate is in progress", Loop.Picture.Why(job)[0].Text, StringComparison.Ordinal);
        Loop.LoseNode("a");
        Loop.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(
            [
                "The job migrate has not completed. Tasks: 0 completed, 1 failed or lost.",
                "migrate lost a task when a went down. The job may have run partly, and still runs on a node that is only cut off.",
            ],
            Loop.Picture.Why(job).Select(problem => problem.Text));

        _cluster.AddNodes("b");
        Loop.UpdateService(job, spec => spec.Task.ForceUpdate++);
        Loop.Settle();
        Loop.Engines.End(Assert.Single(Loop.ActiveTasksOf(job)).Id, Wire.TaskState.Complete);
        Loop.Settle();
        Assert.StartsWith("The job migrate has finished", Loop.Picture.Why(job)[0].Text, StringComparison.Ordinal);
    }

    private string Start(int replicas, int cpus, UpdateOrder order, int parallelism = 1, Action<Wire.ServiceSpec>? change = null) =>
        _cluster.Start("web", replicas, cpus, change: spec =>
        {
            spec.Update = new()
            {
                Order = order,
                Parallelism = (ulong)parallelism,
                Delay = Specs.Seconds(10),
                FailureAction = FailureAction.Rollback,
            };
            change?.Invoke(spec);
        });

    private UpdateState StateOf(string service) => Loop.State.Services[service].UpdateStatus.State;

    private int Running(string service, string image) => Loop.RunningTasksOf(service).Count(task => task.Image() == image);
}
