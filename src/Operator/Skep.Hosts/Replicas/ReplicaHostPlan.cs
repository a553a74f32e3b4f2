using Skep.Stacks;

namespace Skep.Hosts.Replicas;

/// <summary>Decides which hosts get the agent for replicated volumes. Pure.</summary>
internal static class ReplicaHostPlan
{
    public const string Line = $"'{ReplicaLabels.FileKey}: true'";

    public static IEnumerable<HostChange> Changes(ClusterSpec spec, Observation seen, IEnumerable<HostSpec> hosts) => hosts
        .Select(host => host.HasReplicas ? Install(spec, host, seen.Hosts[host.Target]) : Remove(host, seen.Hosts[host.Target].Replicas))
        .OfType<HostChange>();

    /// <returns>The node's labels. A null value removes one.</returns>
    public static Dictionary<string, string?> LabelsOf(HostSpec host, HostFacts facts) => facts switch
    {
        { Replicas: null } => new() { [ReplicaLabels.Host] = null, [ReplicaLabels.Address] = null },
        { Replicas.Tag: not null, Network.Address: { } address } when host.HasReplicas =>
            new() { [ReplicaLabels.Host] = "true", [ReplicaLabels.Address] = $"{address}" },
        _ => [],
    };

    private static HostChange? Install(ClusterSpec spec, HostSpec host, HostFacts facts)
    {
        var tag = spec.SystemImage?.For(facts.Architecture)?.Tag;
        // A colleague's older skep does not replace a newer agent.
        if (facts.Replicas is { IsRunning: true, Tag: { } present }
            && (tag is null || tag == present || Versions.IsOlder(tag, than: present)))
            return null;
        var obstacle = spec.HasStockManagers ? "they need Skep's managers"
            : spec.Mesh is null ? "DRBD does not encrypt, so they need a cluster with 'wireguard: true'"
            : tag is null ? SystemImage.Missing(facts.Architecture)
            : null;
        return obstacle is null
            ? new HostChange.InstallReplicaAgent(host, tag!, IsRepair: facts.Replicas is not null)
            : new HostChange.Stuck(host, $"cannot have replicated volumes: {obstacle}", Phase.Worker);
    }

    private static HostChange? Remove(HostSpec host, ReplicaFacts? facts) => facts switch
    {
        null => null,
        { Volumes: > 0 } => new HostChange.Stuck(host, $"it has a copy of a replicated volume, so it needs {Line}. "
            + $"Restore that line, or first deploy without {ReplicaLabels.ComposeKey}. See: skep volume ls", Phase.Worker),
        _ => new HostChange.RemoveReplicaAgent(host),
    };
}
