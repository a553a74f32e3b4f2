using Skep.Leader;
using Skep.Manager;
using Skep.State;
using Skep.View.Health;
using Xunit;
using static Skep.Wire.RestartPolicy.Types;

namespace Skep.UnitTests.Leader.Automation;

/// <summary>A scheduled run happens when it is due, alone, and its outcome is known.</summary>
public sealed class ScheduledRunTests
{
    private const string Hourly = "skep.schedule=@hourly";

    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    private readonly LoopHarness _cluster = new(ManagerRules.Create);

    public ScheduledRunTests()
    {
        _cluster.AddNodes(2);
        _cluster.Engines.Outcome = _ => Wire.TaskState.Complete;
    }

    public static TheoryData<string> Modes => ["replicated-job", "global-job", "replicated", "global"];

    private int Created => _cluster.Changes.OfType<TaskChange>().Count(change => change.Old is null);

    private IReadOnlyList<Problem> Problems => _cluster.Picture.HealthReport.Problems;

    [Theory]
    [MemberData(nameof(Modes))]
    public void Nothing_runs_when_it_is_created_or_updated_or_when_a_node_comes(string mode)
    {
        var job = Create(mode, Hourly);
        _cluster.SetImage(job, "app:2");
        _cluster.Settle();
        Assert.Equal(0, Created);
        Assert.Empty(Problems);

        _cluster.Advance(s_hour * 1.1);
        var tasks = Created;
        Assert.Equal(mode.StartsWith("global", StringComparison.Ordinal) ? 2 : 1, tasks);
        _cluster.SetImage(job, "app:3");
        _cluster.AddNodes(1);
        _cluster.ChangeLeader();
        _cluster.Settle();
        Assert.Equal(tasks, Created);
        Assert.Empty(Problems);

        _cluster.UpdateService(job, spec => spec.Task.ForceUpdate++);
        _cluster.Settle();
        Assert.True(Created > tasks);
    }

    [Fact]
    public void A_pause_is_one_problem_once_it_has_cost_a_run()
    {
        Create("replicated-job", Hourly);
        _cluster.Pause(true);
        Assert.Empty(Problems);
        _cluster.Advance(s_hour * 1.1);
        Assert.Equal("`skep cluster resume`", Assert.Single(Problems).Remedy.Text);
        _cluster.Pause(false);
        Assert.Contains("cron jobs were paused", Assert.Single(Problems).Text, StringComparison.Ordinal);
        _cluster.Advance(s_hour);
        Assert.Empty(Problems);
    }

    [Fact]
    public void A_global_job_does_not_run_on_a_node_that_is_activated_after_its_run()
    {
        var node = _cluster.State.Nodes.Keys.First();
        _cluster.SetAvailability(node, Wire.NodeSpec.Types.Availability.Drain);
        Create("global-job", Hourly);
        _cluster.Advance(s_hour * 1.1);
        _cluster.SetAvailability(node, Wire.NodeSpec.Types.Availability.Active);
        _cluster.Settle();
        Assert.Equal(1, Created);
    }

    [Theory]
    [MemberData(nameof(Modes))]
    public void A_failed_run_is_a_problem_until_one_succeeds(string mode)
    {
        _cluster.Engines.Outcome = _ => Wire.TaskState.Failed;
        var job = Create(mode, Hourly);
        _cluster.Advance(s_hour * 1.9);
        _cluster.ChangeLeader();
        Assert.StartsWith("The last run of job failed 54 min ago", Assert.Single(Problems).Text, StringComparison.Ordinal);

        _cluster.Engines.Outcome = _ => Wire.TaskState.Complete;
        _cluster.Advance(s_hour * 0.2);
        Assert.Empty(Problems);
        Assert.NotEqual(0, _cluster.State.Services[job].Automation.SucceededAt);
    }

    [Theory]
    [MemberData(nameof(Modes))]
    public void A_run_is_stopped_at_its_time_limit_and_the_next_one_starts(string mode)
    {
        _cluster.Engines.Outcome = _ => Wire.TaskState.Running;
        var job = Create(mode, $"{Hourly};skep.schedule.timeout=10m", RestartCondition.OnFailure);
        _cluster.Advance(s_hour + TimeSpan.FromMinutes(9));
        _cluster.ChangeLeader();
        Assert.NotEmpty(_cluster.RunningTasksOf(job));
        _cluster.Advance(TimeSpan.FromMinutes(2));
        Assert.Empty(_cluster.RunningTasksOf(job));
        Assert.EndsWith("it exceeded its time limit of 10m.", Assert.Single(Problems).Text, StringComparison.Ordinal);
        Assert.Contains("raise its `timeout`", Problems[0].Remedy.Text, StringComparison.Ordinal);
        _cluster.Advance(TimeSpan.FromMinutes(50));
        Assert.NotEmpty(_cluster.RunningTasksOf(job));
    }

