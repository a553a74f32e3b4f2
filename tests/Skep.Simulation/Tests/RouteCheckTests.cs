using Skep.Docker;
using Skep.Planning;
using Skep.Simulation.Deployments.Routing;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>A deployment fails if it breaks a route that it keeps, and for no other problem of a route.</summary>
public sealed class RouteCheckTests
{
    private static readonly Site s_broken = new() { Answer = "a.test=500" };
    private static readonly Site s_harmless = new() { Answer = "a.test=204" };

    private static readonly Dictionary<string, Site> s_edits = new()
    {
        ["one of two routes"] = s_broken,
        ["a short monitor"] = s_broken with { Monitor = "2s" },
        ["a renamed service"] = s_broken with { Service = "app" },
        ["only the database"] = new() { DatabasePassword = "wrong" },
        ["only the port's label"] = new() { Routes = "a.test:81/http" },
        ["never listens"] = new() { BootSeconds = 1000 },
        ["4xx"] = new() { Answer = "a.test=404" },
        ["a removed route"] = new() { Routes = "b.test:80/http", Answer = "a.test=500" },
        ["stop-first"] = s_harmless with { Order = "stop-first", BootSeconds = 3 },
        ["stop-first, and a short monitor"] = s_harmless with { Order = "stop-first", Monitor = "1ms" },
        ["a slow start"] = new() { BootSeconds = 18 },
        ["no replicas"] = new() { Replicas = 0 },
    };

    [Theory]
    [InlineData("one of two routes", "a.test (site_web) now fail with status 500")]
    [InlineData("a short monitor", "status 500")]
    [InlineData("a renamed service", "a.test (site_app)")]
    [InlineData("only the database", "status 503")]
    [InlineData("only the port's label", "no connection to port 81")]
    [InlineData("never listens", "no connection to port 80")]
    public void A_release_that_breaks_a_route_is_rolled_back_every_time(string edit, string reason) => SiteWorld.Run(async world =>
    {
        world.Proxy.Requests = route => route.Rule.Hosts[0] == "b.test" ? 20 : 2;
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var failure = await FailureOf(world.DeployAsync(s_edits[edit]));
            Assert.Contains(reason, failure, StringComparison.Ordinal);
            Assert.EndsWith("Rolled back to release 1", failure, StringComparison.Ordinal);
        }
        AssertNoWait(await world.DeployAsync(s_harmless));
    });

    [Theory]
    [InlineData("4xx", 0)]
    [InlineData("stop-first", 0)]
    [InlineData("no replicas", 0)]
    [InlineData("a removed route", 1)]
    [InlineData("stop-first, and a short monitor", 1)]
    [InlineData("a slow start", 10)]
    public void Nothing_else_counts(string edit, int maxWait) => SiteWorld.Run(async world =>
        Assert.InRange((await world.DeployAsync(s_edits[edit])).RouteWait.TotalSeconds, 0, maxWait));

    [Fact]
    public void A_new_route_does_not_count_however_busy_it_is() => SiteWorld.Run(async world =>
    {
        world.Proxy.Requests = route => route.Rule.Hosts[0] == "new.test" ? 50 : 1;
        await world.DeployAsync(new() { Routes = "a.test:80/http new.test:80/http", Answer = "new.test=500" });
    }, seeds: 2);

    [Fact]
    public void A_route_that_failed_before_does_not_count_even_after_a_quiet_time() => SiteWorld.Run(async world =>
    {
        await world.DeployAsync(s_broken, checksRoutes: false);
        world.Proxy.Requests = _ => 0;
        await world.Cluster.Loop.Delay(TimeSpan.FromMinutes(6));
        world.Cluster.ContainerStarting += _ => world.Proxy.Requests = _ => 2;
        AssertNoWait(await world.DeployAsync(new() { Answer = "a.test=502" }));
    });

    [Fact]
    public void A_fix_is_not_blamed_for_requests_to_the_former_tasks() => SiteWorld.Run(async world =>
    {
        world.Proxy.Requests = _ => 0;
        AssertNoWait(await world.DeployAsync(s_broken));
        world.Cluster.ConfigCreated += config =>
            world.Proxy.Requests = _ => config.Spec.Annotations.Name.Contains("release", StringComparison.Ordinal) ? 50 : 0;
        world.Cluster.ContainerStarting += _ => world.Proxy.Requests = _ => 0;
        await world.DeployAsync(s_harmless with { Monitor = "1ms" });
    });

    [Fact]
    public void A_rollback_is_checked_too_unless_the_flag_is_given() => SiteWorld.Run(async world =>
    {
        await world.DeployAsync(s_broken, checksRoutes: false);
        AssertNoWait(await world.RollBackAsync());
        Assert.Contains("--no-route-check. Rolled back to release 3", await FailureOf(world.RollBackAsync(2)), StringComparison.Ordinal);
        await world.RollBackAsync(2, checksRoutes: false);
    });

    [Fact]
    public void The_loss_of_the_database_node_does_not_count() => SiteWorld.Run(async world =>
    {
        var cluster = world.Cluster;
        cluster.ContainerStarting += _ =>
            cluster.Loop.After(cluster.Between(0, 8), () => cluster.Loop.Start(cluster.Hosts[2].PowerOffAsync));
        await world.DeployAsync(s_harmless);
        Assert.Contains(world.Output, line => line.Contains("h3 became unreachable", StringComparison.Ordinal));
    });

    [Fact]
    public void A_database_that_is_stopped_for_its_backup_does_not_count() => SiteWorld.Run(async world =>
    {
        world.Cluster.ContainerStarting += _ => world.Cluster.Loop.Start(() => world.NewContext().Api.Services.UpdateAsync(
            "site_db", spec => (spec.Labels![VolumeLabels.Pause], spec.Mode.Replicated!.Replicas) = ("backup", 0), default));
        await world.DeployAsync(s_harmless);
        Assert.Contains(world.Output, line => line.Contains("has stopped site_db", StringComparison.Ordinal));
    }, seeds: 2);

    [Fact]
    public void A_node_that_was_down_before_excuses_nothing() => SiteWorld.Run(async world =>
    {
        await world.Cluster.Hosts[1].PowerOffAsync();
        Assert.Contains("status 500", await FailureOf(world.DeployAsync(s_broken)), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void An_old_or_stopped_proxy_changes_nothing(bool isOld, bool isStopped) => SiteWorld.Run(async world =>
    {
        (world.Proxy.IsRelease030, world.Proxy.IsStopped) = (isOld, isStopped);
        AssertNoWait(await world.DeployAsync(s_broken));
    });

    private static void AssertNoWait(DeployPlan plan) => Assert.Equal(TimeSpan.Zero, plan.RouteWait);

    private static async Task<string?> FailureOf(Task command) => (await SiteWorld.FailureOf(command))?.Message;
}
