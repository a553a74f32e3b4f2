using System.Collections.Concurrent;
using Skep.Hosts.Network;
using Skep.Hosts.Replicas;
using Skep.Hosts.Rotation;
using Skep.Hosts.Wrapper;

namespace Skep.Hosts;

/// <summary>The facts about a host. One script finds them all, so that even thousands of hosts are asked quickly.</summary>
public sealed record HostFacts
{
    /// <summary>Where the docker command looks. On managers skepd answers there, and the engine's own socket is beside it (packaging/skepd/docker-socket).</summary>
    public const string EngineSocket = "/var/run/docker.sock";
    public const string SkepSocket = "/run/skep.sock";

    /// <summary>The distribution, in its own words.</summary>
    public string System { get; init; } = "";

    public string Hostname { get; init; } = "";

    /// <summary>The kernel's id of its last start. Containers share it with their host, and copies of a machine have ids of their own.</summary>
    public string BootId { get; init; } = "";

    /// <summary>Whether these are the facts of one and the same machine, which ssh reaches by two names.</summary>
    public bool IsSameMachine(HostFacts other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return BootId.Length > 0 && BootId == other.BootId && Hostname == other.Hostname && Addresses.Count > 0 && Addresses.SequenceEqual(other.Addresses);
    }

    /// <summary>The processor, as uname calls it.</summary>
    public string Architecture { get; init; } = "";

    /// <summary>Whether its CPU is older than <see cref="CpuRequirement"/> allows.</summary>
    public bool HasOldCpu { get; init; }

    /// <summary>Whether the distribution has Debian's packages.</summary>
    public bool HasDebianPackages { get; init; }

    /// <summary>The version of the Docker Engine; null where there is none, "stopped" where it does not answer.</summary>
    public string? EngineVersion { get; init; }

    /// <summary>The version of skepd; null where there is none.</summary>
    public string? SkepVersion { get; init; }

    /// <summary>The swarm to which the engine belongs.</summary>
    public SwarmPart Engine { get; init; } = SwarmPart.None;

    /// <summary>The node and the cluster that the engine's certificate names; null if none was found.</summary>
    public NodeCertificate? Certificate { get; init; }

    /// <summary>The swarm to which skepd belongs.</summary>
    public SwarmPart Skepd { get; init; } = SwarmPart.None;

    /// <summary>The SHA-256 of skepd's settings file.</summary>
    public string SettingsHash { get; init; } = "";

    /// <summary>Says which certificates skepd has for its API with TLS (see <see cref="Access.HostAccess.IsCurrent"/>); null if it has none.</summary>
    public string? SkepdTls { get; init; }

    /// <summary>The same for the engine's API.</summary>
    public string? EngineTls { get; init; }

    /// <summary>The <see cref="RotationMark.FingerprintOf">fingerprint</see> of skepd's CA; null if it is unknown.</summary>
    public string? SkepdAuthority { get; init; }

    /// <summary>The same for the engine's API.</summary>
    public string? EngineAuthority { get; init; }

    /// <summary>The tags of the system images that the host keeps on disk; null where it has no disk, as in a simulation.</summary>
    public IReadOnlyList<string>? SystemImages { get; init; }

    /// <summary>The addresses at which other hosts may reach this one.</summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>The destinations of its IPv4 routes, such as 10.0.0.0/16.</summary>
    public IReadOnlyList<string> Routes { get; init; } = [];

    /// <summary>The most neighbours that the kernel remembers; null where the host cannot say.</summary>
    public int? NeighbourLimit { get; init; }

    public bool LacksIptables { get; init; }

    /// <summary>Whether the engine writes container logs to files that it never rotates.</summary>
    public bool HasUnboundedLogs { get; init; }

    /// <summary>Whether dockerd has log options as flags. It then refuses any in daemon.json.</summary>
    public bool HasLogFlags { get; init; }

    /// <summary>Whether containers run. It is known only with <see cref="HasUnboundedLogs"/>.</summary>
    public bool HasContainers { get; init; }

    /// <summary>Whether skepd's settings name the certificates of <see cref="SkepdTls"/>.</summary>
    public bool SkepdServesTls { get; init; }

    /// <summary>Null unless a rotation of the keys is under way, or was interrupted.</summary>
    public RotationMark? Rotation { get; init; }

    public HostNetwork Network { get; init; } = new();

