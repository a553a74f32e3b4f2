using Skep.Docker;
using Skep.Planning;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>What stock managers leave undone when a node goes down. The simulation has only their API.</summary>
public sealed class StockOutageTests : PlanFixture
{
    [Fact]
    public void A_job_has_given_up_although_its_lost_task_is_still_wanted()
    {
        var job = Run(With(Wanted("migrate"), spec =>
            (spec.Mode, spec.TaskTemplate.RestartPolicy) = (new() { ReplicatedJob = new() }, new() { Condition = "none" })).Spec);
        (Tasks[0].DesiredState, Tasks[0].Status.State) = (TaskState.Complete, TaskState.Running);
        Assert.False(ServiceProgress.Of(job, Tasks, Cluster).HasGivenUp);
        Nodes[0].Status.State = NodeState.Down;
        Assert.True(ServiceProgress.Of(job, Tasks, Cluster).HasGivenUp);
        Assert.StartsWith("its node w1 is down", LostTasks.OfJob(job, Tasks, Cluster), StringComparison.Ordinal);
    }

    [Fact]
    public void An_update_that_waits_for_a_lost_task_is_repeated()
    {
        var web = Run(Wanted("web").Spec, "n2");
        web.UpdateStatus = new() { State = "updating" };
        Tasks.Add(new() { ID = "lost", NodeID = "n1", DesiredState = TaskState.Shutdown, Status = new() { State = TaskState.Assigned } });
        var outages = new NodeOutages();
        UpdateRecovery At(int seconds) => outages.Observe(web, Tasks, Cluster, TimeSpan.FromSeconds(seconds));
        Assert.Equal([UpdateRecovery.None, UpdateRecovery.None], [At(0), At(60)]);
        Nodes[0].Status.State = NodeState.Down;
        Assert.Equal([UpdateRecovery.None, UpdateRecovery.Repeat], [At(61), At(80)]);
    }
}
