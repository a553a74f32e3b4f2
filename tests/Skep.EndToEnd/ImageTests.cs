using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A project that is built runs on all nodes of real engines, without a registry.</summary>
public sealed class ImageTests(SecondCluster second) : SecondClusterTest(second), IDisposable
{
    private const string Project = """
        name: shop
        services:
          web:
            build: .
            init: true
            deploy: { replicas: 2, placement: { max_replicas_per_node: 1 }, update_config: { parallelism: 2, monitor: 1s, order: stop-first } }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-images-");
    private Dictionary<string, string> _environment = [];

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task What_a_project_builds_runs_on_every_node_and_only_new_layers_travel()
    {
        // The user's own engine is that of h2, and the manager's is that of h1.
        _environment = new() { ["PATH"] = await TestPrograms.PathWithComposeAsync(), ["DOCKER_HOST"] = Cluster.Hosts.EngineSocket("h2") };
        Write("Dockerfile", "FROM box:1\nCOPY page /page\nCMD [\"sh\", \"-c\", \"cat /page; sleep 1d\"]\n");
        Write("page", "first\n");
        Write("compose.yaml", Project);
        await BuildWhileTheManagerIsOffAsync();
        // The lab's kernel has no routing mesh.
        var program = await Monitoring.LoadAgentAsync(Cluster.Hosts);
        (await SkepAsync("image", "up", "--every-node", "--image", program)).OrFail();
        try
        {
            Assert.Contains(", uploaded ", (await DeployAsync()).OrFail().Out, StringComparison.Ordinal);
            Assert.Contains("nothing to do", (await DeployAsync()).OrFail().Out, StringComparison.Ordinal);

            Write("page", "second\n");
            var second = (await DeployAsync()).OrFail().Out;
            Assert.Matches(@"uploaded [1-4]?\d kB", second);
            await Eventually.SeeAsync("the second page on both nodes", 20, async () => (await Cluster.Docker("service logs --raw shop_web")).Lines.Count(line => line == "second"), count => count == 2);

            // A node whose images were pruned gets what it needs again.
            await Cluster.Docker("service scale -d shop_web=0");
            await Eventually.SeeAsync("no container", 20, () => Cluster.Containers("h2", "shop_web"), containers => containers.Length == 0);
            await Cluster.Engine("h2", "image prune -af");
            await Cluster.Docker("service scale -d shop_web=2");
            await Cluster.WaitForReplicas("shop_web", "2/2");

            Assert.Equal(2, (await ListAsync()).Count);
            await Cluster.Docker("service create -d --no-resolve-image --replicas 0 --name shop_ghost 127.0.0.1:9326/ghost:1");
            var findings = (await SkepAsync("doctor")).Out;
            Assert.Contains("shop_ghost: the built-in registry lacks the image", findings, StringComparison.Ordinal);
            Assert.DoesNotContain("shop_web: the built-in registry lacks", findings, StringComparison.Ordinal);
            Assert.DoesNotContain("Not checked: the copies", findings, StringComparison.Ordinal);
            await Cluster.Docker("service rm shop_web shop_ghost");
            (await SkepAsync("image", "rm", "--unused", "--yes")).OrFail();
            Assert.Empty(await ListAsync());
        }
        finally
        {
            await Cluster.Hosts.LoadImage("h2"); // pruned above
            await Cluster.Docker("stack rm shop");
            await Cluster.Docker("stack rm skep-images");
            await Cluster.Docker("config rm skep-images_key");
        }
    }

    /// <summary>Docker builds where the context points, so skep must move the context before the build.</summary>
    private async Task BuildWhileTheManagerIsOffAsync()
    {
        var (off, on) = ($"unix://{_folder.FullName}/off.sock", Cluster.Peer.Socket(Cluster.Hosts));
        var settings = _folder.CreateSubdirectory("docker");
        var context = settings.CreateSubdirectory($"contexts/meta/{Convert.ToHexStringLower(SHA256.HashData("lab"u8))}");
        Write("docker/config.json", """{ "currentContext": "lab" }""");
        Write($"{context.FullName}/meta.json", $$"""
            { "Name": "lab", "Metadata": { "Managers": ["{{off}}", "{{on}}"] }, "Endpoints": { "docker": { "Host": "{{off}}" } } }
            """);
        string[] deploy = [SkepTool.Program, "deploy", "--dry-run", "-f", $"{_folder.FullName}/compose.yaml"];
        string[] environment = ["-u", "DOCKER_HOST", $"PATH={_environment["PATH"]}", $"DOCKER_CONFIG={settings.FullName}"];
        var result = (await Command.Run("env", [.. environment, .. deploy], TimeSpan.FromMinutes(2))).OrFail();
        Assert.Contains($"Switched skep and docker to {on}", result.Err, StringComparison.Ordinal);
    }

    private void Write(string file, string text) => File.WriteAllText(Path.Combine(_folder.FullName, file), text);

    private async Task<JsonArray> ListAsync() => JsonNode.Parse((await SkepAsync("image", "ls", "--json")).OrFail().Out)!.AsArray();

    private Task<CommandResult> DeployAsync() => SkepAsync("deploy", "--yes", "-f", Path.Combine(_folder.FullName, "compose.yaml"));

    private Task<CommandResult> SkepAsync(params string[] arguments) => Command.Run(SkepTool.Program, ["-H", Cluster.Peer.Socket(Cluster.Hosts), .. arguments], TimeSpan.FromMinutes(2), environment: _environment);
}