    [Fact]
    public void A_run_that_is_retried_until_its_time_limit_has_failed_for_its_own_reason()
    {
        _cluster.Engines.Outcome = _ => Wire.TaskState.Failed;
        Create("replicated-job", $"{Hourly};skep.schedule.timeout=1m", RestartCondition.OnFailure);
        _cluster.Advance(s_hour + TimeSpan.FromMinutes(2));
        var text = Assert.Single(Problems).Text;
        Assert.StartsWith("The last run of job failed", text, StringComparison.Ordinal);
        Assert.DoesNotContain("time limit", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("stopped responding")]
    [InlineData("went down")]
    [InlineData("was drained")]
    public void A_run_that_loses_its_node_has_failed_for_that_reason(string reason)
    {
        _cluster.Engines.Outcome = _ => Wire.TaskState.Running;
        var job = Create("replicated", $"{Hourly};skep.schedule.timeout=1m");
        _cluster.Advance(s_hour + TimeSpan.FromSeconds(30));
        var node = _cluster.RunningTasksOf(job).Single().NodeId;
        if (reason == "was drained")
        {
            _cluster.SetAvailability(node, Wire.NodeSpec.Types.Availability.Drain);
        }
        else
        {
            // Nodes that fall silent together are not down at once.
            foreach (var lost in reason == "went down" ? [node] : _cluster.State.Nodes.Keys.ToList())
            {
                _cluster.Engines.Dead.Add(lost);
                _cluster.Call(new NodeLost(lost, _cluster.State.Sessions[lost].SessionId, "heartbeat failure") { IsOneOfMany = reason != "went down" });
            }
        }
        _cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.Contains(Problems, problem =>
            problem.Subject.Name == "job" && problem.Text.EndsWith($" {reason}.", StringComparison.Ordinal));
    }

    [Fact]
    public void A_run_that_never_ends_is_a_problem()
    {
        _cluster.Engines.Outcome = _ => Wire.TaskState.Running;
        Create("replicated-job", Hourly);
        _cluster.Advance(s_hour * 1.9);
        Assert.Empty(Problems);
        _cluster.Advance(s_hour * 0.2);
        Assert.Equal("A run of job does not end, and 1 later run was skipped.", Assert.Single(Problems).Text);
    }

    [Theory]
    [InlineData("replicated-job")]
    [InlineData("replicated")]
    public void A_run_without_a_node_blocks_nothing_and_an_update_corrects_it(string mode)
    {
        var job = Create(mode, Hourly);
        _cluster.UpdateService(job, spec => spec.Task.Placement = new() { Constraints = { "node.labels.typo==1" } });
        _cluster.Advance(s_hour * 2.5);
        Assert.Equal(2, Created);
        Assert.Contains("is waiting for a node", Assert.Single(Problems).Text, StringComparison.Ordinal);

        _cluster.UpdateService(job, spec => spec.Task.Placement = null);
        _cluster.Settle();
        Assert.Empty(Problems);
    }

    [Theory]
    [MemberData(nameof(Modes))]
    public void A_new_run_starts_only_when_the_old_one_has_stopped(string mode)
    {
        _cluster.Engines.Outcome = _ => Wire.TaskState.Running;
        var job = Create(mode, $"{Hourly};skep.schedule.skip-running=false");
        _cluster.Advance(s_hour * 1.5);
        var first = Created;
        _cluster.Engines.HoldStops = true;
        _cluster.Advance(s_hour * 0.6);
        _cluster.ChangeLeader();
        _cluster.Settle();
        Assert.Equal(first, Created);

        _cluster.Engines.HoldStops = false;
        _cluster.Engines.Wake();
        _cluster.Settle();
        Assert.Equal((2 * first, first), (Created, _cluster.RunningTasksOf(job).Count));
    }

    private string Create(string mode, string labels, RestartCondition restart = RestartCondition.None)
    {
        var spec = (mode switch
        {
            "replicated-job" => Specs.ReplicatedJob("job", 1, 1),
            "global-job" => Specs.GlobalJob("job"),
            "global" => Specs.Global("job"),
            _ => Specs.Replicated("job", 1),
        }).Labelled(labels);
        spec.Task.Restart = new() { Condition = restart };
        return _cluster.CreateService(spec);
    }
}
