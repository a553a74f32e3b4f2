using System.Globalization;
using Skep.Cron;
using Skep.Leader;
using Skep.Leader.Schedules;
using Skep.Manager;
using Skep.State;
using Xunit;

namespace Skep.UnitTests.Leader.Automation;

public sealed class ScheduleTests
{
    private const string Cronjob = "swarm.cronjob.enable=true;swarm.cronjob.schedule=0 0 * * * ?;swarm.cronjob.replicas=3;swarm.cronjob.registry-auth=true";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly LoopHarness _cluster;
    private bool _isAway;

    public ScheduleTests()
    {
        _cluster = new(() => _isAway ? [] : ManagerRules.Create());
        _cluster.AddNodes(2);
        _cluster.Engines.Outcome = _ => Wire.TaskState.Complete;
    }

    private int Started => _cluster.Changes.OfType<TaskChange>().Count(change => change.Old is null);

    [Theory]
    [InlineData("30 2 * * *", "Europe/Berlin", "2026-03-28T12:00Z", "2026-03-29T01:00Z")] // that night has no 2:30
    [InlineData("30 2 * * *", "Europe/Berlin", "2026-10-25T00:30Z", "2026-10-26T01:30Z")] // that one has two
    [InlineData("CRON_TZ=Asia/Tokyo 0 9 * * MON", null, "2026-01-01T00:00Z", "2026-01-05T00:00Z")]
    [InlineData("0 0 13 * FRI", null, "2026-01-01T00:00Z", "2026-01-02T00:00Z")]
    [InlineData("*/20  * * * * *", null, "2026-01-01T00:00Z", "2026-01-01T00:00:20Z")]
    [InlineData("\"@daily\"", null, "2026-01-01T00:00Z", "2026-01-02T00:00Z")]
    [InlineData("@every 1h30m", null, "2026-01-01T00:00Z", "2026-01-01T01:30Z")]
    public void Expressions_mean_what_they_do_in_a_crontab(string cron, string? zone, string now, string next) =>
        Assert.Equal(DateTimeOffset.Parse(next, CultureInfo.InvariantCulture), new CronTimes(cron, zone).After(DateTimeOffset.Parse(now, CultureInfo.InvariantCulture)));

    [Theory]
    [InlineData("skep.schedule=", "invalid schedule")]
    [InlineData("skep.schedule=61 * * * *", "invalid schedule")]
    [InlineData("skep.schedule=H * * * *", "invalid schedule")]
    [InlineData("skep.schedule=0 0 30 2 *", "never matches a date")]
    [InlineData("skep.schedule=@daily;skep.schedule.timezone=Mars/Base", "time zone")]
    [InlineData("skep.schedule=@daily;skep.schedule.timezone=Europe", "time zone")]
    [InlineData("skep.schedule=@daily;skep.schedule.zone=UTC", "timezone")]
    [InlineData("skep.shedule=@daily", "did you mean skep.schedule?")]
    [InlineData("skep.schedule=@daily;skep.schedule.timeout=0s", "from 1s")]
    [InlineData("skep.schedule.missed=run", "skep.schedule.cron is missing")]
    public void Wrong_labels_are_refused(string labels, string says) => Assert.Contains(says, Assert.Throws<ControlException>(() => Job(labels)).Message);

