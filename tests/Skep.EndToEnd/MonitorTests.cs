using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep monitor: agents on two engines, and Debian's Prometheus that reads them.</summary>
[Trait("Category", "slow")]
public sealed class MonitorTests(Cluster cluster) : ClusterTest(cluster)
{
    private const string PrometheusImage = "prometheus:debian";

    private string Socket => Cluster.Peer.Socket(Cluster.Hosts);

    [Fact]
    public async Task Agents_tell_of_nodes_and_containers_and_all_of_it_goes_again()
    {
        var image = await LoadImagesAsync();
        await LeaveImageToRegistryAsync(image);
        await Cluster.Docker($"{Create} --name busy --replicas 2 --limit-cpu 0.15 --limit-memory 64M --placement-pref spread=node.hostname box:1 sh -c 'while :; do :; done'");
        CommandResult down;
        try
        {
            // Each engine has a data folder of its own.
            var up = await SkepTool.Run("-H", Socket, "monitor", "up", "--docker-root", $"{Hosts.Folder}/{{{{.Node.Hostname}}}}/data", "--prometheus", PrometheusImage, "--publish");
            Assert.Matches(@"skep-monitor_agent +2/2", up.Out);
            Assert.Contains("skep-monitor is up to date", (await SkepTool.Run("-H", Socket, "monitor", "up", "--dry-run")).Out, StringComparison.Ordinal);

            var prometheus = await Eventually.SeeAsync("the address of Prometheus", 60, async () => (await SkepTool.Run("-H", Socket, "monitor")).Lines.SingleOrDefault(line => line.StartsWith("skep-monitor_prometheus", StringComparison.Ordinal))?.Split(' ')[^1], address => address?.StartsWith("http://", StringComparison.Ordinal) == true);
            using var client = new HttpClient { BaseAddress = new Uri(prometheus!) };
            foreach (var (query, series) in ((string, int)[])[("up{job='skep-agents'} == 1", 2), ("rate(skep_container_cpu_seconds_total{service='busy'}[1m]) > 0.05", 2), ("skep_container_memory_limit_bytes{service='busy'} == 67108864", 2),
                ("skep_container_memory_bytes{service='busy'} > 1000", 2), ("skep_container_network_receive_bytes_total{service='busy'}", 2), ("skep_container_disk_written_bytes_total{service='busy'}", 2), ("skep_container_restarts_total{service='busy'} == 0", 2),
                ("skep_node_memory_available_bytes < skep_node_memory_bytes", 2), ("skep_node_disk_free_bytes{path='/'} > 0", 2), ("abs(skep_node_clock_offset_seconds) < 1", 2)])
                await Eventually.SeeAsync($"{series} series of {query}", 90, () => QueryAsync(client, query), found => found == series);
        }
        finally
        {
            down = await SkepTool.Run("-H", Socket, "monitor", "down", "--json");
            await Cluster.Docker("stack rm skep-images");
            await Cluster.Docker("config rm skep-images_key");
        }
        Assert.Contains("remove skep-monitor_prometheus", SkepTool.Changes(down));
        Assert.All(SkepTool.Changes(down), change => Assert.StartsWith("remove skep-monitor", change, StringComparison.Ordinal));
        Assert.Empty((await Cluster.Docker("service ls -q --filter label=com.docker.stack.namespace=skep-monitor")).Lines);
        Assert.Empty((await Cluster.Docker("config ls -q --filter label=com.docker.stack.namespace=skep-monitor")).Lines);
        await Eventually.SeeAsync("the networks to go", 20, async () => (await Cluster.Docker("network ls --format '{{.Name}}'")).Lines, names => !names.Any(name => name.StartsWith("skep-monitor", StringComparison.Ordinal)));
    }

    private Hosts Hosts => Cluster.Hosts;

    /// <summary>Starts the built-in registry, and takes the system image's name from h2, which must then pull it.</summary>
    private async Task LeaveImageToRegistryAsync(string image)
    {
        await SkepTool.Run("-H", Socket, "image", "up");
        await Cluster.Engine("h2", $"image rm --force {image}");
    }

    private static async Task<int> QueryAsync(HttpClient client, string query)
    {
        try
        {
            return JsonNode.Parse(await client.GetStringAsync("/api/v1/query?query=" + Uri.EscapeDataString(query)))!["data"]!["result"]!.AsArray().Count;
        }
        catch (HttpRequestException)
        {
            return -1; // it does not listen yet
        }
    }

    /// <summary>Puts the agent's image and Debian's Prometheus on both engines, as registries would. Returns the agent's name.</summary>
    private async Task<string> LoadImagesAsync()
    {
        var agent = await Monitoring.LoadAgentAsync(Hosts);
        await Monitoring.ProgramAsync("prometheus", "prometheus"); // skips where it cannot be had
        var script = $$"""
            set -e
            cd $(mktemp -d); trap 'rm -rf "$PWD"' EXIT
            {{Hosts.Repository}}/scripts/prometheus-image >prometheus.tar
            for host in h1 h2; do
                docker -H unix://{{Hosts.Folder}}/$host/docker.sock import --change 'ENTRYPOINT ["/usr/bin/prometheus"]' prometheus.tar {{PrometheusImage}} >/dev/null
            done
            """;
        (await Command.Run("bash", ["-c", script], TimeSpan.FromMinutes(2))).OrFail();
        return agent;
    }
}
