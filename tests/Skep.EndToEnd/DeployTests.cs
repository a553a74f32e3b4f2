using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep deploy runs the project of a Compose file on real engines, with stock managers as with Skep's.</summary>
public sealed class DeployTests(SecondCluster second) : SecondClusterTest(second), IDisposable
{
    private const string Project = """
        name: shop
        services:
          db:
            image: box:1
            command: sh -c 'sleep 1; touch /data/ready; trap exit TERM; while true; do sleep 0.2; done'
            healthcheck: { test: ["CMD", "test", "-e", "/data/ready"], interval: 1s }
            volumes: ["data:/data"]
          migrate:
            image: box:1
            command: sh -c 'test -e /data/ready && touch /data/migrated'
            volumes: ["data:/data"]
            depends_on: { db: { condition: service_healthy } }
          web:
            image: box:1
            command: sh -c 'cat /etc/web/site.conf; test -e /data/migrated || exit 9; trap exit TERM; while true; do sleep 0.2; done'
            depends_on: { migrate: { condition: service_completed_successfully } }
            volumes: ["./conf:/etc/web", "data:/data:ro"]
          other: { image: "box:1", command: "sleep 1d" }
        volumes: { data: {} }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-deploy-");
    private string _path = "";

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_project_starts_in_order_changes_only_what_has_changed_and_is_put_back_when_it_breaks()
    {
        _path = await TestPrograms.PathWithComposeAsync();
        _folder.CreateSubdirectory("conf");
        Write("conf/site.conf", "first\n");
        Write("compose.yaml", Project);
        try
        {
            var first = (await DeployAsync()).OrFail().Out;
            Assert.Contains("shop runs, after", first, StringComparison.Ordinal);
            Assert.Contains("nothing to do", (await DeployAsync()).OrFail().Out, StringComparison.Ordinal);

            var others = await TasksAsync("other");
            Write("conf/site.conf", "second\n");
            var second = (await DeployAsync()).OrFail().Out;
            Assert.Equal(["update  shop_web"], second.Split('\n').Where(line => line.StartsWith("update", StringComparison.Ordinal)).Select(line => string.Join("  ", line.Split("  ")[..2])));
            await Eventually.SeeAsync("the new file", 20, async () => (await Cluster.Docker("service logs --raw shop_web")).Out, log => log.Contains("second", StringComparison.Ordinal));
            Assert.Equal(others, await TasksAsync("other"));

            var version = (await Cluster.Docker("service inspect shop_web --format {{.Version.Index}}")).Out;
            var preview = await SkepTool.Run("-H", Cluster.Peer.Socket(Cluster.Hosts), "rollback", "shop", "--dry-run", "--json");
            Assert.Equal("""{"project":"shop","services":[{"name":"shop_web","change":"update"}]}""", preview.OrFail().Out.Trim());
            Assert.Equal(version, (await Cluster.Docker("service inspect shop_web --format {{.Version.Index}}")).Out);

            (await SkepTool.Run("-H", Cluster.Peer.Socket(Cluster.Hosts), "rollback", "shop", "--yes")).OrFail();
            await Eventually.SeeAsync("the first file again", 30, async () => (await Cluster.Docker("service logs --raw shop_web")).Lines.Count(line => line == "first"), count => count == 2);
            await Eventually.SeeAsync("the end of the rollback", 60, async () => (await Cluster.Docker("service inspect shop_web --format {{.UpdateStatus.State}}")).Out.Trim(), state => state == "rollback_completed");
            Assert.Contains("update  shop_web", (await DeployAsync()).OrFail().Out, StringComparison.Ordinal);

            Write("compose.yaml", Project.Replace("cat /etc/web/site.conf;", "echo the licence has ended; exit 3;", StringComparison.Ordinal));
            var broken = await DeployAsync();
            Assert.Equal(1, broken.ExitCode);
            Assert.Contains("shop_web does not get ready", broken.Err, StringComparison.Ordinal);
            Assert.Contains("the licence has ended", broken.Err, StringComparison.Ordinal);
            await Eventually.SeeAsync("web as it was", 60, async () => (await Cluster.Docker("service ls --filter name=shop_web --format {{.Replicas}}")).Out.Trim(), replicas => replicas == "1/1");
            Write("compose.yaml", Project);
            Assert.Contains("nothing to do", (await DeployAsync()).OrFail().Out, StringComparison.Ordinal);
        }
        finally
        {
            await Cluster.Docker("stack rm shop");
        }
    }

    [Fact]
    public async Task What_a_cluster_cannot_run_is_refused_before_anything_changes()
    {
        _path = await TestPrograms.PathWithComposeAsync();
        Write("compose.yaml", "name: vpn\nservices:\n  ok: { image: 'box:1' }\n  vpn: { image: 'box:1', devices: ['/dev/net/tun'] }\n");
        var refused = await DeployAsync();
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("compose.yaml:4: services.vpn.devices: a service gets no devices of its node", refused.Err, StringComparison.Ordinal);
        Assert.Empty((await Cluster.Docker("service ls -q --filter name=vpn")).Out);
    }

    private void Write(string file, string text) => File.WriteAllText(Path.Combine(_folder.FullName, file), text);

    private async Task<string> TasksAsync(string service) => (await Cluster.Docker($"service ps -q --no-trunc shop_{service}")).Out;

    private Task<CommandResult> DeployAsync() => Command.Run(SkepTool.Program, ["-H", Cluster.Peer.Socket(Cluster.Hosts), "deploy", "--yes", "-f", Path.Combine(_folder.FullName, "compose.yaml")], TimeSpan.FromMinutes(3), environment: new Dictionary<string, string> { ["PATH"] = _path });
}
