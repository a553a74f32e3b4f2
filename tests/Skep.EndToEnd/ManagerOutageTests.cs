using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The only manager loses its network, while the engines of its workers keep running.</summary>
[Long(Part.Automation)]
public sealed class ManagerOutageTests(SecondCluster second) : ThirdClusterTest(second)
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_workers_keep_their_containers(int workers)
    {
        OnlySkepd("stock managers restart the tasks of a node that was down");
        string[] hosts = [.. ((string[])["h2", "h3"])[..workers]];
        if (workers == 2)
        {
            await Cluster.Hosts.NeedEngine("h3");
            var token = (await Cluster.Docker("swarm join-token -q worker")).Out.Trim();
            await Cluster.Engine("h3", $"swarm join --token {token} {Cluster.Hosts.Address("h1")}:2377");
        }
        await Cluster.Docker($"{Create} --name proxy --mode global box:1 sleep 1d");
        await Cluster.Docker($"{Create} --name db --constraint node.hostname==h2 box:1 sleep 1d");
        await Cluster.WaitForReplicas("proxy", $"{workers + 1}/{workers + 1}");
        await Cluster.WaitForReplicas("db", "1/1");
        var before = await ContainersAsync();

        await Cluster.Hosts.Unplug("h1");
        await Cluster.WaitForNode("h2", workers == 1 ? "Down" : "Unknown", 40);
        if (workers == 2)
        {
            await Eventually.SeeAsync("the status", 20, () => SkepTool.Try("-H", Cluster.Peer.Socket(Cluster.Hosts), "status"),
                status => status.Out.Contains("2 of 3 nodes lost contact with the managers at once", StringComparison.Ordinal));
        }
        await Cluster.Hosts.Plug("h1");
        foreach (var host in hosts)
            await Cluster.WaitForNode(host, "Ready", 60);

        await Lab.Cluster.EveryEngineHears(Cluster.Peer.Socket(Cluster.Hosts), workers + 1);
        await Cluster.WaitForReplicas("db", "1/1");
        Assert.Equal(before, await ContainersAsync());
        await Cluster.MakeAnew();

        async Task<string[]> ContainersAsync() =>
        [
            .. await Cluster.Containers("h2", "db"),
            .. (await Task.WhenAll(hosts.Select(host => Cluster.Containers(host, "proxy")))).SelectMany(ids => ids),
        ];
    }
}
