using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep top, skep name and skep networks.</summary>
[Trait("Category", "slow")]
public sealed class OverviewTests(Cluster cluster) : ClusterTest(cluster)
{
    private const string CursorHome = "\e[H";
    private const string LeaveAlternateScreen = "\e[?1049l";

    private string Socket => Cluster.Peer.Socket(Cluster.Hosts);

    [Fact]
    public async Task Top_shows_the_cluster_name_and_a_stuck_service_and_quits_on_q()
    {
        await SkepTool.Run("-H", Socket, "name", "staging");
        await Cluster.Docker($"{Create} --name stuck --constraint node.labels.disk==none box:1 sleep 1d");
        await Eventually.SeeAsync("the stuck service", 60, () => SkepTool.Try("-H", Socket, "status"),
            status => status.Out.Contains("stuck"));
        var screen = Path.Combine(Cluster.Hosts.Folder, "top.screen");

        // script(1) provides the terminal, and records what is drawn on it. The first frame with data counts the nodes.
        var session = $$"""
            { until grep -qs 'nodes [0-9]' {{screen}}; do sleep 0.2; done; printf q; } |
                TERM=xterm script -qefc 'stty cols 140 rows 40; {{SkepTool.Program}} -H {{Socket}} top' {{screen}}
            """;
        var top = (await Command.Run("sh", ["-c", session], TimeSpan.FromMinutes(2))).OrFail();

        var lastFrame = top.Out.Split(CursorHome)[^1];
        var lines = Regex.Replace(lastFrame, @"\e\[[0-9;?]*[A-Za-z]", "").Split('\n');
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', lines));
        Assert.Matches("^ staging .* services 0/1 +tasks 0/1", lines[0]);
        Assert.Contains(lines, line => line.Contains("stuck"));
        Assert.Contains(LeaveAlternateScreen, lastFrame);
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