    /// <summary>Null if the host has no runtime wrapper.</summary>
    public WrapperFacts? Wrapper { get; init; }

    /// <summary>Null if the host has no agent for replicated volumes.</summary>
    public ReplicaFacts? Replicas { get; init; }

    internal static async Task<HostFacts> ReadAsync(ISsh ssh, SshTarget host, CancellationToken cancellation) =>
        Parse(await ssh.InspectAsync(host, HostScript.InspectFacts, cancellation));

    /// <param name="failed">Gets a host that did not answer, and why.</param>
    internal static async Task<IReadOnlyDictionary<SshTarget, HostFacts>> ReadAllAsync(
        ISsh ssh, TimeProvider clock, IEnumerable<SshTarget> hosts, Action<SshTarget, string>? failed, CancellationToken cancellation)
    {
        var facts = new ConcurrentDictionary<SshTarget, HostFacts>();
        async Task AskAsync(SshTarget host, CancellationToken stop) => facts[host] = await ReadAsync(ssh, host, stop);
        await HostLoop.AskAsync(clock, hosts, host => host, AskAsync, (host, reason) => failed?.Invoke(host, reason), cancellation);
        return facts;
    }

    internal static HostFacts Parse(HostOutput output) => new()
    {
        System = output["system"] ?? "",
        Hostname = output["hostname"] ?? "",
        Architecture = output["architecture"] ?? "",
        HasOldCpu = output.Has("old-cpu"),
        BootId = output["boot"] ?? "",
        HasDebianPackages = output["packages"] == "deb",
        EngineVersion = output["engine"],
        SkepVersion = output["skepd"],
        Engine = SwarmPart.Parse(output["member"]),
        Certificate = output["engine-certificate"] is { } certificate ? NodeCertificate.Parse(certificate) : null,
        Skepd = SwarmPart.Parse(output["manager"]),
        SettingsHash = output["settings"] ?? "",
        SkepdTls = output["manager-tls"],
        SkepdServesTls = output.Has("manager-serves"),
        Network = HostNetwork.Parse(output),
        Rotation = RotationMark.Parse(output["rotation"]),
        Wrapper = WrapperFacts.Parse(output),
        Replicas = ReplicaFacts.Parse(output),
        EngineTls = output["engine-tls"],
        SkepdAuthority = output["manager-ca"],
        EngineAuthority = output["engine-ca"],
        SystemImages = output["system-images"]?.Split(' ').Where(tag => tag != "none").ToList(),
        Addresses = output.Items("addresses"),
        Routes = output.Items("routes"),
        HasUnboundedLogs = output.Items("logs") is ["json-file", _],
        HasLogFlags = output.Has("log-flags"),
        HasContainers = output.Items("logs") is [_, not "0"],
        LacksIptables = output["iptables"] == "none",
        NeighbourLimit = HostOutput.Count(output["neighbours"]),
    };
}

/// <summary>What an engine or skepd says of its swarm.</summary>
/// <param name="State">inactive, pending, active, error or locked; empty where nobody answers.</param>
/// <param name="IsManager">Whether it is a manager that works.</param>
/// <param name="ClusterId">Known by managers only.</param>
public sealed record SwarmPart(string State, string NodeId, bool IsManager, string ClusterId)
{
    public static readonly SwarmPart None = new("", "", false, "");

    public bool IsActive => State == "active";

    /// <summary>Whether it has joined a swarm, or begun to, but does not reach it.</summary>
    public bool IsUnconnected => State is "pending" or "error";

    internal static SwarmPart From(Types.Info swarm) => Of(swarm is { LocalNodeState: "error", Error: "" } ? "active" : swarm.LocalNodeState, swarm.NodeID, swarm.ControlAvailable, swarm.Cluster?.ID ?? "");

    internal static SwarmPart Parse(string? text) => (text ?? "").Split(' ') switch
    {
        // A node without an id leaves two spaces.
        [var state, var node, var control, ..] parts => Of(state, node, control == "true", parts.Length > 3 ? parts[3] : ""),
        [var state] => None with { State = state },
        _ => None,
    };

    /// <summary>A manager that was promoted a moment ago does not know its cluster yet, and cannot answer for it.</summary>
    private static SwarmPart Of(string state, string node, bool control, string cluster) => new(state, node, control && cluster.Length > 0, cluster);
}
