using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep history on a cluster with real engines.</summary>
public sealed class HistoryTests(Cluster cluster) : ClusterTest(cluster)
{
    [Fact]
    public async Task A_service_is_remembered_with_its_failures_after_it_is_gone()
    {
        var name = $"past{Guid.NewGuid().ToString("N")[..6]}";
        await Cluster.Docker($"{Create} --name {name} --restart-max-attempts 1 --restart-delay 0s box:1 sh -c 'exit 3'");
        await Eventually.SeeAsync("the failure in the history", 30, () => HistoryAsync(name), lines => lines.Any(line => line.Contains("failed on h", StringComparison.Ordinal) && line.EndsWith("non-zero exit (3)", StringComparison.Ordinal)));
        await Cluster.Docker($"service rm {name}");
        if (Cluster.Peer is not SkepdPeer)
            return;
        var lines = await Eventually.SeeAsync("the removal in the history", 10, () => HistoryAsync(name), lines => lines.Any(line => line.EndsWith($"service {name} removed", StringComparison.Ordinal)));
        Assert.Contains(lines, line => line.EndsWith($"root: create service {name}: done", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.EndsWith($"service {name} created: image box:1, 1 replica", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.EndsWith($"root: remove service {name}: done", StringComparison.Ordinal));
    }

    private async Task<string[]> HistoryAsync(string service) => (await SkepTool.Run("-H", Cluster.Peer.Socket(Cluster.Hosts), "history", service)).Lines;
}
