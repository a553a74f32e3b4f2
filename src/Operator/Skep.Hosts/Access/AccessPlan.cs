namespace Skep.Hosts.Access;

/// <summary>Which hosts serve the Docker API over TLS, and which of them need a new CA file. Pure.</summary>
public static class AccessPlan
{
    /// <summary>The first release whose managers read the users from their state.</summary>
    private const string ReplicatedSince = "0.3.0";

    /// <summary>
    /// The hosts on which a grant or revocation takes effect only with a new CA file: engines, stock managers, managers of
    /// 0.2.0, former managers, and those that are not set up yet.
    /// </summary>
    /// <param name="before">The last result, which stands for the hosts that did not answer; null if there is none.</param>
    public static IReadOnlyList<string> FileHosts(ClusterSpec spec, Observation seen, IReadOnlyList<string>? before)
    {
        var unseen = seen.Nodes.Where(node => node.Host is { } host && !seen.Hosts.ContainsKey(SshTarget.Parse(host)))
            .Where(node => before?.Contains(node.Host!) ?? (node.Role == HostRole.Manager || spec.Tls == TlsPlaces.All))
            .Select(node => node.Host!);
        var answering = Present(spec, seen).Where(host => UsesFile(spec, host, seen.Hosts[host.Target])).Select(host => host.Target.ToString());
        return [.. unseen.Union(answering).Order(StringComparer.Ordinal)];
    }

    /// <summary>Only what makes the hosts' TLS match the list of users, by the roles that their nodes have now.</summary>
    /// <exception cref="CommandException">Turning TLS on would also apply other settings.</exception>
    internal static IEnumerable<HostChange> Changes(ClusterSpec spec, Observation seen)
    {
        foreach (var host in Present(spec, seen).Where(host => spec.Access?.FileHosts.Contains(host.Target.ToString()) == true))
        {
            var (facts, node) = (seen.Hosts[host.Target], seen.NodeOf(host.Target));
            if (Network.HostFirewallPlan.ForAccess(spec, host, facts) is { } ports)
                yield return ports;
            if (Certify(spec, host, facts) is { } certify && facts.SkepVersion is not null)
                yield return certify;
            if (node?.Role == HostRole.Manager && !spec.HasStockManagers && !facts.SkepdServesTls)
            {
                yield return spec.Settings is null || ClusterPlan.HasSettings(facts, spec.Settings)
                    ? new HostChange.Configure(host, Phase.Manager)
                    : throw new CommandException($"{host.Target} does not have the settings of cluster.yaml yet. First run: skep apply");
            }
            // Turning an engine's TLS on for the first time is a change of cluster.yaml, unless it manages the cluster.
            var serves = facts.EngineTls is not null || (spec.HasStockManagers && node?.Role == HostRole.Manager);
            if (serves && node is not null && !spec.Access!.IsCurrent(facts.EngineTls, CaFile.Admins))
                yield return new HostChange.ChangeEngineTls(host, node, IsServed: true);
        }
    }

    /// <returns>Null if the host's skepd needs no new files.</returns>
    internal static HostChange.CertifySkepd? Certify(ClusterSpec spec, HostSpec host, HostFacts facts) =>
        spec.Access is { } access && HasSkepd(spec, host, facts) && !access.IsCurrent(facts.SkepdTls, FileOf(host, facts))
            ? new(host, FileOf(host, facts)) { IsRefresh = FileOf(host, facts) == CaFile.Copy && HostAccess.IsCopy(facts.SkepdTls) && !access.IsDue(facts.SkepdTls) }
            : null;

    /// <summary>Beside skepd the engine needs no port of its own: skepd passes its API on.</summary>
    internal static bool EngineServes(ClusterSpec spec, HostSpec host, HostFacts facts) => spec.HasStockManagers
        ? spec.Tls == TlsPlaces.All || (spec.Tls == TlsPlaces.Managers && host.Role == HostRole.Manager)
        : spec.Tls == TlsPlaces.All && host.Role == HostRole.Worker && facts.SkepdTls is null;

    private static IEnumerable<HostSpec> Present(ClusterSpec spec, Observation seen) => spec.Hosts
        .Where(host => seen.Hosts.ContainsKey(host.Target))
        .Select(host => spec.ChangesOnlyAccess ? host with { Role = seen.NodeOf(host.Target)?.Role ?? HostRole.Worker } : host);

    /// <summary>A host that is no manager any more may still have a skepd that serves TLS.</summary>
    private static bool HasSkepd(ClusterSpec spec, HostSpec host, HostFacts facts) =>
        !spec.HasStockManagers && (host.Role == HostRole.Manager || facts.SkepdTls is not null);

    internal static CaFile FileOf(HostSpec host, HostFacts facts) =>
        host.Role == HostRole.Manager && !Versions.IsOlder(facts.SkepVersion ?? ReplicatedSince, than: ReplicatedSince) ? CaFile.Copy : CaFile.Everyone;

    private static bool UsesFile(ClusterSpec spec, HostSpec host, HostFacts facts) =>
        facts.EngineTls is not null || EngineServes(spec, host, facts)
        || (HasSkepd(spec, host, facts) && !(FileOf(host, facts) == CaFile.Copy && HostAccess.IsCopy(facts.SkepdTls) && facts.SkepdServesTls));
}
