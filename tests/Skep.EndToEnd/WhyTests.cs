using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep why on a cluster with real engines.</summary>
public sealed class WhyTests(Cluster cluster) : ClusterTest(cluster)
{
    [Fact]
    public async Task A_task_that_waits_or_fails_is_explained()
    {
        await Cluster.Docker($"{Create} --name waits --constraint node.labels.disk==ssd --reserve-memory 1000g box:1 sleep 1d");
        await Cluster.Docker($"{Create} --name fails --restart-max-attempts 1 --restart-delay 0s box:1 sh -c 'echo the disk is full; exit 3'");
        await Eventually.SeeAsync("the failure and its log", 30, () => WhyAsync("fails"), text => text.Contains("non-zero exit (3)", StringComparison.Ordinal) && text.Contains("    the disk is full\n", StringComparison.Ordinal));
        var expected = Cluster.Peer is SkepdPeer ? "lacks the label disk=ssd" : "no suitable node";
        await Eventually.SeeAsync("what the nodes lack", 30, () => WhyAsync("waits"), text => text.Contains("waits.1 is waiting", StringComparison.Ordinal) && text.Contains(expected, StringComparison.Ordinal));
    }

    private async Task<string> WhyAsync(string service) => (await SkepTool.Run("-H", Cluster.Peer.Socket(Cluster.Hosts), "why", service)).Out;
}
