namespace Skep.Hosts.Doctor;

/// <param name="Name">What it looks at, as the user reads it.</param>
/// <param name="NeedsHosts">Whether the managers alone cannot tell, so that it needs cluster.yaml.</param>
/// <param name="Find">Finds what is wrong, from what was seen alone.</param>
public sealed record Check(string Name, bool NeedsHosts, Func<Examination, IEnumerable<Finding>> Find);

/// <summary>All checks of skep doctor. Those that find causes come before those that find their symptoms.</summary>
public static class Checks
{
    public static IReadOnlyList<Check> All { get; } =
    [
        new("Docker, skepd, tunnels and forwarding", true, HealthChecks.HostFaults),
        new("Docker socket of managers", true, SocketChecks.Find),
        new("runtime wrapper", true, WrapperChecks.Find),
        new("replicated volumes", true, ReplicaChecks.Find),
        new("routes into docker_gwbridge", true, NetworkChecks.Bridges),
        new("ports between hosts", true, NetworkChecks.Ports),
        new("packet sizes (MTU)", true, NetworkChecks.PacketSizes),
        new("MTU black holes", true, NetworkChecks.BlackHoles),
        new("managers and quorum", false, ManagerChecks.Quorum),
        new("health of applications", false, HealthChecks.Others),
        new("number of managers", false, ManagerChecks.Number),
        new("nodes and engines", false, HostChecks.Engines),
        new("machines", false, HostChecks.Machines),
        new("node availability", false, HostChecks.Availability),
        new("drained managers", false, ManagerChecks.Drained),
        new("old snapshots", false, ManagerChecks.Snapshots),
        new("manager CPUs", true, ManagerChecks.Processors),
        new("latency between managers", true, ManagerChecks.Distance),
        new("versions", false, NetworkChecks.Versions),
        new("faulty engines", false, FaultyEngines.Find),
        new("certificates", false, HostChecks.Certificates),
        new("clocks", true, HostChecks.Clocks),
        new("disks", true, HostChecks.Disks),
        new("log rotation", true, UpkeepChecks.Logs),
        new("old images", true, UpkeepChecks.Images),
        new("add-on versions", false, UpkeepChecks.Addons),
        new("neighbour tables", true, HostChecks.Neighbours),
        new("firewall backend", true, HostChecks.Firewall),
        new("IPVS", true, IpvsChecks.Find),
        new("exposed ports", true, ExposureChecks.Ports),
        new("unencrypted traffic", false, ExposureChecks.ClearText),
        new("WireGuard peers and firewall rules", true, ExposureChecks.Members),
        new("TLS users", true, ExposureChecks.Users),
        new("rotation of the keys", true, RotationChecks.Find),
        new("project isolation", false, IsolationChecks.Find),
        new("limits on shared resources", false, LimitChecks.Find),
        new("advertised addresses", false, NetworkChecks.Addresses),
        new("free addresses in subnets", false, NetworkChecks.Subnets),
        new("overlapping subnets", false, OverlapChecks.Find),
        new("built-in registry", false, RegistryChecks.Find),
        new("data locality", false, ServiceChecks.Sites),
        new("shared storage", true, SharedMountChecks.Find),
        new("backups", false, DataChecks.Backups),
        new("backup of the cluster", false, DataChecks.ClusterBackup),
    ];

    /// <summary>Returns everything that is wrong, problems first.</summary>
    public static IReadOnlyList<Finding> Run(Examination seen) => [.. All.SelectMany(check => check.Find(seen)).OrderBy(finding => finding.Severity)];

    /// <summary>Lists a few names, or shortens a long list.</summary>
    internal static string Some(IEnumerable<string> names)
    {
        const int Most = 5;
        var all = names.Distinct().Order(StringComparer.Ordinal).ToList();
        return all.Count <= Most ? string.Join(", ", all) : $"{string.Join(", ", all.Take(Most - 1))} and {(all.Count - Most + 1).ToString(CultureInfo.InvariantCulture)} more";
    }
}
