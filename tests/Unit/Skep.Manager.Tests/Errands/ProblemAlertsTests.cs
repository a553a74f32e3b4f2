using Skep.Daemon.Alerts;
using Skep.Errands.Faults;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.Errands;

/// <summary>Which alerts the health report gives.</summary>
public sealed class ProblemAlertsTests
{
    [Fact]
    public void Each_problem_is_one_alert_and_a_service_without_a_problem_has_none()
    {
        Problem[] problems =
        [
            Of("blog_web", Cause.TasksUnreachable), Of("shop_web", Cause.NonZeroExit),
            Of("shop_web", Cause.BackupFailed) with { IsAboutData = true },
            Of("n1", Cause.NodeDown) with { Subject = new(SubjectKind.Node, "id", "n1") },
            Of("", Cause.ManagerUnreachable) with { Subject = Subject.Managers },
        ];
        Fault[] faults =
        [
            new(FaultKind.TaskFlaps, "shop_web.1"), new(FaultKind.ServiceShort, "shop_web"), new(FaultKind.TaskFlaps, "repaired.1"),
            new(FaultKind.NodeDown, "n1"), new(FaultKind.NodeDown, "m3"), new(FaultKind.QuorumAtRisk, "m3"),
        ];
        Assert.Equal(
            ["Unhealthy blog_web", "TaskFlaps shop_web.1", "Unhealthy shop_web", "NodeDown n1", "QuorumAtRisk m3", "NodeDown m3"],
            ProblemAlerts.Of(problems, faults, [], default).Select(alert => $"{alert.Kind} {alert.Names.Single()}"));
    }

    [Fact]
    public void Problems_with_a_shared_cause_keep_their_subjects_and_projects()
    {
        Condition Failed(string project) => new("backup", project, Condition.Bad, "", null)
        {
            Application = project,
            Causes = [Of($"{project}_db", Cause.BackupFailed) with { Shared = new("storage", project, null) }],
        };
        var report = new HealthReport([Failed("shop"), Failed("blog")]);
        Assert.Single(report.Problems);
        Assert.Equal(["shop_db shop", "blog_db blog"],
            ProblemAlerts.ProblemsOf(report).Select(problem => $"{problem.Subject.Name} {problem.Applications.Single()}"));
    }

    [Fact]
    public void The_text_has_the_log_and_the_remedy() => Assert.Equal("web fails.\nout of connections\n"
            + "Place: web (container). skep status looks for the cause on the hosts.\n→ repair it",
        ProblemAlerts.TextOf(Of("web", Cause.NonZeroExit) with { LastWords = ["out of connections"] }, default));

    private static Problem Of(string service, Cause cause) =>
        new(cause, Severity.Warning, Subject.Service(service, service), $"{service} fails.", Remedy.Of($"repair it"));
}
