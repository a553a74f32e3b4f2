using Skep.Compose;
using Skep.Compose.Model;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Images.Pruning;
using Skep.Operations;
using Skep.Operations.Deploy;
using Skep.Planning.Releases;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Routing;
using Skep.Simulation.Deployments.Users;
using Skep.Stacks.Engine;
using Skep.Stacks.Projects;
using Skep.Stacks.Records;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Single commands on a simulated cluster.</summary>
public sealed class ProjectCommandTests
{
    [Fact]
    public void The_leases_of_a_killed_command_expire_together_for_all_steps_of_the_next() => SiteWorld.Run(async world =>
    {
        static async Task LockAsync(DeployContext command)
        {
            await new Leases(command, "").LockProjectAsync(Site.Name, TimeSpan.Zero, default);
            await new Leases(command, "").LockDataAsync(["site_data"], TimeSpan.Zero, default);
            await new Leases(command with { User = "admin" }, "").LockVolumesAsync(["site_data"], TimeSpan.Zero, default);
        }
        await LockAsync(world.NewContext());
        var began = world.Cluster.Loop.Now;
        await LockAsync(world.NewContext());
        Assert.InRange((world.Cluster.Loop.Now - began).TotalSeconds, 20, 25);
    }, seeds: 2);

    [Fact]
    public void An_admin_lists_the_releases_of_a_namespace() => SiteWorld.Run(async world =>
    {
        var admin = new OperationContext { OpenApi = (_, space) => world.Connect(space is null ? Permit.All : Permit.Of("admin", space)) };
        var rows = await ReleaseList.ReadAsync(admin, Wire.FullName.Of(Site.Name, world.User.Namespace), default);
        Assert.Equal(Release.Deploy, Assert.Single(rows).Release.Action);
    }, seeds: 4);

    [Theory]
    [InlineData(50, null)]
    [InlineData(90, "the command has started, but its result is unknown: cannot connect to a manager at simulation "
        + "(connection refused). Check that it is running, and that -H, DOCKER_HOST or the Docker context points to it. "
        + "Check what it has done before you run it again")]
    public void A_one_off_command_outlasts_a_restart_of_the_manager(int seconds, string? error) => SiteWorld.Run(async world =>
    {
        world.Proxy.IsStopped = true;
        await using var oneOff = new OneOffTask(world.NewContext(), DeployOptions.DefaultTimeout);
        await oneOff.StartAsync("site_web", container => container.Image = Registry.Job, default);
        world.RestartsUntil = world.Cluster.Loop.Now + TimeSpan.FromSeconds(seconds);
        Assert.Equal(error, (await SiteWorld.FailureOf(oneOff.UntilEndedAsync(default)))?.Message);
    }, seeds: 1);

    [Fact]
    public void Pruning_names_the_nodes_that_it_skips() => SiteWorld.Run(async world =>
    {
        var (api, host) = (world.NewContext().Api, world.Cluster.Hosts[1]);
        await api.Nodes.UpdateAsync(host.NodeId, spec => spec.Labels = new() { [DockerLabels.PruneImages] = "true" }, default);
        await host.PowerOffAsync();
        await new ImagePruning(api, registry: null!, world.Output.Add).RunAsync(isDryRun: true, default);
        Assert.Equal("skip    h2  (down)", world.Output[^1]);
    }, seeds: 1);

    [Theory]
    [InlineData(Registry.CrashesLater, true)]
    [InlineData(Registry.Missing, false)]
    public void Only_a_crash_on_data_is_a_reason_to_advise_a_restore(string image, bool isReason) => SiteWorld.Run(async world =>
    {
        Task DeployAsync(string repository) => new DeployEngine(world.NewContext()).DeployAsync(Translation.Of(Project.Parse($$"""
            {
              "name": "shop", "volumes": { "data": { "name": "shop_data" } },
              "services": { "db": {
                "image": "{{repository}}:1", "restart": "always", "network_mode": "none",
                "volumes": [{ "type": "volume", "source": "data", "target": "/data" }]
              } }
            }
            """), new ComposeFile([])), new(), default);
        await DeployAsync(Registry.Server);
        Assert.Equal(isReason, Assert.IsType<DeployFailedException>(await SiteWorld.FailureOf(DeployAsync(image))).HasCrashedOnData);
    }, seeds: 1);
}
