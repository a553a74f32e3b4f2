using Skep.Leader;
using Skep.Leader.Orchestration;
using Skep.State;
using Xunit;
using Availability = Skep.Wire.NodeSpec.Types.Availability;

namespace Skep.UnitTests.Leader.Orchestration;

public sealed class JobServicesTests
{
    private static LoopHarness NewHarness(int nodes = 3, int budget = SwarmLoop.DefaultBudget)
    {
        var harness = new LoopHarness(() => [.. ServiceRules.Create(), new StandInAllocator(), new StandInScheduler()], budget);
        harness.AddNodes(nodes);
        return harness;
    }

    private static IReadOnlyList<TaskRecord> Completed(LoopHarness harness, string job) =>
        [.. harness.TasksOf(job).Where(task => task.IsDone && ReferenceEquals(task.Spec, harness.State.TaskSpecOf(job)))];

    private static void EndOne(LoopHarness harness, string job, Wire.TaskState state = Wire.TaskState.Complete)
    {
        harness.Engines.End(harness.RunningTasksOf(job)[0].Id, state);
        harness.Settle();
    }

    [Theory]
    [InlineData(SwarmLoop.DefaultBudget)]
    [InlineData(2)]
    public void A_replicated_job_runs_so_many_at_once_until_all_slots_are_done(int budget)
    {
        var harness = NewHarness(budget: budget);
        var job = harness.CreateService(Specs.ReplicatedJob("job", atOnce: 3, total: 7));
        for (var done = 0; done < 7; done++)
        {
            harness.Settle();
            Assert.Equal(Math.Min(3, 7 - done), harness.RunningTasksOf(job).Count);
            EndOne(harness, job);
        }
        Assert.Equal([1, 2, 3, 4, 5, 6, 7], Completed(harness, job).Select(task => task.Slot));
        harness.Advance(TimeSpan.FromHours(1));
        Assert.Equal(7, harness.TasksOf(job).Count);
    }

    [Fact]
    public void A_failed_task_is_tried_again_in_its_slot_after_the_delay()
    {
        var harness = NewHarness();
        var job = harness.CreateService(Specs.ReplicatedJob("job", 1, 2));
        harness.Settle();
        EndOne(harness, job, Wire.TaskState.Failed);
        Assert.Empty(harness.RunningTasksOf(job));
        harness.Advance(ServiceDefaults.RestartDelay);
        Assert.Equal(1UL, Assert.Single(harness.RunningTasksOf(job)).Slot);
        Assert.Equal(Wire.TaskState.Complete, harness.RunningTasksOf(job)[0].DesiredState);
    }

    [Fact]
    public void A_task_that_may_not_be_tried_again_leaves_its_slot_unfinished_and_the_others_go_on()
    {
        var harness = NewHarness();
        var job = harness.CreateService(Specs.ReplicatedJob("job", 1, 3, spec => spec.Task.Restart = new() { Condition = Wire.RestartPolicy.Types.RestartCondition.None }));
        harness.Settle();
        EndOne(harness, job, Wire.TaskState.Failed);
        EndOne(harness, job);
        EndOne(harness, job);
        harness.Advance(TimeSpan.FromHours(1));
        Assert.Equal([2, 3], Completed(harness, job).Select(task => task.Slot));
        Assert.DoesNotContain(harness.ActiveTasksOf(job), task => !task.IsDone);
    }

    [Fact]
    public void Tasks_of_a_lost_or_drained_node_run_elsewhere()
    {
        var harness = NewHarness(nodes: 2);
        var job = harness.CreateService(Specs.ReplicatedJob("job", 4, 4));
        harness.Settle();
        harness.SetAvailability("node0001", Availability.Drain);
        harness.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(["node0002"], harness.RunningTasksOf(job).Select(task => task.NodeId).Distinct());
        Assert.Equal([1, 2, 3, 4], harness.RunningTasksOf(job).Select(task => task.Slot));
    }

