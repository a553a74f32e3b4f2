using System.Security.Cryptography.X509Certificates;
using Skep.Planning.Nodes;
using Skep.View;

namespace Skep.Hosts.Doctor;

/// <summary>What the managers say of their cluster. Stock managers say the same.</summary>
public sealed record ClusterFacts
{
    public IReadOnlyList<NodeFacts> Nodes { get; init; } = [];

    public IReadOnlyList<Types.Service> Services { get; init; } = [];

    /// <summary>How many replicas of the built-in registry its nodes could run now.</summary>
    public ulong RunnableRegistryReplicas { get; init; }

    /// <inheritdoc cref="RegistryReplicas.Spare"/>
    public ulong SpareRegistryReplicas { get; init; }

    public IReadOnlyList<Types.Task> Tasks { get; init; } = [];

    /// <summary>By node ID: what the managers have on their disks. Null if the services or the tasks could not be read.</summary>
    public ILookup<string, LocalData>? Data { get; init; } = Array.Empty<LocalData>().ToLookup(_ => "");

    /// <summary>By node ID: the shared paths and volumes that the node must have.</summary>
    public IReadOnlyDictionary<string, List<string>> Shared { get; init; } = new Dictionary<string, List<string>>();

    /// <summary>The overlay networks of the cluster.</summary>
    public IReadOnlyList<Types.NetworkResource> Networks { get; init; } = [];

    /// <summary>Whether skepd manages the cluster, and not stock managers.</summary>
    public bool IsSkep { get; init; }

    /// <summary>The node's name for commands: its id where another node has the same host name.</summary>
    public string NameOf(NodeFacts node) => Nodes.Count(other => other.Hostname == node.Hostname) > 1 ? node.Id : node.Hostname;

    /// <summary>How many old snapshots of the log managers keep beside the newest.</summary>
    public int OldSnapshots { get; init; }

    /// <summary>Of each volume with a place for backups; null if the managers do not say it.</summary>
    public IReadOnlyDictionary<string, BackupState>? Backups { get; init; }

    /// <summary>That of the cluster's own state and images; null if backups were never enabled.</summary>
    public BackupState? ClusterBackup { get; init; }

    /// <summary>Whether new overlay networks are encrypted.</summary>
    public bool EncryptsOverlays { get; init; }

    /// <inheritdoc cref="Observation.DataPort"/>
    public uint DataPort { get; init; } = Observation.DefaultDataPort;

    /// <summary>The TLS users; null if the cluster has no list of them.</summary>
    public Access.HostAccess? Access { get; init; }

    /// <summary>When the certificate of the cluster's CA ends.</summary>
    public DateTimeOffset RootEnd { get; init; } = DateTimeOffset.MaxValue;

    public IEnumerable<NodeFacts> Managers => Nodes.Where(node => node.Role == HostRole.Manager);

    public IEnumerable<NodeFacts> Workers => Nodes.Where(node => node.Role == HostRole.Worker);

    public static IReadOnlyDictionary<string, BackupState>? BackupsIn(IEnumerable<Types.Secret>? secrets) => secrets is null ? null : BackupState.ByVolume(secrets.Select(secret => secret.Spec.Labels));

    /// <summary>Takes what the Docker API answers to the paths of the same names; null where it does not.</summary>
    public static ClusterFacts From(
        IReadOnlyList<Types.Node> nodes, IReadOnlyList<Types.Service>? services, IEnumerable<Types.Task>? tasks,
        IEnumerable<Types.NetworkResource>? networks, Types.Swarm? swarm, ILookup<string, LocalData>? data = null)
    {
        var registry = services?.FirstOrDefault(service => service.Name == BuiltInRegistry.Service);
        return new()
        {
            Nodes = NodeFacts.From(nodes, services ?? []),
            Services = services ?? [],
            Shared = SharedMountChecks.NamesByNode(nodes, services ?? []),
            RunnableRegistryReplicas = registry is null ? 0
                : RegistryReplicas.OnNodes(RegistryReplicas.Members(registry.Spec, nodes).Count(node => node.TakesTasks())),
            SpareRegistryReplicas = registry is null ? 0 : RegistryReplicas.Spare(registry, nodes),
            Tasks = [.. RegistryReplicas.WithoutSpare(tasks ?? [], services ?? [], nodes)],
            Data = services is null || tasks is null ? null : data,
            Networks = [.. (networks ?? []).Where(network => network is { Driver: "overlay", Scope: "swarm" })],
            EncryptsOverlays = swarm?.Spec.Labels?.GetValueOrDefault(DockerLabels.NetworkEncrypted) == "true",
            DataPort = Observation.DataPortOrDefault(swarm?.DataPathPort),
            OldSnapshots = (int)(swarm?.Spec.Raft.KeepOldSnapshots ?? 0),
            RootEnd = swarm?.TLSInfo.TrustRoot is { Length: > 0 } root ? CertificateLife.FromPem(root).End : DateTimeOffset.MaxValue,
        };
    }
}

/// <summary>The time during which a certificate is valid.</summary>
public sealed record CertificateLife(DateTimeOffset Begin, DateTimeOffset End)
{
    /// <param name="pem">The certificate. If there are several, only the first one counts.</param>
    public static CertificateLife FromPem(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return new CertificateLife(certificate.NotBefore, certificate.NotAfter);
    }
}
