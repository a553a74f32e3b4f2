using System.Text.Json.Nodes;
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
          other: { image: "box:1", command: "sleep 1d", network_mode: host }
        volumes: { data: {} }
        """;

    private readonly ComposeFolder _folder = new(second.Cluster);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_project_starts_in_order_changes_only_what_has_changed_and_is_put_back_when_it_breaks()
    {
        _folder.Write("conf/site.conf", "first\n");
        try
        {
            var first = (await _folder.DeployAsync(Project)).OrFail().Out;
            Assert.Contains("Deployed shop as release 1 in", first, StringComparison.Ordinal);
            Assert.Contains("nothing to do", (await _folder.DeployAsync(Project)).OrFail().Out, StringComparison.Ordinal);

            var others = await TasksAsync("other");
            _folder.Write("conf/site.conf", "second\n");
            var second = (await _folder.DeployAsync(Project)).OrFail().Out;
            Assert.Equal(["update  shop_web"], second.Split('\n').Where(line => line.StartsWith("update ", StringComparison.Ordinal)).Select(line => string.Join("  ", line.Split("  ")[..2])));
            await Eventually.SeeAsync("the new file", 20, async () => (await Cluster.Docker("service logs --raw shop_web")).Out, log => log.Contains("second", StringComparison.Ordinal));
            Assert.Equal(others, await TasksAsync("other"));

            var version = (await Cluster.Docker("service inspect shop_web --format {{.Version.Index}}")).Out;
            var preview = await SkepTool.Run("-H", Cluster.Peer.Socket(Cluster.Hosts), "rollback", "shop", "--dry-run", "--json");
            var planned = Assert.Single(JsonNode.Parse(preview.OrFail().Out)!["services"]!.AsArray())!;
            Assert.Equal(("shop_web", "update", "configs./etc/web/site.conf"), ((string?)planned["name"], (string?)planned["change"], (string?)planned["fields"]![0]!["field"]));
            Assert.Equal(version, (await Cluster.Docker("service inspect shop_web --format {{.Version.Index}}")).Out);

            (await SkepTool.Run("-H", Cluster.Peer.Socket(Cluster.Hosts), "rollback", "shop", "--yes")).OrFail();
            await Eventually.SeeAsync("the first file again", 30, async () => (await Cluster.Docker("service logs --raw shop_web")).Lines.Count(line => line == "first"), count => count == 2);
            Assert.Equal("completed", (await Cluster.Docker("service inspect shop_web --format {{.UpdateStatus.State}}")).Out.Trim());
            Assert.Contains("update  shop_web", (await _folder.DeployAsync(Project)).OrFail().Out, StringComparison.Ordinal);

            var broken = await _folder.DeployAsync(
                Project.Replace("cat /etc/web/site.conf;", "echo the licence has ended; exit 3;", StringComparison.Ordinal));
            Assert.Equal(1, broken.ExitCode);
            Assert.Contains("shop_web did not become ready", broken.Err, StringComparison.Ordinal);
            Assert.Contains("the licence has ended", broken.Err, StringComparison.Ordinal);
            Assert.Contains("Rolled back to release 4", broken.Err, StringComparison.Ordinal);
            Assert.Equal("1/1", (await Cluster.Docker("service ls --filter name=shop_web --format {{.Replicas}}")).Out.Trim());
            var releases = JsonNode.Parse((await SkepAsync("releases", "shop", "--json")).OrFail().Out)!.AsArray();
            Assert.Equal(
                ["deploy succeeded", "deploy succeeded", "rollback succeeded", "deploy succeeded", "deploy failed"],
                releases.Select(release => $"{release!["action"]} {release["outcome"]}"));
            Assert.Contains("nothing to do", (await _folder.DeployAsync(Project)).OrFail().Out, StringComparison.Ordinal);
        }
        finally
        {
            await Cluster.Docker("stack rm shop");
        }
    }

    [Fact]
    public async Task Data_is_found_by_its_record_or_by_asking_the_nodes_and_is_not_left_behind_unasked()
    {
        const string Counter = """
            name: count
            services:
              db:
                image: box:1
                command: sh -c 'echo start >>/data/starts; echo "starts $$(wc -l </data/starts)"; trap exit TERM; while true; do sleep 0.2; done'
                volumes: ["data:/data"]
                deploy: { update_config: { monitor: 1s }, placement: { constraints: [WHERE] } }
            volumes: { data: {} }
            """;
        Task<CommandResult> DeployCounterAsync(string constraint, string service = "db") => _folder.DeployAsync(
            Counter.Replace("WHERE", constraint, StringComparison.Ordinal).Replace("db:", $"{service}:", StringComparison.Ordinal));
        Task SeeAsync(string service, string line) =>
            Eventually.SeeAsync(line, 20, () => Cluster.Docker($"service logs --raw count_{service}"), log => log.Lines.Contains(line));
        try
        {
            Assert.Contains("count_data  is new, and will be created on h2", (await DeployCounterAsync("node.hostname==h2")).OrFail().Out, StringComparison.Ordinal);
            Assert.Contains("--abandon-volume count_data", (await DeployCounterAsync("node.hostname==h1")).Err, StringComparison.Ordinal);

            Assert.Contains("remove  count_db  (before count_pg starts)", (await DeployCounterAsync("", "pg")).OrFail().Out, StringComparison.Ordinal);
            await SeeAsync("pg", "starts 2");

            (await Cluster.Docker("stack rm count")).OrFail();
            (await SkepAsync("volume", "forget", "count_data", "--yes")).OrFail();
            Assert.Contains("create  count_db  on h2", (await DeployCounterAsync("")).OrFail().Out, StringComparison.Ordinal);
            await SeeAsync("db", "starts 3");
        }
        finally
        {
            await Cluster.Docker("stack rm count");
        }
    }

    [Fact]
    public async Task A_port_that_comes_with_a_new_constraint_is_published_and_an_inactive_profile_stays()
    {
        static string Site(string more, string constraints) => $$"""
            name: site
            services:
              web:
                image: box:1
                command: sh -c 'echo up >/tmp/index.html; httpd -p 80 -h /tmp; trap exit TERM; while :; do sleep 0.2; done'
                deploy: { update_config: { monitor: 1s }, placement: { constraints: [{{constraints}}] } }
                {{more}}
              tools:
                image: box:1
                command: sleep 1d
                profiles: [tools]
                deploy: { update_config: { monitor: 1s } }
            """;
        try
        {
            (await _folder.DeployAsync(Site("", "node.hostname==h2"), "--profile", "tools")).OrFail();
            var tools = (await Cluster.Docker("service ps -q site_tools")).Out;

            (await _folder.DeployAsync(Site("ports: [{ target: 80, published: 8097, mode: host }]", "node.hostname!=h1"))).OrFail();
            Assert.Equal(["*:8097->80/tcp"], (await Cluster.Docker("service ps -f desired-state=running --format {{.Ports}} site_web"))
                .Lines.SelectMany(line => line.Split(',')).Distinct());
            Assert.Equal(tools, (await Cluster.Docker("service ps -q site_tools")).Out);
        }
        finally
        {
            await Cluster.Docker("stack rm site");
        }
    }

    [Fact]
    public async Task A_failed_deployment_drains_the_manager_again_and_none_ends_its_maintenance()
    {
        const string Broken = """
            name: agent
            services:
              agent:
                image: box:1
                command: "false"
                deploy: { restart_policy: { condition: any, delay: 100ms }, placement: { constraints: [node.role==manager] } }
            """;
        async Task<string> AvailabilityAsync() => (await Cluster.Docker("node inspect h1 --format {{.Spec.Availability}}")).Out.Trim();
        await Cluster.Docker("node update --availability drain --label-add skep.drained=active h1");
        try
        {
            var failed = await _folder.DeployAsync(Broken);
            Assert.Contains("use     h1", failed.Out, StringComparison.Ordinal);
            Assert.Contains("agent_agent did not become ready", failed.Err, StringComparison.Ordinal);
            Assert.Equal((1, "drain"), (failed.ExitCode, await AvailabilityAsync()));

            await Cluster.Docker("node update --label-add skep.maintenance=upgrade h1");
            var blocked = await _folder.DeployAsync(Broken, "--timeout", "1s");
            Assert.DoesNotContain("use     h1", blocked.Out, StringComparison.Ordinal);
            Assert.Equal((1, "drain"), (blocked.ExitCode, await AvailabilityAsync()));
        }
        finally
        {
            await Cluster.TryDocker("node update --label-rm skep.maintenance h1");
            await Cluster.Docker("node update --availability active --label-rm skep.drained h1");
            await Cluster.TryDocker("stack rm agent");
        }
    }

    [Fact]
    public async Task What_a_cluster_cannot_run_is_refused_before_anything_changes()
    {
        var refused = await _folder.DeployAsync(
            "name: vpn\nservices:\n  ok: { image: 'box:1' }\n  vpn: { image: 'box:1', devices: ['/dev/net/tun'] }\n");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("compose.yaml:4: services.vpn.devices: vpn needs host access (devices: /dev/net/tun)",
            refused.Err, StringComparison.Ordinal);
        Assert.Empty((await Cluster.Docker("service ls -q --filter name=vpn")).Out);
    }

    private Task<CommandResult> SkepAsync(params string[] arguments) => SkepTool.Run(["-H", Cluster.Peer.Socket(Cluster.Hosts), .. arguments]);

    private async Task<string> TasksAsync(string service) => (await Cluster.Docker($"service ps -q --no-trunc shop_{service}")).Out;
}
