using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Affinity rules on real engines.</summary>
[Trait("Category", "slow")]
[Long(Part.Automation)]
public sealed class AffinityTests(SecondCluster second) : ThirdClusterTest(second)
{
    [Fact]
    public async Task Tasks_follow_the_service_that_they_require()
    {
        OnlySkepd("stock managers have no affinity");
        var socket = Cluster.Peer.Socket(Cluster.Hosts);
        await Cluster.Docker($"{Create} --name web --replicas 2 --update-monitor 1s --label skep.affinity.require=db box:1 sleep 1d");
        await Eventually.SeeAsync("the reason", 20, () => SkepTool.Try("-H", socket, "why", "web"),
            why => why.Out.Contains("waits for the service db, which does not exist", StringComparison.Ordinal));

        await Cluster.Docker($"{Create} --name db --constraint node.hostname==h2 box:1 sleep 1d");
        await Cluster.WaitForReplicas("web", "2/2");
        Assert.Equal(2, (await Cluster.Containers("h2", "web")).Length);

        await Cluster.Docker("service update -d --constraint-rm node.hostname==h2 --constraint-add node.hostname==h1 db");
        await Eventually.SeeAsync("web beside db", 120, () => Cluster.Containers("h1", "web"), containers => containers.Length == 2);
        await Eventually.SeeAsync("the explanation", 30, () => SkepTool.Try("-H", socket, "why", "web"),
            why => why.Out.Contains("web must share its node with db: met by 2 of 2 tasks.", StringComparison.Ordinal));
    }
}
