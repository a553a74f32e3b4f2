using Skep.Docker;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Routing;
using Skep.Stacks.Engine;
using Xunit;
using TaskState = Skep.Wire.TaskState;

namespace Skep.Simulation.Tests;

/// <summary>Deployments on a cluster whose nodes reboot, fail or are full.</summary>
public sealed class RolloutTests
{
    private const string BuiltIn = $"{BuiltInRegistry.Address}/shop/";

    private static readonly App s_web = new("web") { Image = BuiltIn + Registry.Server, Replicas = 3 };
    private static readonly App s_job = new("migrate") { Image = BuiltIn + Registry.Job, Mode = "replicated-job" };

    public static MatrixTheoryData<string, string, string> Reboots => new(
        ["start-first", "stop-first"], ["rollback", "pause"],
        ["quick, assigned", "quick, running", "slow, assigned", "slow, running", "orderly, running", "lost, assigned"]);

    [Theory]
    [MemberData(nameof(Reboots))]
    public void An_update_outlasts_a_reboot(string order, string onFailure, string reboot) => Rollouts.Run(async run =>
    {
        var web = s_web with { Order = order, OnFailure = onFailure };
        await run.DeployAsync(web);
        web = web with { Version = 2 };
        run.When(web, reboot.EndsWith("running", StringComparison.Ordinal) ? TaskState.Running : TaskState.Assigned, host =>
            reboot.Split(',')[0] switch
            {
                "lost" => host.PowerOffAsync(),
                var kind => run.RebootAsync(host, kind == "quick" ? 5 : 25, isOrderly: kind == "orderly"),
            });
        await run.DeployAsync(web);
        Assert.Equal(3, run.CountUpdated(web));
        Assert.InRange(run.Seconds, 0, 150);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deployment_waits_until_the_registry_answers_on_the_node(bool isNew) => Rollouts.Run(async run =>
    {
        var web = s_web with { Constraint = "node.hostname==h2" };
        if (!isNew)
            await run.DeployAsync(web);
        run.Cluster.Hosts[1].RegistryStartsAt = run.Cluster.Loop.Now + TimeSpan.FromSeconds(40);
        await run.DeployAsync(web with { Version = 2 });
        Assert.Equal(3, run.CountUpdated(web with { Version = 2 }));
    }, seeds: 3);

    [Fact]
    public void A_node_that_never_reaches_the_registry_fails_the_deployment_before_its_timeout() => Rollouts.Run(async run =>
    {
        var web = s_web with { Constraint = "node.hostname==h2" };
        await run.DeployAsync(web);
        run.Cluster.Hosts[1].RegistryStartsAt = TimeSpan.MaxValue;
        Assert.Contains("Rolled back", (await run.TryDeployAsync(web with { Version = 2 }))?.Message, StringComparison.Ordinal);
        Assert.InRange(run.Seconds, 0, 180);
    });

    [Theory]
    [InlineData(Registry.Missing)]
    [InlineData(BuiltIn + Registry.Missing)]
    [InlineData(BuiltIn + Registry.CrashesLater)]
    public void A_broken_image_fails_quickly_also_on_nodes_that_have_just_booted(string image) => Rollouts.Run(async run =>
    {
        await run.DeployAsync(s_web);
        foreach (var host in run.Cluster.Hosts)
            await host.BootAsync();
        Assert.Contains("Rolled back", (await run.TryDeployAsync(s_web with { Image = image }))?.Message, StringComparison.Ordinal);
        Assert.InRange(run.Seconds, 0, 45);
        Assert.Equal(3, run.CountUpdated(s_web));
    });

    [Theory]
    [InlineData("replicated-job", TaskState.Running, "may have run partly")]
    [InlineData("replicated-job", TaskState.Assigned, "had not reported a start")]
    [InlineData("global-job", TaskState.Running, "may have run partly")]
    public void A_job_whose_node_is_lost_fails_promptly_and_does_not_run_twice(string mode, TaskState state, string text) =>
        Rollouts.Run(async run =>
        {
            var job = s_job with { Mode = mode, Constraint = "node.hostname==h2" };
            await run.DeployAsync(s_web);
            run.When(job, state, host => host.PowerOffAsync());
            var failure = await run.TryDeployAsync(s_web, job);
            Assert.StartsWith("shop_migrate did not complete: its node h2 is down", failure?.Message, StringComparison.Ordinal);
            Assert.Contains(text, failure!.Message, StringComparison.Ordinal);
            Assert.InRange(run.Seconds, 15, 25);
            await run.Cluster.Hosts[1].BootAsync();
            await run.PauseAsync(60);
            Assert.Equal(state == TaskState.Running ? 1 : 0, run.Cluster.Containers.Count(one => one.Service == "shop_migrate"));
        });

    [Fact]
    public void The_next_deployment_says_that_it_repeats_a_lost_job() => Rollouts.Run(async run =>
    {
        await run.DeployAsync(s_job);
        var job = s_job with { Version = 2 };
        run.When(job, TaskState.Running, host => host.PowerOffAsync());
        Assert.NotNull(await run.TryDeployAsync(job));
        await run.DeployAsync(job);
        Assert.Contains(run.Output, line => line.Contains("may have run partly", StringComparison.Ordinal));
        Assert.InRange(run.Seconds, 0, 20);
    });

    [Fact]
    public void A_job_that_could_not_pull_its_image_yet_is_started_again() => Rollouts.Run(async run =>
    {
        run.Cluster.Hosts[1].RegistryStartsAt = run.Cluster.Loop.Now + TimeSpan.FromSeconds(30);
        await run.DeployAsync(s_job with { Constraint = "node.hostname==h2" });
        Assert.Single(run.Cluster.Containers, container => container.Service == "shop_migrate");
    });

    [Fact]
    public void A_job_is_not_started_again_if_one_of_its_tasks_has_run() => Rollouts.Run(async run =>
    {
        run.Cluster.Hosts[1].RegistryStartsAt = run.Cluster.Loop.Now + TimeSpan.FromSeconds(30);
        Assert.NotNull(await run.TryDeployAsync(s_job with { Replicas = 2 }));
        Assert.InRange(run.Cluster.Containers.Count(container => container.Service == "shop_migrate"), 0, 1);
    });

    [Theory]
    [InlineData("start-first", -1, 2)]
    [InlineData("stop-first", -1, 2)]
    [InlineData("start-first", -1, 3)]
    [InlineData("start-first", -1, 4)]
    [InlineData("start-first", 0, 1)]
    [InlineData("stop-first", 0, 1)]
    public void An_update_finishes_while_evicted_tasks_wait_for_room(string order, int priority, int evicted) => Rollouts.Run(async run =>
    {
        var web = s_web with { Order = order, Replicas = 4, Cpus = 2, Priority = priority };
        var api = new App("api") { Replicas = evicted, Cpus = 2, Priority = 1 };
        await run.DeployAsync(web);
        await run.DeployAsync(web, api);
        web = web with { Version = 2 };
        // The second deployment has nothing to change.
        foreach (var seconds in new[] { 120, 15 })
        {
            await run.DeployAsync(web, api);
            Assert.InRange(run.Seconds, 0, seconds);
            Assert.Contains(run.Output, line => line.Contains($"runs {4 - evicted} of 4 tasks", StringComparison.Ordinal));
            Assert.Equal(4 - evicted, run.CountUpdated(web));
        }
    }, seeds: 1);

    [Theory]
    [InlineData("start-first", 5, 4)]
    [InlineData("stop-first", 5, 4)]
    [InlineData("stop-first", 2, 5)]
    public void An_update_fails_if_more_tasks_lack_room_than_before(string order, int cpus, int replicas) => Rollouts.Run(async run =>
    {
        var web = s_web with { Order = order, Replicas = 4, Cpus = 2 };
        var api = new App("api") { Cpus = 2, Priority = 1 };
        await run.DeployAsync(web);
        await run.DeployAsync(web, api);
        var failure = await run.TryDeployAsync(web with { Version = 2, Cpus = cpus, Replicas = replicas }, api);
        Assert.Contains("Rolled back to release 2", failure?.Message, StringComparison.Ordinal);
        Assert.InRange(run.Seconds, 300, 400);
        Assert.Equal(3, run.CountUpdated(web));
    }, seeds: 1);

    [Fact]
    public void An_update_on_a_full_cluster_advises_stop_first() => Rollouts.Run(async run =>
    {
        var web = s_web with { Order = "start-first", Replicas = 4, Cpus = 2 };
        await run.DeployAsync(web);
        web = web with { Version = 2 };
        run.World.AnswersWhy = true;
        var error = (await run.TryDeployAsync(web))?.Message;
        Assert.True(error?.Contains("set 'order: stop-first'", StringComparison.Ordinal), error);
        web = web with { Order = "stop-first" };
        await run.DeployAsync(web);
        Assert.Equal(4, run.CountUpdated(web));
    }, seeds: 1);

    [Theory]
    [InlineData("node.hostname!=h1", null)]
    [InlineData("node.hostname==h2", 40)]
    public void A_deployment_waits_for_an_unchanged_service_that_loses_its_node(string constraint, int? backAfter) =>
        Rollouts.Run(async run =>
        {
            var db = new App("db") { Constraint = constraint };
            var (failure, host) = await LoseDuringUpdateAsync(run, db, backAfter);
            Assert.Null(failure);
            Assert.Contains($"warning: shop_db has lost its task on {host}, which is down", run.Output);
            Assert.Single(run.Running(db));
        }, seeds: 3);

    [Fact]
    public void The_release_stays_deployed_if_an_unchanged_service_stays_down() => Rollouts.Run(async run =>
    {
        var (failure, _) = await LoseDuringUpdateAsync(run, new("db") { Constraint = "node.hostname==h2" });
        Assert.True(Assert.IsType<DeployFailedException>(failure).IsDeployed);
        Assert.StartsWith("shop_db did not become ready", failure.Message, StringComparison.Ordinal);
        Assert.EndsWith("did not change that service, so release 2 stays deployed", failure.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void An_unchanged_service_that_still_runs_elsewhere_gets_only_a_warning() => Rollouts.Run(async run =>
    {
        var (failure, host) = await LoseDuringUpdateAsync(run, new("db") { Replicas = 2, Cpus = 3 });
        Assert.Null(failure);
        Assert.Contains($"warning: shop_db has lost its task on {host}, which is down", run.Output);
        Assert.InRange(run.Seconds, 0, 45);
    });

    private static async Task<(Exception? Failure, string Host)> LoseDuringUpdateAsync(Rollouts run, App db, int? backAfter = null)
    {
        var web = s_web with { Constraint = "node.hostname==h1", Replicas = 8 };
        await run.DeployAsync(db, web);
        var host = run.Running(db)[0].Host;
        web = web with { Version = 2 };
        run.When(web, TaskState.Assigned, _ => backAfter is { } seconds ? run.RebootAsync(host, seconds) : host.PowerOffAsync());
        var failure = await run.TryDeployAsync(db, web);
        Assert.Equal(8, run.CountUpdated(web));
        return (failure, host.Name);
    }
}