    [Fact]
    public void An_update_runs_the_job_again()
    {
        var harness = NewHarness();
        var job = harness.CreateService(Specs.ReplicatedJob("job", 2, 3));
        harness.Settle();
        EndOne(harness, job);
        harness.UpdateService(job, spec => (spec.Task.ForceUpdate, spec.ReplicatedJob.TotalCompletions) = (1, 2));
        harness.Settle();
        Assert.Equal(1UL, harness.State.Services[job].JobStatus.JobIteration.Index);
        Assert.Equal([1, 2], harness.RunningTasksOf(job).Select(task => task.Slot));
        Assert.All(harness.RunningTasksOf(job), task => Assert.Equal(1UL, task.Spec.JobIteration));
        EndOne(harness, job);
        EndOne(harness, job);
        Assert.Equal(2, Completed(harness, job).Count);
    }

    [Fact]
    public void What_waited_to_be_tried_again_is_not_when_the_job_runs_anew()
    {
        var harness = NewHarness();
        var job = harness.CreateService(Specs.ReplicatedJob("job", 1, 2));
        harness.Settle();
        EndOne(harness, job, Wire.TaskState.Failed);
        harness.Engines.End(Assert.Single(harness.TasksOf(job), task => task.DesiredState == Wire.TaskState.Ready).Id, Wire.TaskState.Rejected);
        harness.Settle();
        harness.UpdateService(job, spec => spec.Task.ForceUpdate = 1);
        harness.Settle();
        harness.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(1UL, Assert.Single(harness.RunningTasksOf(job)).Slot);
        Assert.Single(harness.ActiveTasksOf(job));
    }

    [Fact]
    public void A_new_leader_goes_on_where_the_last_one_was()
    {
        var harness = NewHarness();
        var job = harness.CreateService(Specs.ReplicatedJob("job", 2, 5));
        for (var done = 0; done < 5; done++)
        {
            harness.Settle();
            harness.ChangeLeader();
            harness.Settle();
            Assert.Equal(Math.Min(2, 5 - done), harness.RunningTasksOf(job).Count);
            EndOne(harness, job);
        }
        harness.ChangeLeader();
        harness.Settle();
        Assert.Equal([1, 2, 3, 4, 5], harness.TasksOf(job).Select(task => task.Slot));
    }

    [Fact]
    public void A_global_job_runs_once_on_each_node_that_was_there()
    {
        var harness = NewHarness();
        harness.AddNode("paused", Availability.Pause);
        var job = harness.CreateService(Specs.GlobalJob("job", spec => spec.Task.Placement = new() { Constraints = { "node.hostname != node0002" } }));
        harness.Settle();
        Assert.Equal(["node0001", "node0003"], harness.RunningTasksOf(job).Select(task => task.NodeId));
        EndOne(harness, job);
        EndOne(harness, job);
        harness.Advance(TimeSpan.FromMinutes(1));
        harness.AddNode("late");
        harness.Settle();
        harness.SetAvailability("paused", Availability.Active);
        harness.Settle();
        Assert.Equal(["paused"], harness.RunningTasksOf(job).Select(task => task.NodeId));
        Assert.Equal(2, Completed(harness, job).Count);
    }

    [Fact]
    public void A_node_that_returns_tries_again_also_when_an_earlier_task_failed_there()
    {
        var harness = NewHarness(nodes: 1);
        var job = harness.CreateService(Specs.GlobalJob("job"));
        harness.Advance(TimeSpan.FromSeconds(1));
        EndOne(harness, job, Wire.TaskState.Failed);
        harness.Advance(TimeSpan.FromMinutes(1));
        harness.SetAvailability("node0001", Availability.Drain);
        harness.Settle();
        harness.SetAvailability("node0001", Availability.Active);
        harness.Advance(TimeSpan.FromMinutes(1));
        Assert.Single(harness.RunningTasksOf(job));
    }

