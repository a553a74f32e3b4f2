using System.Security.Cryptography.X509Certificates;
using Skep.Planning.Nodes;
using Skep.Planning.Specs;
using Skep.View;

namespace Skep.Hosts.Doctor;

/// <summary>What the managers say of their cluster. Stock managers say the same.</summary>
public sealed record ClusterFacts
{
    public IReadOnlyList<NodeFacts> Nodes { get; init; } = [];

    public IReadOnlyList<ServiceFacts> Services { get; init; } = [];

    public IReadOnlyList<TaskFacts> Tasks { get; init; } = [];

    /// <summary>By node ID: what the managers have on their disks. Null if the services or the tasks could not be read.</summary>
    public ILookup<string, LocalData>? Data { get; init; } = Array.Empty<LocalData>().ToLookup(_ => "");

    /// <summary>The overlay networks of the cluster.</summary>
    public IReadOnlyList<NetworkFacts> Networks { get; init; } = [];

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
    public static ClusterFacts From(IEnumerable<Types.Node> nodes, IEnumerable<Types.Service>? services, IEnumerable<Types.Task>? tasks, IEnumerable<Types.NetworkResource>? networks, Types.Swarm? swarm,
        ILookup<string, LocalData>? data = null) =>
        new()
        {
            Nodes = NodeFacts.From([.. nodes], services ?? []),
            Services = [.. (services ?? []).Select(service => ServiceFacts.From(service).WithRegistryReplicas(service, nodes))],
            Tasks = [.. RegistryReplicas.WithoutSpare(tasks ?? [], services ?? [], nodes).Select(TaskFacts.From)],
            Data = services is null || tasks is null ? null : data,
            Networks = [.. (networks ?? []).Where(network => network is { Driver: "overlay", Scope: "swarm" }).Select(NetworkFacts.From)],
            EncryptsOverlays = swarm?.Spec.Labels?.GetValueOrDefault(DockerLabels.NetworkEncrypted) == "true",
            DataPort = swarm?.DataPathPort is > 0 and var port ? port : Observation.DefaultDataPort,
            OldSnapshots = (int)(swarm?.Spec.Raft.KeepOldSnapshots ?? 0),
            RootEnd = swarm?.TLSInfo.TrustRoot is { Length: > 0 } root ? CertificateLife.FromPem(root).End : DateTimeOffset.MaxValue,
        };
}

/// <param name="HasData">Whether its containers keep data in volumes.</param>
/// <param name="Networks">The ids of the networks that it was given.</param>
/// <param name="VirtualAddresses">For each of its own addresses, the id of the network.</param>
public sealed record ServiceFacts(string Id, string Name, bool HasData, IReadOnlyList<string> Networks, IReadOnlyList<string> VirtualAddresses)
{
    /// <summary>Whether its labels say where it should run.</summary>
    public bool HasAffinity { get; init; }

    /// <summary>Whether it uses volumes of storage plugins.</summary>
    public bool HasClusterVolume { get; init; }

    /// <summary>Whether it has published ports.</summary>
    public bool IsPublished { get; init; }

    /// <summary>The names of its volumes. Those of skep's own services can be made again.</summary>
    public IReadOnlyList<string> Volumes { get; init; } = [];

    /// <summary>Where it mounts writable volumes that have no name of the user's.</summary>
    public IReadOnlyList<string> UnnamedVolumes { get; init; } = [];

    /// <summary>The node to which it is tied; null if to none.</summary>
    public string? Node { get; init; }

    public string Image { get; init; } = "";

    /// <summary>Its ports in the routing mesh, with the numbers that they were given.</summary>
    public IReadOnlyList<Types.PortConfig> MeshPorts { get; init; } = [];

    public IReadOnlyList<Types.NetworkAttachmentConfig> Attachments { get; init; } = [];

    /// <summary>Whether its tasks can write to a volume or a directory of their node.</summary>
    public bool WritesToNode { get; init; }

    /// <summary>Null unless it is replicated.</summary>
    public ulong? Replicas { get; init; }

    /// <summary>For the built-in registry, how many replicas its nodes could run now.</summary>
    public ulong RunnableReplicas { get; init; }

    /// <inheritdoc cref="RegistryReplicas.Spare"/>
    public ulong SpareReplicas { get; init; }

    internal ServiceFacts WithRegistryReplicas(Types.Service service, IEnumerable<Types.Node> nodes) =>
        Name != BuiltInRegistry.Service ? this : this with
        {
            RunnableReplicas = RegistryReplicas.OnNodes(RegistryReplicas.Members(service.Spec, nodes).Count(node => node.TakesTasks())),
            SpareReplicas = RegistryReplicas.Spare(service, nodes),
        };

