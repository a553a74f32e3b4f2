using Skep.Planning;
using Skep.Planning.Projects;
using Skep.Planning.Releases;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>depends_on with restart: true. The proxy restarts with web, and web with db.</summary>
public sealed class DependentRestartTests : PlanFixture
{
    private static readonly WantedService s_db = Wanted("db");
    private static readonly WantedService s_web = Dependent("web", "db");
    private static readonly WantedService s_proxy = Dependent("proxy", "web");

    public DependentRestartTests() => Deploy(s_db, s_web, s_proxy);

    [Fact]
    public void New_tasks_of_a_dependency_restart_only_its_direct_dependents()
    {
        var plan = Plan(WithVariable(s_db, "2"), s_web, s_proxy);
        Assert.Equal(["db", "web"], Restarted(plan));
        Assert.Equal(["restart web", "depends_on: restarts with db"], PlanText.Lines(plan).Select(line => line.Trim()).TakeLast(2));

        Apply(plan);
        Assert.True(Plan(WithVariable(s_db, "2"), s_web, s_proxy).IsEmpty);
        Assert.Equal(["db", "web"], Restarted(PlanRollback(1)));
    }

    [Fact]
    public void An_update_that_keeps_the_tasks_restarts_nobody_and_is_forced_if_its_dependency_changes()
    {
        static WantedService Labelled(WantedService service) => With(service, spec => spec.Labels!["team"] = "a");
        Assert.Empty(Restarted(Plan(Labelled(s_db), s_web, s_proxy)));

        var web = Plan(WithVariable(s_db, "2"), Labelled(s_web), s_proxy).Services[1];
        Assert.Equal((ServiceAction.Update, true), (web.Action, web.ForcesRestart));
    }

    [Fact]
    public void The_deployment_after_an_interrupted_one_makes_up_for_the_restart()
    {
        var interrupted = Plan(WithVariable(s_db, "2"), s_web, s_proxy);
        Run(interrupted.Services[0].Spec);
        Releases.Add(new("shop", 2) { Previous = 1, Content = interrupted.Record });
        Assert.Equal(["web"], Restarted(Plan(WithVariable(s_db, "2"), s_web, s_proxy)));
    }

    [Fact]
    public void A_stopped_service_is_left_alone()
    {
        var stopped = With(s_web, spec => spec.Mode.Replicated!.Replicas = 0);
        Deploy(s_db, stopped, s_proxy);
        Assert.Equal(["db"], Restarted(Plan(WithVariable(s_db, "2"), stopped, s_proxy)));
        Assert.Equal(["db"], RestartPlan.WithDependents(["db"], Cluster));
    }

    [Fact]
    public void The_restart_command_finds_the_dependents_in_the_stored_release()
    {
        Releases[0] = Releases[0] with { Content = ReleaseContent.Read("shop", ReleaseContent.Write(Releases[0].Content!)) };
        Assert.Equal(["db", "web", "proxy"], RestartPlan.WithDependents(["db"], Cluster));
        Assert.Empty(RestartPlan.WithDependents([], Cluster));
    }

    private static WantedService Dependent(string name, string dependency) => Wanted(name) with
    {
        After = new Dictionary<string, Readiness> { [dependency] = Readiness.Started },
        RestartsWith = [dependency],
    };

    private static IEnumerable<string> Restarted(DeployPlan plan) =>
        plan.Services.Where(step => step.RestartsTasks).Select(step => step.Name);
}
