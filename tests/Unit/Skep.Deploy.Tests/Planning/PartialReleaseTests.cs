using Skep.Planning;
using Skep.Planning.Releases;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>skep deploy SERVICE.</summary>
public sealed class PartialReleaseTests : PlanFixture
{
    [Fact]
    public void Only_the_service_and_its_dependencies_change()
    {
        Deploy([.. Shop("1").Services, Wanted("orphan")]);
        var refused = Shop("2") with { Findings = [new("services.worker.devices", "no", IsRefusal: true)] };
        var plan = Plan(PartialRelease.Select(refused, ["web"]));
        Assert.Equal(["db", "web"], Changed(plan));
        Assert.Empty(plan.Removed);
        Assert.Empty(plan.Refusals);
        Assert.Single(Plan(PartialRelease.Select(refused, ["worker"])).Refusals);
    }

    [Fact]
    public void A_rollback_restores_the_other_services_as_they_were_then()
    {
        Apply(Plan(Shop("1")));
        Apply(Plan(PartialRelease.Select(Shop("2"), ["worker"])));
        Assert.Equal(["worker"], new ReleaseHistory(Releases).ChangedBy(Releases[1]).Select(service => service.Name));
        Assert.Equal(["worker"], Changed(PlanRollback(1)));

        Apply(Plan(Shop("3")));
        Assert.Equal(["db 1", "web 1", "worker 2"], PlanRollback(2).Services.Select(
            step => $"{step.Name} {step.Spec.Labels![Labels.Version]}"));
    }

    [Fact]
    public void What_ran_before_the_first_release_is_recorded_too()
    {
        foreach (var service in Shop("1").Services)
            Run(service.Spec);
        var plan = Plan(PartialRelease.Select(Shop("2"), ["worker"]));
        Assert.Equal(["db", "web", "worker"], plan.Record.Services.Select(service => service.Name));
    }

    [Fact]
    public void Nothing_is_recorded_if_nothing_changes()
    {
        Apply(Plan(Shop("1")));
        Assert.True(Plan(PartialRelease.Select(Shop("1"), ["web"])) is { IsEmpty: true, HasRecords: false });
        Apply(Plan(PartialRelease.Select(Shop("2"), ["worker"])));
        Apply(Plan(PartialRelease.Select(Shop("2"), ["web"])));
        Assert.True(Plan(Shop("2")) is { IsEmpty: true, HasRecords: false });
    }

    private static IEnumerable<string> Changed(DeployPlan plan) => plan.Services.Where(step => step.IsChange).Select(step => step.Name);

    private static Deployment Shop(string version) => Project(
        WithVariable(Wanted("db"), version),
        WithVariable(Wanted("web"), version) with { After = new Dictionary<string, Readiness> { ["db"] = Readiness.Started } },
        WithVariable(Wanted("worker"), version));
}
