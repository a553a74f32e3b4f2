using Skep.Client;
using Skep.Hosts;

namespace Skep.Operations.Clusters;

/// <summary>The keys of cluster.yaml that are labels of the cluster.</summary>
internal static class ClusterSwitches
{
    /// <returns>The changes as text.</returns>
    public static async Task<List<string>> ApplyAsync(ClusterSpec cluster, ISsh ssh, bool isDryRun, CancellationToken cancellation)
    {
        (string Label, bool? IsOn, string What)[] switches =
        [
            (Wire.AutomationLabels.Rebalance, cluster.Rebalances, "automatic rebalancing"),
            (Wire.AutomationLabels.Packing, cluster.Packs, "packing"),
            (Docker.DockerLabels.NetworkEncrypted, cluster.EncryptsOverlays, "encryption of new overlay networks"),
        ];
        if (cluster.ClusterId is null || Array.TrueForAll(switches, one => one.IsOn is null))
            return [];
        using var link = await ManagerLink.AnyAsync(cluster, ssh, cancellation);
        var swarm = await link.Api.Swarm.GetAsync(cancellation);
        var changes = switches.Where(one => one.IsOn is { } isOn && ClusterSettings.IsSet(swarm, one.Label) != isOn).ToList();
        foreach (var (label, isOn, _) in isDryRun ? [] : changes)
            await ClusterSettings.SetAsync(link.Api, label, isOn == true, cancellation);
        return [.. changes.Select(one => $"turn {one.What} {(one.IsOn == true ? "on" : "off")}")];
    }
}