    [Theory]
    [InlineData(Wire.RestartPolicy.Types.RestartCondition.OnFailure, 1)]
    [InlineData(Wire.RestartPolicy.Types.RestartCondition.None, 0)]
    public void A_task_that_fails_while_its_node_is_drained_is_restarted_as_its_policy_says(
        Wire.RestartPolicy.Types.RestartCondition condition, int running)
    {
        var harness = NewHarness(nodes: 1);
        var job = harness.CreateService(Specs.GlobalJob("job", spec => spec.Task.Restart = new() { Condition = condition }));
        harness.Advance(TimeSpan.FromSeconds(1));
        var task = harness.RunningTasksOf(job)[0].Id;
        harness.SetAvailability("node0001", Availability.Drain);
        harness.Engines.End(task, Wire.TaskState.Failed);
        harness.Settle();
        Assert.Equal(Wire.TaskState.Failed, Assert.Single(harness.TasksOf(job)).State);

        harness.SetAvailability("node0001", Availability.Active);
        harness.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(running, harness.RunningTasksOf(job).Count);
    }

    [Fact]
    public void A_node_that_returns_does_what_it_had_not_finished()
    {
        var harness = NewHarness(nodes: 2);
        var job = harness.CreateService(Specs.GlobalJob("job"));
        harness.Settle();
        harness.SetAvailability("node0001", Availability.Drain);
        harness.Settle();
        Assert.Equal(["node0002"], harness.RunningTasksOf(job).Select(task => task.NodeId));
        harness.SetAvailability("node0001", Availability.Active);
        harness.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(["node0001", "node0002"], harness.RunningTasksOf(job).Select(task => task.NodeId));
    }

    [Fact]
    public void New_credentials_for_the_registry_run_no_job_again_and_are_no_version_to_return_to()
    {
        var harness = NewHarness();
        var job = harness.CreateService(Specs.ReplicatedJob("job", 1, 2));
        var web = harness.CreateService(Specs.Replicated("web", 2));
        harness.SetImage(web, "app:2");
        harness.Advance(TimeSpan.FromMinutes(1));
        var running = harness.RunningTasksOf(web).Select(task => task.Id).ToList();
        foreach (var service in new[] { job, web })
            harness.UpdateService(service, spec => spec.Task.Container.PullOptions = new() { RegistryAuth = "new" });
        harness.Settle();
        Assert.Equal(0UL, harness.State.Services[job].JobStatus.JobIteration.Index);
        Assert.Equal("app:1", harness.State.Services[web].PreviousSpec.Task.Container.Image);
        Assert.Equal(running, harness.RunningTasksOf(web).Select(task => task.Id));
        // A task that is placed later pulls its image with them.
        EndOne(harness, job);
        harness.Engines.Fail(running[0]);
        harness.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("new", harness.RunningTasksOf(job)[0].Spec.Spec.Container.PullOptions.RegistryAuth);
        Assert.Contains(harness.RunningTasksOf(web), task => task.Spec.Spec.Container.PullOptions?.RegistryAuth == "new");
    }

    [Fact]
    public void A_removed_job_leaves_no_tasks()
    {
        var harness = NewHarness();
        var job = harness.CreateService(Specs.ReplicatedJob("job", 2, 4));
        harness.Settle();
        EndOne(harness, job);
        harness.RemoveService(job);
        harness.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(harness.State.Tasks.All);
    }

    [Fact]
    public void Clients_count_slots_from_0_and_a_snapshot_keeps_executions()
    {
        var harness = NewHarness();
        var job = harness.CreateService(Specs.ReplicatedJob("job", 2, 2));
        harness.UpdateService(job, spec => spec.Task.ForceUpdate++);
        harness.Settle();
        using var stream = new MemoryStream();
        StateSnapshot.Capture(harness.State).WriteTo(stream);
        stream.Position = 0;
        var read = StateSnapshot.Read(stream);
        Assert.Equal([(0UL, 1UL), (1UL, 1UL)], read.Tasks.OfService(job).Select(task => (task.ShownSlot, task.Spec.JobIteration!.Value)).Order());
        Assert.Same(read.TaskSpecOf(job), read.Tasks.OfService(job).First().Spec);
    }
}
