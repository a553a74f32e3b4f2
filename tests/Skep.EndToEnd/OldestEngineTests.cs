using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Docker 20.10, the oldest engine that Skep supports, with its docker command and the classic image store.</summary>
[Trait("Category", "slow")]
public sealed class OldestEngineTests
{
    private const string Project = """
        name: shop
        services:
          web:
            build: .
            stop_signal: KILL
            deploy: { replicas: 2, placement: { max_replicas_per_node: 1 }, update_config: { monitor: 1s } }
        """;

    [Fact]
    [Trait("Category", SpeedLimit.Category)]
    public async Task Its_docker_command_works_and_a_built_project_runs_on_every_node()
    {
        await using var cluster = new Cluster { EngineVersion = "20" };
        Assert.SkipWhen(cluster.Unavailable is not null, cluster.Unavailable ?? "");
        await cluster.NeedAsync();
        Assert.Null(cluster.Failure);
        await PassThroughTests.AssertWorksAsync(cluster, Hosts.SystemDockerCli);

        using var folder = new ComposeFolder(cluster);
        folder.Write("Dockerfile", "FROM box:1\nRUN echo built >/page\nCMD [\"sleep\", \"1d\"]\n");
        // The lab's kernel has no routing mesh.
        var image = await Monitoring.LoadAgentAsync(cluster.Hosts);
        await SkepTool.Run("-H", cluster.Peer.Socket(cluster.Hosts), "image", "up", "--every-node", "--image", image);
        (await folder.DeployAsync(Project)).OrFail();

        var container = Assert.Single(await cluster.Containers("h2", "shop_web"));
        Assert.Equal("built\n", (await cluster.Engine("h2", $"exec {container} cat /page")).Out);
    }
}