    public static ServiceFacts From(Types.Service service)
    {
        ArgumentNullException.ThrowIfNull(service);
        var template = service.Spec.TaskTemplate;
        var mounts = template.ContainerSpec?.Mounts?.FindAll(mount => !VolumeLabels.IsFiles(mount.Source)) ?? [];
        return new ServiceFacts(service.ID, service.Spec.Name, mounts.Exists(mount => mount.Type == "volume"), [.. (template.Networks ?? []).Select(network => network.Target)], [.. (service.Endpoint.VirtualIPs ?? []).Select(address => address.NetworkID)])
        {
            HasAffinity = AffinityRule.Of(service.Spec.Labels).Count > 0 || !AffinityRule.PrefersData(service.Spec.Labels),
            Image = template.ContainerSpec?.Image ?? "",
            MeshPorts = [.. (service.Endpoint.Ports ?? []).Where(port => port.PublishMode != "host")],
            Attachments = template.Networks ?? [],
            WritesToNode = template.WrittenSources().Any(),
            Replicas = service.Spec.Mode.Replicated?.Replicas,
            HasClusterVolume = mounts.Exists(mount => mount.Type == "cluster"),
            IsPublished = service.Spec.EndpointSpec?.Ports?.Count > 0,
            Volumes = VolumeLabels.IsSkeps(service.Spec.Labels) ? [] : [.. mounts.Where(VolumeLabels.IsNamed).Select(mount => mount.Source)],
            UnnamedVolumes = [.. mounts.Where(mount => mount is { Type: "volume", ReadOnly: false }
                && !VolumeLabels.IsNamed(mount)).Select(mount => mount.Target)],
            Node = VolumeLabels.NodeIn(template.Placement?.Constraints),
        };
    }
}

/// <param name="Place">The slot, or the node for a global service. A task that replaces this one has the same place.</param>
/// <param name="Since">The time at which the task reached its state.</param>
/// <param name="Networks">The ids of the networks in which it has an address.</param>
public sealed record TaskFacts(string ServiceId, string Place, string NodeId, string State, DateTimeOffset Since, string Error, IReadOnlyList<string> Networks)
{
    public bool HasFailed => State is "failed" or "rejected";

    /// <summary>Whether the task runs or is about to.</summary>
    public bool IsAlive => !HasFailed && State is not ("complete" or "shutdown" or "orphaned" or "remove");

    public static TaskFacts From(Types.Task task)
    {
        ArgumentNullException.ThrowIfNull(task);
        return new TaskFacts(task.ServiceID, task.Place(), task.NodeID, task.Status.State.Name(),
            task.Status.Timestamp?.ToDateTimeOffset() ?? DateTimeOffset.MinValue, task.Status.Err,
            [.. (task.NetworksAttachments ?? []).Select(attachment => attachment.Network.ID)]);
    }
}

/// <param name="Mtu">The largest packet that hosts must carry for it.</param>
/// <param name="Addresses">How many addresses its IPv4 subnets have for containers; null if nobody knows.</param>
public sealed record NetworkFacts(string Id, string Name, bool IsIngress, bool IsEncrypted, int Mtu, long? Addresses)
{
    private const int UsualMtu = 1500;

    /// <summary>The network as the Docker API lists it.</summary>
    public Types.NetworkResource Source { get; init; } = new();

    /// <summary>Its IPv4 subnets.</summary>
    public IEnumerable<System.Net.IPNetwork> Subnets => AddressPools.Parse((Source.IPAM.Config ?? []).Select(config => config.Subnet));

    public static NetworkFacts From(Types.NetworkResource network)
    {
        ArgumentNullException.ThrowIfNull(network);
        var subnets = (network.IPAM.Config ?? []).Select(config => NetworkRow.AddressesIn(config.Subnet)).Where(size => size is not null).ToList();
        return new NetworkFacts(
            network.Id,
            network.Name,
            network.Ingress,
            network.Options?.ContainsKey("encrypted") == true,
            int.TryParse(network.Options?.GetValueOrDefault("com.docker.network.driver.mtu"), NumberStyles.None, CultureInfo.InvariantCulture, out var mtu) && mtu > 0 ? mtu : UsualMtu,
            subnets.Count > 0 ? subnets.Sum() : null)
        {
            Source = network,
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