    [Theory]
    [InlineData("skep.schedule=0 3 */2 * 1", 5)]
    [InlineData("swarm.cronjob.enable=true;swarm.cronjob.schedule=0 3 */2 * 1", 1)]
    public void Only_the_labels_of_swarm_cronjob_follow_its_rule_for_days(string labels, int day)
    {
        var schedule = Schedule.Of(Specs.Replicated("report", 0).Labelled(labels));
        Assert.Equal(day, schedule?.Times.After(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero))?.Day);
    }

    [Theory]
    [InlineData("*/60 * * * *", null)]
    [InlineData("0 25 * * *", "old never runs: invalid schedule '0 25 * * *': bad hour '25'")]
    public void An_unusable_schedule_of_swarm_cronjob_is_a_problem_of_the_cluster(string cron, string? problem)
    {
        _cluster.CreateService(Specs.Replicated("old", 0).Labelled($"swarm.cronjob.enable=true;swarm.cronjob.schedule={cron}"));
        _cluster.Settle();
        var overview = _cluster.Picture.Overview;
        var problems = overview.Problems.Where(problem => problem.Subject.Name == "old");
        if (problem is null)
            Assert.Empty(problems);
        else
            Assert.StartsWith(problem, Assert.Single(problems).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_job_runs_at_its_times_and_when_forced_and_at_no_other()
    {
        var job = Job("skep.schedule=@hourly");
        for (var run = 0; run < 3; run++)
        {
            _cluster.ChangeLeader();
            _cluster.SetImage(job, $"app:{run}");
            _cluster.Settle();
            Assert.Equal(run, Started);
            _cluster.Advance(Hour);
        }
        _cluster.UpdateService(job, spec => spec.Task.ForceUpdate++);
        _cluster.Settle();
        Assert.Equal(4, _cluster.History().Count(line => line.EndsWith("exit code 0", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("run", 1)]
    [InlineData("skip", 0)]
    public void Missed_runs_are_told_and_made_up_for_once(string missed, int runs)
    {
        Job($"skep.schedule.cron=@hourly;skep.schedule.missed={missed}");
        _isAway = true;
        _cluster.ChangeLeader();
        _cluster.Advance(Hour * 3.5);
        _isAway = false;
        _cluster.ChangeLeader();
        _cluster.Settle();
        Assert.Equal(runs, Started);
        Assert.Contains("service job missed runs: there was no leader from 2026-01-01 01:00:00 until 2026-01-01 03:30:00", _cluster.History());
    }

    [Fact]
    public void Runs_are_skipped_with_a_word()
    {
        _cluster.Engines.Outcome = _ => Wire.TaskState.Running;
        Job("skep.schedule=@hourly");
        _cluster.Pause(true);
        _cluster.Advance(Hour);
        _cluster.Pause(false);
        _cluster.Advance(Hour * 2);
        Assert.Equal(1, Started);
        Assert.Equal(["cron jobs are paused", "the previous run has not finished"], _cluster.History().Select(line => line.Split(", but ")).Where(parts => parts.Length > 1).Select(parts => parts[1]));
    }

    [Theory]
    [InlineData(false, 6)]
    [InlineData(true, 4)]
    public void Services_of_swarm_cronjob_run_as_they_are(bool isGlobal, int tasks)
    {
        var spec = (isGlobal ? Specs.Global("old") : Specs.Replicated("old", 0)).Labelled(Cronjob);
        spec.Task.Restart = new() { Condition = Wire.RestartPolicy.Types.RestartCondition.None };
        _cluster.CreateService(spec);
        _cluster.Settle();
        _cluster.Changes.Clear();
        _cluster.Advance(Hour);
        _cluster.ChangeLeader();
        _cluster.Advance(Hour);
        Assert.Equal(tasks, Started);

        _cluster.Engines.Outcome = _ => Wire.TaskState.Running;
        _cluster.CreateService(Specs.Replicated("cron", 1, cron => cron.Task.Container.Image = "crazymax/swarm-cronjob:1.14"));
        _cluster.Advance(Hour);
        Assert.Equal(tasks + 1, Started);
    }

    [Fact]
    public void A_service_that_keeps_running_is_restarted()
    {
        _cluster.Engines.Outcome = _ => Wire.TaskState.Running;
        var web = _cluster.CreateService(Specs.Replicated("web", 2).Labelled("skep.schedule=@hourly"));
        _cluster.Advance(Hour * 1.5);
        Assert.Equal((4, 2), (Started, _cluster.RunningTasksOf(web).Count));
    }

    private string Job(string labels) => _cluster.CreateService(Specs.ReplicatedJob("job", 1, 1).Labelled(labels));
}
