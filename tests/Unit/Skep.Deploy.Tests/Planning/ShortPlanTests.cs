using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Starting;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>What a deployment prints, and which of its steps need not wait.</summary>
public sealed class ShortPlanTests : PlanFixture
{
    [Fact]
    public void A_routine_note_is_printed_once_and_a_warning_always()
    {
        static Finding Note(string place) => new(place, "is ignored", IsRefusal: false) { IsRoutine = true };
        DeployPlan PlanWith(params Finding[] notes) => Plan(Project(Wanted("web")) with { Findings = notes });
        var warning = new Finding("data", "is emptied", IsRefusal: false);
        var first = PlanWith(Note("a"), Note("b"), warning);
        Assert.Equal(["note: a, b: is ignored", "note: data: is emptied"], PlanNotes.Lines(first));

        Apply(first);
        var stored = (Releases[0] with { Notes = PlanNotes.ToRemember(first) }).ToLabels();
        Releases[0] = Release.Parse(new() { Labels = stored })! with { Content = first.Record };
        Assert.Equal(["shop is up to date: nothing to do"], PlanText.Lines(PlanWith(Note("a"), Note("b"))));
        Assert.Equal(["note: c: is ignored", "note: data: is emptied"], PlanNotes.Lines(PlanWith(Note("a"), Note("c"), warning)));
        Assert.Equal(Releases[0].Notes, PlanNotes.ToRemember(PlanRollback(1)));
    }

    [Fact]
    public void An_unchanged_project_says_that_a_local_tag_cannot_be_compared()
    {
        Images["app:1"] = new(Digest: null, "denied");
        Deploy(Wanted("web"));
        Assert.Matches("nothing to do.*app:1.*skep restart", Assert.Single(PlanText.Lines(Plan(Wanted("web")))));
    }

    [Theory]
    [InlineData("127.0.0.1:9326/shop/web:abc1234-src0123456789ab-ba9876543210@sha256:0011223344556677", "shop/web:ba9876543210")]
    [InlineData("127.0.0.1:9326/shop/web:1", "127.0.0.1:9326/shop/web:1")]
    [InlineData("nginx:1@sha256:0011223344556677", "nginx:1@sha256:001122334455")]
    public void Only_built_images_get_short_names(string image, string shown) => Assert.Equal(shown, PlanText.ShortImage(image));

    [Fact]
    public void An_update_counts_the_old_tasks_that_serve()
    {
        var service = Run(Wanted("web").Spec);
        service.Spec = WithVariable(Wanted("web"), "2").Spec;
        Assert.Equal("0/1 updated, 1 old running", ServiceProgress.Of(service, Tasks, Cluster).Describe(isJob: false));
    }

    [Fact]
    public void Only_services_that_do_not_depend_on_a_waiting_one_overtake_it()
    {
        static WantedService After(string name, string other) =>
            Wanted(name) with { After = new Dictionary<string, Readiness> { [other] = Readiness.Healthy } };
        WantedService[] services = [Wanted("db"), After("api", "db"), After("cache", "api"), After("web", "cache"), Wanted("docs")];
        Deploy(services);
        var plan = Plan([.. services.Select(service => service.Key == "cache" ? service : WithVariable(service, "2"))]);
        var pending = plan.Services.Where(step => step.IsChange).Skip(1).ToList();
        Assert.Equal(["docs"], Overtaking.Candidates(plan, pending, Cluster).Select(step => step.Name));

        pending[0] = pending[0] with { RemovesFirst = [Services[0]] };
        Assert.Empty(Overtaking.Candidates(plan, pending, Cluster));
    }

    [Theory]
    [InlineData("wget -qO- http://127.0.0.1:8000/health", null)]
    [InlineData("pg_isready -U app -p 5432", null)]
    [InlineData("check hunter22", "check ***")]
    [InlineData("redis-cli -a 'two words' ping", "redis-cli -a *** ping")]
    [InlineData("mysqladmin -uroot -pswordfish ping", "mysqladmin -uroot -p*** ping")]
    [InlineData("mongosh --password swordfish", "mongosh --password ***")]
    [InlineData("curl -u ann:swordfish http://bob:marlin@db/?api_key=cod&a=1", "curl -u ann:*** http://bob:***@db/?api_key=***&a=1")]
    [InlineData("curl -H 'Authorization: Bearer abc' db", "curl -H 'Authorization: Bearer ***' db")]
    public void A_health_check_is_shown_without_passwords(string command, string? shown) =>
        Assert.Equal(shown ?? command, HealthCheckText.Redact(command, ["DB_PASSWORD=hunter22", "PORT=8000"]));
}
