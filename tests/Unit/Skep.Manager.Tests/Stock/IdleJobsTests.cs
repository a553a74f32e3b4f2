using Skep.Manager;
using Skep.Stock;
using Skep.UnitTests.Leader;
using Skep.UnitTests.Leader.Automation;
using Xunit;

namespace Skep.UnitTests.Stock;

/// <summary>No job runs because its manager is replaced. ReturnToStockTests shows it with real engines.</summary>
public sealed class IdleJobsTests
{
    private const string Yearly = "skep.schedule=@yearly";

    private readonly LoopHarness _cluster = new(ManagerRules.Create);

    public IdleJobsTests() => _cluster.AddNodes(2);

    [Fact]
    public void A_scheduled_job_that_never_ran_is_complete_for_stock()
    {
        var replicated = Create(Specs.ReplicatedJob("purge", 1, 3).Labelled(Yearly));
        var global = Create(Specs.GlobalJob("prune").Labelled(Yearly));

        Assert.Equal([0UL, 1, 2], CompletedOnStock(replicated).Select(task => task.Slot));
        Assert.Equal(_cluster.State.Nodes.Keys.Order(), CompletedOnStock(global).Select(task => task.NodeId).Order());
        Assert.Contains(ManagerContent.LossesOf(_cluster.State), text => text.Contains("prune, purge", StringComparison.Ordinal));
    }

    [Fact]
    public void A_slot_that_failed_for_good_is_not_retried_and_waiting_slots_still_run()
    {
        _cluster.Engines.Outcome = task => task.Slot == 1 ? Wire.TaskState.Failed : Wire.TaskState.Running;
        var job = Create(Specs.ReplicatedJob("import", 1, 3, NeverRestart));

        Assert.Equal([0UL], CompletedOnStock(job).Select(task => task.Slot));
    }

    [Fact]
    public void A_global_job_does_not_run_on_a_node_that_joined_later()
    {
        _cluster.Engines.Outcome = _ => Wire.TaskState.Complete;
        var job = Create(Specs.GlobalJob("prune"));
        _cluster.Advance(TimeSpan.FromSeconds(1));
        _cluster.AddNode("late", Wire.NodeSpec.Types.Availability.Active);
        _cluster.Settle();

        Assert.Equal("late", Assert.Single(CompletedOnStock(job), IdleJobs.IsPlaceholder).NodeId);
    }

    [Fact]
    public void A_scheduled_job_that_shrank_has_no_more_completions_than_it_wants()
    {
        _cluster.Engines.Outcome = _ => Wire.TaskState.Complete;
        var job = Create(Specs.ReplicatedJob("purge", 1, 3).Labelled("skep.schedule=@hourly"));
        _cluster.Advance(TimeSpan.FromHours(1));
        _cluster.UpdateService(job, spec => spec.ReplicatedJob.TotalCompletions = 2);
        _cluster.Settle();

        Assert.Equal(2, CompletedOnStock(job).Count);
    }

    [Fact]
    public void The_next_adoption_drops_the_placeholders_and_holds_the_job()
    {
        var job = Create(Specs.ReplicatedJob("purge", 1, 2).Labelled(Yearly));
        var store = new StockStore();
        store.Load(ObjectConversion.Convert(_cluster.State, managerNode: "").Clone());
        // SwarmKit drops the fields that it does not know.
        store.Services[job].Automation = null;

        var adopted = StateConversion.Convert(store, _cluster.State.Version, managerNode: "");

        Assert.Empty(adopted.Tasks.OfService(job));
        Assert.True(adopted.Services[job].Automation.AwaitsRun);
    }

    [Theory]
    [InlineData(false, "", false)]
    [InlineData(false, "0 Complete Complete", false)]
    [InlineData(false, "0 Failed Shutdown", true)]
    [InlineData(false, "0 Failed Complete", false)]
    [InlineData(false, "0 Failed Shutdown,1 Running Complete", false)]
    [InlineData(false, "0 Failed Shutdown,0 Complete Complete", false)]
    [InlineData(true, "", false)]
    [InlineData(true, "0 Running Complete", false)]
    [InlineData(true, "0 Complete Complete", true)]
    public void Adoption_holds_only_a_job_that_stock_has_stopped(bool isGlobal, string tasks, bool isHeld)
    {
        var job = new Wire.Service
        {
            Spec = isGlobal ? Specs.GlobalJob("job") : Specs.ReplicatedJob("job", 1, 3),
            JobStatus = new() { JobIteration = new() },
        };
        var run = tasks.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(task => task.Split(' ')).Select(words => new Wire.Task
        {
            Slot = (ulong)(words[0][0] - '0'),
            Status = new() { State = Enum.Parse<Wire.TaskState>(words[1]) },
            DesiredState = Enum.Parse<Wire.TaskState>(words[2]),
            JobIteration = new(),
        });

        Assert.Equal(isHeld, IdleJobs.HasStopped(job, run));
    }

    private static void NeverRestart(Wire.ServiceSpec spec) =>
        spec.Task.Restart = new() { Condition = Wire.RestartPolicy.Types.RestartCondition.None };

    private string Create(Wire.ServiceSpec spec)
    {
        var id = _cluster.CreateService(spec);
        _cluster.Settle();
        return id;
    }

    private List<Wire.Task> CompletedOnStock(string job) => [.. ObjectConversion.Convert(_cluster.State, managerNode: "").Tasks
        .Where(task => task.ServiceId == job && task.Status.State == Wire.TaskState.Complete)];
}
