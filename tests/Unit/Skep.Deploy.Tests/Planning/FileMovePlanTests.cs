using Skep.Docker;
using Skep.Docker.Access;
using Skep.Docker.Types;
using Skep.Planning;
using Skep.Planning.Nodes;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>Plans for databases that are mounted as single files.</summary>
public sealed class FileMovePlanTests : PlanFixture
{
    [Theory]
    [InlineData("/d", "DB=/d/app.db", "app.db")]
    [InlineData("/", "DB=/d/app.db", "d/app.db")]
    [InlineData("/data", "DB=/data/sql/shop.db", "sql/shop.db")]
    [InlineData("/data", "URL=sqlite:////data/sql/app.db?mode=rw", "sql/app.db")]
    [InlineData("/data", "CONFIG=/etc/app.ini", "app.db")]
    public void The_file_goes_where_the_service_expects_it(string folder, string setting, string path)
    {
        Deploy(AsFile("web") with { Home = "n2" });
        var plan = Plan(InFolder("web", folder, setting));
        Assert.Empty(plan.Refusals);
        var move = Assert.Single(plan.FileMoves);
        Assert.Equal(("data", path, "n2"), (move.Folder.Source, move.PathInVolume, plan.Services[0].Node?.Id));
        Assert.DoesNotContain(plan.Volumes, volume => volume.IsUntried);
        Assert.DoesNotContain(plan.Findings, finding => finding.Text.Contains("LOST", StringComparison.Ordinal));
        Assert.Equal(RecoveryDoubt.ReplacedData, ReleaseJournal.Of(plan, Cluster, 1, isTakeover: false).Doubt);
    }

    [Fact]
    public void The_file_follows_a_renamed_or_removed_service_on_its_node()
    {
        Deploy(AsFile("web") with { Home = "n2" });
        Assert.Equal(["web", "app"], Assert.Single(Plan(InFolder("app")).FileMoves).Users);
        Remove("web");
        var plan = Plan(InFolder("web"));
        Assert.Equal(("n2", "n2"), (Assert.Single(plan.FileMoves).Node.Id, plan.Services[0].Node?.Id));
    }

    [Fact]
    public void All_services_of_a_file_must_change_together()
    {
        Deploy(AsFile("web"), AsFile("worker"));
        Assert.Contains("worker still mounts it", Refusal(Plan(InFolder("web"), AsFile("worker"))), StringComparison.Ordinal);
        Assert.Contains("another place", Refusal(Plan(InFolder("web"), InFolder("worker", "/"))), StringComparison.Ordinal);
        Assert.Single(Plan(InFolder("web"), InFolder("worker")).FileMoves);
    }

    [Fact]
    public void It_needs_an_admin_and_the_folder_on_the_same_node_unless_the_file_is_abandoned()
    {
        Deploy(AsFile("web") with { Home = "n2" });
        var confined = Planner.Plan(Project(InFolder("web")), Cluster with { Permit = Permit.Parse("deployer:shop") }, new());
        Assert.Contains(confined.Refusals, refusal => refusal.Text.Contains("an admin must", StringComparison.Ordinal));
        Records["data"] = new("data", "id", "n1", "w1");
        Assert.Contains("skep volume move data w2", Refusal(Plan(InFolder("web"))), StringComparison.Ordinal);
        Abandoned.Add("app.db");
        Assert.Empty(Plan(InFolder("web")).FileMoves);
    }

    [Fact]
    public void A_deployed_file_keeps_deploying_and_rolling_back_with_a_warning()
    {
        Deploy(AsFile("web"));
        Assert.Empty(Plan(AsFile("web")).Findings);
        var update = Plan(WithVariable(AsFile("web"), "2"));
        Apply(update);
        foreach (var plan in new[] { update, PlanRollback(1) })
            Assert.Contains("app.db-wal or another journal are LOST", Assert.Single(plan.Findings).Text, StringComparison.Ordinal);

        var cost = NodeCost.Of(Nodes[0], NodeAction.Drain, new(new(Nodes, Services, Tasks) { Records = Records }));
        Assert.Contains("are LOST", Assert.Single(cost.Data).StopWarning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("web", "/d")]
    [InlineData("app", "/data")]
    public void No_rollback_returns_to_the_file(string name, string folder)
    {
        Deploy(AsFile("web"));
        var plan = Plan(InFolder(name, folder));
        Apply(plan);
        Records["app.db"] = Assert.Single(plan.Departures).ApplyTo(Records["app.db"], DateTimeOffset.UnixEpoch)!;
        Assert.NotEmpty(PlanRollback(1).Refusals);
    }

    [Theory]
    [InlineData("bind", "/srv/app.db", "")]
    [InlineData("volume", "data", "app.db")]
    public void A_new_database_file_of_a_host_or_a_volume_is_refused(string type, string source, string subpath)
    {
        var mount = new Mount { Type = type, Source = source, Target = "/d/app.db", VolumeOptions = new() { Subpath = subpath } };
        var web = With(Wanted("web", source), spec => spec.TaskTemplate.ContainerSpec!.Mounts = [mount]);
        Assert.Contains("Mount its folder instead", Refusal(Plan(web)), StringComparison.Ordinal);
        Assert.Empty(Plan(With(web, spec => spec.Mounts()[0].ReadOnly = true)).Refusals);
        Run(web.Spec);
        Assert.Empty(Plan(WithVariable(web, "2")).Refusals);
    }

    private static WantedService AsFile(string name) => With(Wanted(name, "app.db"), spec =>
    {
        var mount = spec.Mounts()[0];
        (mount.Target, mount.VolumeOptions!.Subpath, mount.VolumeOptions.NoCopy) = ("/d/app.db", VolumeLabels.SingleFile, true);
        spec.TaskTemplate.ContainerSpec!.Env = ["DB=/d/app.db"];
    }) with
    { Seeds = [new("app.db", new(), [], Layer: null)] };

    private static WantedService InFolder(string name, string folder = "/d", string setting = "DB=/d/app.db") =>
        With(Wanted(name, "data"), spec => (spec.Mounts()[0].Target, spec.TaskTemplate.ContainerSpec!.Env) = (folder, [setting]));
}
