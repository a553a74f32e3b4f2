namespace Skep.Hosts.Uninstalling;

/// <summary>What a cluster has on one host.</summary>
/// <param name="Clusters">The IDs of the clusters that the certificates of its engine and its skepd name.</param>
/// <param name="Services">Those with a running container.</param>
/// <param name="KeptStates">The folders that earlier runs have left.</param>
public sealed record InstalledHost(SshTarget Target, HostFacts Facts, IReadOnlyList<string> Clusters,
    IReadOnlyList<string> Services, IReadOnlyList<string> Volumes, IReadOnlyList<string> KeptStates)
{
    public bool HasManager => Facts.SkepVersion is not null || Facts.Engine.IsManager;

    internal static async Task<InstalledHost> ReadAsync(ISsh ssh, SshTarget host, CancellationToken cancellation)
    {
        var output = await ssh.InspectAsync(host, HostScript.InspectInstallation, cancellation);
        var clusters = output.Items("certificates").Select(ClusterOf).Distinct().ToList();
        return new(host, HostFacts.Parse(output), clusters, output.All("service"), output.All("volume"), output.All("kept"));
    }

    private static string ClusterOf(string base64) => NodeCertificate.Parse(base64)?.ClusterId ?? "of a damaged certificate";
}

/// <summary>What skep uninstall removes and keeps. Pure.</summary>
/// <param name="Strangers">The hostnames of nodes that are not in cluster.yaml.</param>
public sealed record UninstallPlan(IReadOnlyList<InstalledHost> Hosts, IReadOnlyList<string> Strangers, bool DeletesData)
{
    /// <summary>Followed by the time.</summary>
    internal const string KeptState = "/var/lib/skep-uninstalled-";

    /// <exception cref="CommandException">A host is in another cluster, or its engine cannot say what it has.</exception>
    public static UninstallPlan Of(ClusterSpec spec, IReadOnlyList<InstalledHost> hosts, IEnumerable<NodeFacts> nodes, bool deletesData)
    {
        if (hosts.FirstOrDefault(host => host.Clusters.Any(id => id != spec.ClusterId)) is { } foreign)
        {
            throw new CommandException($"{foreign.Target} is in the cluster {foreign.Clusters.First(id => id != spec.ClusterId)}, which is not "
                + "the one of this cluster.yaml. Nothing was changed. Remove the host from the file, or name the right file with -f");
        }
        if (hosts.FirstOrDefault(host => host.Facts.EngineVersion == "stopped") is { } stopped)
            throw new CommandException($"the Docker Engine of {stopped.Target} is not responding. Nothing was changed. Run there: systemctl start docker");
        if (hosts.FirstOrDefault(host => host.Facts.Replicas?.Volumes > 0) is { } replica)
        {
            throw new CommandException($"{replica.Target} has a copy of a replicated volume, which nothing could mount afterwards. "
                + $"Nothing was changed. First deploy without {ReplicaLabels.ComposeKey}. See: skep volume ls");
        }
        var own = hosts.Select(host => host.Facts.Engine.NodeId).ToHashSet();
        return new(hosts, [.. nodes.Where(node => !own.Contains(node.Id)).Select(node => node.Hostname)], deletesData);
    }

    public IEnumerable<(SshTarget Host, string Text)> Lines() => Hosts.SelectMany(LinesOf, (host, text) => (host.Target, text));

    private IEnumerable<string> LinesOf(InstalledHost host)
    {
        var facts = host.Facts;
        if (host.Services.Count > 0)
            yield return $"stop {string.Join(", ", host.Services)}";
        if (host.Clusters.Count > 0)
            yield return "leave the cluster";
        (bool IsThere, string Name)[] parts =
        [
            (facts.SkepVersion is not null, "skepd, skep and /etc/skep"),
            (facts.SystemImages is [_, ..], "the system image"),
            (facts.Wrapper is not null, "the runtime wrapper"),
            (facts.Replicas is not null, "the agent for replicated volumes"),
            (facts.Network.Key is not null, "the WireGuard interface and its key"),
            (facts.Network.FirewallMark is not null, "Skep's firewall rules"),
            (facts.Network.HostFirewall?.OwnRules.Any() == true, $"the rules that Skep has added to {facts.Network.HostFirewall?.Name}"),
            (facts.EngineTls is not null, "the engine's TLS access, which restarts the engine"),
        ];
        if (parts.Any(part => part.IsThere))
            yield return $"remove {string.Join("; ", parts.Where(part => part.IsThere).Select(part => part.Name))}";
        var hasState = host.HasManager && host.Clusters.Count > 0;
        if (DeletesData && (hasState || host.KeptStates.Count > 0))
            yield return "DELETE the cluster's state, with its secrets and certificates";
        else if (hasState)
            yield return $"keep the cluster's state in {KeptState}TIME" + (facts.Engine.IsManager ? ", which restarts the engine" : "");
        if (host.Volumes.Count > 0)
            yield return $"{(DeletesData ? "DELETE" : "keep")} the volumes {string.Join(", ", host.Volumes)}";
        if (DeletesData && host.Volumes.Contains(VolumeLabels.StorageVolume))
            yield return $"DELETE all backups that this node stores (in {VolumeLabels.StorageVolume})";
    }
}
