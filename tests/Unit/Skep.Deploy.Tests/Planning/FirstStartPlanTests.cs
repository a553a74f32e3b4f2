using Skep.Docker;
using Skep.Docker.Types;
using Skep.Planning;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>What a plan does so that tasks can start, and about volumes on which they have not.</summary>
public sealed class FirstStartPlanTests : PlanFixture
{
    private const long Second = 1_000_000_000;

    [Theory]
    [InlineData(0, 2, 300, 2)]
    [InlineData(0, 30, 300, 30)]
    [InlineData(10, 30, 300, 5)]
    [InlineData(10, 1, 300, 1)]
    [InlineData(900, 1, 900, 0)]
    public void A_new_task_may_start_until_the_timeout_and_is_checked_no_later(int period, int interval, int given, int startInterval)
    {
        var check = CheckOf(PlanWithin(300, Checked(period, interval)))!;
        Assert.Equal((given * Second, startInterval * Second), (check.StartPeriod, check.StartInterval));
    }

    [Fact]
    public void The_check_of_an_image_counts_also_if_the_image_cannot_be_read()
    {
        long? PeriodWith(HealthConfig image) => CheckOf(PlanWithin(300, Wanted("web") with { ImageCheck = image }))?.StartPeriod / Second;
        Assert.Equal(300, PeriodWith(new() { Test = ["CMD", "true"] }));
        Assert.Equal(900, PeriodWith(new() { Test = ["CMD", "true"], StartPeriod = 900 * Second }));
        Assert.Equal(300, PeriodWith(new()));
        Assert.Null(PeriodWith(new() { Test = ["NONE"] }));
    }

    [Fact]
    public void A_paused_service_is_checked_quickly_unless_its_data_is_new_and_that_is_no_change()
    {
        Apply(PlanWithin(300, Checked(0, 5)));
        var task = Services[0].Spec.TaskTemplate;
        foreach (var (hasNewData, interval) in ((bool, long)[])[(false, Second / 4), (true, 5 * Second)])
        {
            task.ContainerSpec = Skep.Planning.Starting.StartPeriods.Resume(task.ContainerSpec!, TimeSpan.FromSeconds(300), hasNewData);
            Assert.Equal(interval, task.ContainerSpec.Healthcheck!.StartInterval);
            Assert.True(PlanWithin(300, Checked(0, 5)).IsEmpty);
        }
    }

    [Fact]
    public void A_paused_service_keeps_the_start_interval_that_its_file_sets()
    {
        Apply(PlanWithin(300, With(Checked(0, 5), spec => spec.TaskTemplate.ContainerSpec!.Healthcheck!.StartInterval = 2 * Second)));
        var container = Services[0].Spec.TaskTemplate.ContainerSpec!;
        var resumed = Skep.Planning.Starting.StartPeriods.Resume(container, TimeSpan.FromSeconds(300), hasNewData: false);
        Assert.Equal(2 * Second, resumed.Healthcheck!.StartInterval);
    }

    [Fact]
    public void Another_timeout_is_no_change_but_another_start_period_is()
    {
        Apply(PlanWithin(300, Checked(10, 2)));
        Assert.True(PlanWithin(60, Checked(10, 2)) is { IsEmpty: true, HasRecords: false });
        Assert.Equal("healthcheck", Assert.Single(PlanWithin(300, Checked(20, 2)).Services[0].Changes).Field);
        Services[0].Spec.TaskTemplate.ContainerSpec!.Healthcheck!.StartPeriod = Second;
        Assert.True(PlanWithin(300, Checked(10, 2)).HasChanges);
    }

    [Fact]
    public void A_deployed_service_keeps_its_tasks_until_they_change_as_in_a_rollback()
    {
        var web = Checked(0, 2);
        Run(web.Spec);
        Assert.True(PlanWithin(300, web).IsEmpty);
        Assert.Equal(0, CheckOf(PlanWithin(300, With(web, spec => spec.Mode.Replicated!.Replicas = 2)))!.StartPeriod);
        Apply(PlanWithin(300, WithVariable(web, "2")));
        var rollback = Planner.Plan(Releases[0].Content!, Cluster, new() { Restores = Releases[0], Timeout = TimeSpan.FromSeconds(60) });
        Assert.Equal(60 * Second, CheckOf(rollback)!.StartPeriod);
    }

    [Fact]
    public void A_new_volume_is_watched_and_a_failed_one_only_once_it_is_accepted()
    {
        var db = Wanted("db", "data");
        Assert.True(Plan(db).Volumes[0].IsUntried);
        Records["data"] = new("data", "id", "n2", "w2") { FirstStart = FirstStart.Failed };
        Assert.EndsWith(
            "skep volume rm data. To use the data as it is: --abandon-volume data", Refusal(Plan(db)), StringComparison.Ordinal);
        var ofTeam = Planner.Plan(Project(db), Cluster with { Namespace = "team" }, new());
        Assert.Contains("skep down --volumes -p shop", Refusal(ofTeam), StringComparison.Ordinal);

        Abandoned.Add("data");
        Assert.Empty(Plan(db).Refusals);
        Assert.True(Plan(db).Volumes is [{ IsUntried: true, IsAbandoned: false, Hostname: "w2" }]);
    }

    [Fact]
    public void A_namespace_does_not_call_a_volume_new_that_it_cannot_search_for()
    {
        var project = Project(Wanted("db", "data"));
        Assert.Contains("is new", PlanText.Lines(Planner.Plan(project, Cluster, new())).Last(), StringComparison.Ordinal);
        var ofTeam = Planner.Plan(project, Cluster with { Namespace = "team" }, new());
        Assert.EndsWith("already has this volume", PlanText.Lines(ofTeam).Last(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_task_on_a_paused_node_is_not_stopped_if_no_node_can_take_the_next()
    {
        var web = Placed(Wanted("web"), "node.hostname==w1");
        Deploy(web);
        Nodes[0].Spec.Availability = "pause";
        Assert.Empty(Plan(web).Refusals);
        Assert.EndsWith("--availability active w1", Refusal(Plan(WithVariable(web, "2"))), StringComparison.Ordinal);

        var anywhere = WithVariable(Wanted("web"), "2");
        Assert.Empty(Plan(anywhere).Refusals);
        Nodes.RemoveRange(1, 3);
        Assert.Single(Plan(anywhere).Refusals);
    }

    [Fact]
    public void Another_project_with_the_same_database_image_is_not_taken_for_a_renamed_one()
    {
        Run(With(Wanted("blog_db", "blog_data"), spec => spec.Labels = Labels.Of("blog")).Spec);
        Assert.Empty(Plan(WithVariable(Wanted("shop_db", "shop_data"), "shop")).Findings);
    }

    private static WantedService Checked(int period, int interval) => With(Wanted("web"), spec =>
        spec.TaskTemplate.ContainerSpec!.Healthcheck =
            new() { Test = ["CMD", "true"], StartPeriod = period * Second, Interval = interval * Second });

    private static HealthConfig? CheckOf(DeployPlan plan) => plan.Services[0].Spec.TaskTemplate.ContainerSpec!.Healthcheck;

    private DeployPlan PlanWithin(int seconds, WantedService service) =>
        Planner.Plan(Project(service), Cluster, new() { Timeout = TimeSpan.FromSeconds(seconds) });
}
