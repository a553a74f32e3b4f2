using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep top, skep name and skep networks.</summary>
[Trait("Category", "slow")]
public sealed class OverviewTests(Cluster cluster) : ClusterTest(cluster)
{
    private string Socket => Cluster.Peer.Socket(Cluster.Hosts);

    [Fact]
    public async Task Top_shows_the_cluster_name_and_a_stuck_service_and_quits_on_q()
    {
        await SkepTool.Run("-H", Socket, "name", "staging");
        await Cluster.Docker($"{Create} --name stuck --constraint node.labels.disk==none box:1 sleep 1d");
        var screen = Path.Combine(Cluster.Hosts.Folder, "top.screen");

        // script(1) provides the terminal, and records what is drawn on it.
        var session = $$"""
            { until grep -qs stuck {{screen}} && grep -q staging {{screen}}; do sleep 0.2; done; printf q; } |
                TERM=xterm script -qefc 'stty cols 140 rows 40; {{SkepTool.Program}} -H {{Socket}} top' {{screen}}
            """;
        var top = (await Command.Run("sh", ["-c", session], TimeSpan.FromMinutes(2))).OrFail();

        Assert.Contains("staging", top.Out);
        Assert.Contains("stuck", top.Out);
        await SkepTool.Run("-H", Socket, "name", "");
    }

    [Fact]
    public async Task Networks_counts_the_addresses_that_tasks_take()
    {
        await Cluster.Docker("network create -d overlay --subnet 10.200.0.0/27 small");
        await Cluster.Docker($"{Create} --name web --network small --constraint node.hostname==h1 box:1 sleep 1d");
        // Of 30 addresses, the gateway, the node, the service and its task have one each.
        await Eventually.SeeAsync("26 free addresses", 30, FreeAsync, free => free == 26);

        await Cluster.Docker("service scale -d web=3");
        await Eventually.SeeAsync("24 free addresses", 30, FreeAsync, free => free == 24);

        async Task<int?> FreeAsync()
        {
            var networks = JsonNode.Parse((await SkepTool.Run("-H", Socket, "networks", "--json")).Out)!.AsArray();
            return (int?)networks.SingleOrDefault(network => (string?)network!["name"] == "small")?["free"];
        }
    }
}
