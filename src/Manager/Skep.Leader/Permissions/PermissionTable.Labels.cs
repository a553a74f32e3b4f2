using System.Collections.Frozen;

namespace Skep.Leader.Permissions;

public static partial class PermissionTable
{
    /// <summary>A name that ends with * stands for all that begin so.</summary>
    private static readonly (Impact Impact, string Prefix, string Names)[] s_labelRows =
    [
        (Impact.Reference, "", "com.docker.stack.namespace io.skep.project io.skep.run.project"),
        (Impact.None, "", "com.docker.stack.image io.skep.run.service"),
        (Impact.None, "skep.", "deploy.version deploy.time completed former-version-of files.owner files.for"),
        // Each says something only of its own service's mounts.
        (Impact.None, "skep.", "shared unprotected.ignore"),

        (Impact.None, "skep.", "schedule scale rebalance rebalance.shared-mounts affinity affinity.data affinity-scope"),
        (Impact.None, "skep.schedule.", "cron timezone missed skip-running timeout"),
        (Impact.None, "", "swarm.cronjob.*"),
        (Impact.None, "skep.scale.", "min max cpu memory requests field target down-after warm-up"),
        (Impact.ManagerNetwork, "skep.scale.", "queue prometheus query"),
        (Impact.Reference, "skep.affinity.", "require prefer avoid forbid"),
        (Impact.Reference, "skep.", "priority"),

        (Impact.Reference, "", "skep.backup"),
        (Impact.Reference, "skep.backup.", "schedule keep keep.* stop before after timeout exclude verify check"),
        (Impact.HostBackup, "skep.", "backup-folders backup.folders"),
        (Impact.SystemState, "skep.backup.", "volume repository repository-id origin opened sources content retention"),
        (Impact.SystemState, "skep.backup.", "saved size size-drop away disk due deadline verified diverged pruned"),
        (Impact.SystemState, "skep.backup.", "failure verify-failure prune-failure relocated owner migrations"),
        (Impact.VolumeOperation, "skep.volume.", "pause restoring helper shared trial-of"),

        (Impact.Reference, "", "skep.ports skep.edge.redirect traefik.* caddy*"),
        (Impact.None, "skep.edge.", "login strip-path sticky max-body timeout request-header.* response-header.*"),
        // The proxy's certificates, orders and probes.
        (Impact.AllProjects, "skep.edge.", "host from until by issuer renewal-id stands-in letter root-changed"),
        (Impact.AllProjects, "skep.edge.", "order tries since next failure forced"),
        (Impact.AllProjects, "skep.edge.", "probed probed-at probed-edges probed-since unreachable.* link.* closed.*"),
        (Impact.AllProjects, "skep.edge.", "failing.* failing-route.* traffic.*"),

        (Impact.None, "io.skep.", "data-release data-rollback"),
        // The leader replaces whatever value a deployer or an operator sends.
        (Impact.None, "io.skep.", "written-by"),
        // A record's name says whose it is.
        (Impact.Reference, "io.skep.", "record format release release.* volume volume.* lease lease.* backup.* writer.*"),

        (Impact.AllProjects, "skep.", "drain.*"),
        (Impact.Cluster, "skep.", "everywhere on-managers registry.start backup.fingerprint follow.paused"),
        (Impact.Cluster, "com.docker.swarm.", "predefined internal"),
        (Impact.SystemState, "skep.", "follow follow.* access.*"),

        // Those of the cluster, nodes, volumes and containers.
        (Impact.Cluster, "skep.", "name colour paused recovery network.mtu network.mesh network.encrypted addons.*"),
        (Impact.Cluster, "skep.", "namespace host machine decision drained maintenance exchange prune-images simulated"),
        (Impact.Cluster, "skep.", "files unprotected uninstalling host-access host-access.* replicated-volumes replicated-volumes.address"),
        (Impact.Cluster, "skep.", "token untrusted pending claimed-hostname public-address join-tokens packing emptying"),
    ];

    private static readonly FrozenDictionary<string, Impact> s_labels = s_labelRows
        .SelectMany(row => row.Names.Split(' '), (row, name) => KeyValuePair.Create(row.Prefix + name, row.Impact))
        .ToFrozenDictionary();

    private static readonly string[] s_labelPrefixes =
        [.. s_labels.Keys.Where(name => name[^1] == '*').Select(name => name[..^1])];

    internal static IEnumerable<string> LabelsWith(Impact impact) =>
        s_labels.Where(label => label.Value == impact).Select(label => label.Key);

    /// <summary>Skep ignores the labels that are neither listed nor below its own prefixes.</summary>
    public static Impact ImpactOf(string label)
    {
        if (s_labels.TryGetValue(label, out var impact))
            return impact;
        if (Array.Find(s_labelPrefixes, prefix => label.StartsWith(prefix, StringComparison.Ordinal)) is { } listed)
            return s_labels[$"{listed}*"];
        return label.StartsWith("skep.", StringComparison.OrdinalIgnoreCase)
            || label.StartsWith(Docker.RecordLabels.Prefix, StringComparison.OrdinalIgnoreCase)
            ? Impact.Unclassified
            : Impact.None;
    }

    private static Claim? ClaimOf(Wire.Annotations owner, MapEntry entry)
    {
        var (label, value) = entry;
        // These labels are a record's content, to which a newer skep may add.
        if (owner.Labels.ContainsKey(Docker.RecordLabels.Kind)
            && label.StartsWith(Docker.RecordLabels.Prefix, StringComparison.Ordinal))
            return null;
        var impact = ImpactOf(label);
        var reason = impact switch
        {
            Impact.None or Impact.Reference => null,
            Impact.Unclassified => "Skep does not know",
            Impact.ManagerNetwork => "makes the managers fetch a URL",
            Impact.VolumeOperation => "is reserved for skep volume",
            Impact.AllProjects => "affects other projects",
            Impact.HostBackup => "has Skep back up and restore folders of the host",
            _ => "affects the whole cluster",
        };
        return reason is null ? null : new(impact, $"the label {label} (which {reason})", value);
    }
}
