using System.Text.Json;
using System.Text.Json.Serialization;

namespace Skep.Compose.Model;

/// <summary>A service of a project.</summary>
public sealed record Service : ComposeObject
{
    public string? Image { get; set; }

    public JsonElement? Build { get; set; }

    public IReadOnlyList<string>? Command { get; set; }

    public IReadOnlyList<string>? Entrypoint { get; set; }

    public IReadOnlyDictionary<string, string?>? Environment { get; set; }

    public IReadOnlyDictionary<string, string>? Labels { get; set; }

    public string? ContainerName { get; set; }

    public string? Hostname { get; set; }

    public string? User { get; set; }

    public string? WorkingDir { get; set; }

    public IReadOnlyList<string>? GroupAdd { get; set; }

    public string? Restart { get; set; }

    public string? StopGracePeriod { get; set; }

    public string? StopSignal { get; set; }

    public bool? Init { get; set; }

    public bool Tty { get; set; }

    public bool StdinOpen { get; set; }

    public bool ReadOnly { get; set; }

    public string? ShmSize { get; set; }

    public string? Platform { get; set; }

    public string? NetworkMode { get; set; }

    public long? PidsLimit { get; set; }

    public double? Cpus { get; set; }

    public string? MemLimit { get; set; }

    public string? MemReservation { get; set; }

    public ulong? Scale { get; set; }

    [JsonIgnore]
    public ulong Replicas => Deploy?.Replicas ?? Scale ?? 1;

    public long OomScoreAdj { get; set; }

    public bool Privileged { get; set; }

    public string? Pid { get; set; }

    public string? Ipc { get; set; }

    public string? Uts { get; set; }

    public string? Cgroup { get; set; }

    public string? Runtime { get; set; }

    public IReadOnlyList<JsonElement>? Devices { get; set; }

    public IReadOnlyList<string>? DeviceCgroupRules { get; set; }

    public IReadOnlyList<DeviceRequest>? Gpus { get; set; }

    public IReadOnlyList<string>? CapAdd { get; set; }

    public IReadOnlyList<string>? CapDrop { get; set; }

    public IReadOnlyList<string>? SecurityOpt { get; set; }

    public IReadOnlyList<string>? Dns { get; set; }

    public IReadOnlyList<string>? DnsSearch { get; set; }

    public IReadOnlyList<string>? DnsOpt { get; set; }

    public IReadOnlyList<string>? ExtraHosts { get; set; }

    public IReadOnlyList<string>? Links { get; set; }

    public IReadOnlyList<string>? Tmpfs { get; set; }

    public IReadOnlyDictionary<string, string>? Sysctls { get; set; }

    public IReadOnlyDictionary<string, JsonElement>? Ulimits { get; set; }

    public IReadOnlyDictionary<string, Dependency>? DependsOn { get; set; }

    public IReadOnlyDictionary<string, Attachment?>? Networks { get; set; }

    public IReadOnlyList<Port>? Ports { get; set; }

    /// <summary>Names by which the service is reached from outside.</summary>
    [JsonPropertyName("x-ports")]
    public IReadOnlyList<string>? Addresses { get; set; }

    /// <summary>The labels for which lines such as x-backup stand.</summary>
    [JsonIgnore]
    public Dictionary<string, string> SkepLabels { get; } = [];

    public IReadOnlyList<Mounted>? Volumes { get; set; }

    public IReadOnlyList<FileUse>? Configs { get; set; }

    public IReadOnlyList<FileUse>? Secrets { get; set; }

    public Healthcheck? Healthcheck { get; set; }

    public Logging? Logging { get; set; }

    public Deploy? Deploy { get; set; }

    /// <summary>What concerns only a terminal, a single host or the choice of services, and changes nothing in a cluster.</summary>
    public JsonElement? Attach { get; set; }

    /// <inheritdoc cref="Attach"/>
    public JsonElement? Expose { get; set; }

    /// <inheritdoc cref="Attach"/>
    public JsonElement? Profiles { get; set; }

    /// <inheritdoc cref="Attach"/>
    public JsonElement? PullPolicy { get; set; }

    /// <inheritdoc cref="Attach"/>
    public JsonElement? Develop { get; set; }

    /// <inheritdoc cref="Attach"/>
    public JsonElement? PullRefreshAfter { get; set; }

    public string? Isolation { get; set; }

    /// <summary>Compose has added these files' content to the labels and the environment.</summary>
    public JsonElement? LabelFile { get; set; }

    /// <inheritdoc cref="LabelFile"/>
    public JsonElement? EnvFile { get; set; }
}

/// <param name="Condition">service_started, service_healthy or service_completed_successfully.</param>
/// <param name="Restart">Started again when the other one has changed.</param>
public sealed record Dependency(string Condition, bool Required = true, bool Restart = false) : ComposeObject;

public sealed record Attachment : ComposeObject
{
    public IReadOnlyList<string>? Aliases { get; set; }

    [JsonPropertyName("ipv4_address")]
    public string? IPv4Address { get; set; }

    [JsonPropertyName("ipv6_address")]
    public string? IPv6Address { get; set; }
}

public sealed record Port : ComposeObject
{
    public string? HostIp { get; set; }

    public uint Target { get; set; }

    /// <summary>A port, or a range of them; empty: any.</summary>
    public string? Published { get; set; }

    public string Protocol { get; set; } = "tcp";

    public string? Mode { get; set; }

    /// <summary>Words for people.</summary>
    public string? Name { get; set; }

    /// <inheritdoc cref="Name"/>
    public string? AppProtocol { get; set; }
}

/// <summary>A volume, a folder or a file in a container.</summary>
public sealed record Mounted : ComposeObject
{
    public string Type { get; set; } = "";

    public string Source { get; set; } = "";

    public string Target { get; set; } = "";

    public bool ReadOnly { get; set; }

    /// <summary>Means something with Docker Desktop only.</summary>
    public string? Consistency { get; set; }

    public MountedBind? Bind { get; set; }

    public MountedVolume? Volume { get; set; }

    public MountedTmpfs? Tmpfs { get; set; }
}

/// <param name="CreateHostPath">Docker makes the folder on the host if there is none.</param>
/// <param name="Selinux">z or Z: the labels that SELinux gives it.</param>
public sealed record MountedBind(bool CreateHostPath, string? Propagation, string? Selinux) : ComposeObject;

public sealed record MountedVolume(bool Nocopy, string? Subpath) : ComposeObject;

public sealed record MountedTmpfs(string? Size, uint Mode) : ComposeObject;

/// <summary>A config or a secret in a container.</summary>
public sealed record FileUse : ComposeObject
{
    public string Source { get; set; } = "";

    public string? Target { get; set; }

    public string? Uid { get; set; }

    public string? Gid { get; set; }

    /// <summary>A number, or octal digits as text.</summary>
    public JsonElement? Mode { get; set; }
}

public sealed record Healthcheck : ComposeObject
{
    public IReadOnlyList<string>? Test { get; set; }

    public string? Interval { get; set; }

    public string? Timeout { get; set; }

    public string? StartPeriod { get; set; }

    public string? StartInterval { get; set; }

    public int Retries { get; set; }

    public bool Disable { get; set; }
}

public sealed record Logging(string? Driver, IReadOnlyDictionary<string, string>? Options) : ComposeObject;

public sealed record Deploy : ComposeObject
{
    public string? Mode { get; set; }

    public ulong? Replicas { get; set; }

    public string? EndpointMode { get; set; }

    public IReadOnlyDictionary<string, string>? Labels { get; set; }

    public DeployResources? Resources { get; set; }

    public DeployRestart? RestartPolicy { get; set; }

    public DeployPlacement? Placement { get; set; }

    public DeployUpdate? UpdateConfig { get; set; }

    public DeployUpdate? RollbackConfig { get; set; }
}

public sealed record DeployResources(Resources? Limits, Resources? Reservations) : ComposeObject;

/// <summary>What a service may use, or what is kept free for it.</summary>
public sealed record Resources : ComposeObject
{
    public double? Cpus { get; set; }

    public string? Memory { get; set; }

    public long? Pids { get; set; }

    public IReadOnlyList<DeviceRequest>? Devices { get; set; }

    public IReadOnlyList<GenericResource>? GenericResources { get; set; }
}

/// <param name="Count">Negative for all.</param>
public sealed record DeviceRequest(string? Driver, long Count, IReadOnlyList<string>? DeviceIds, IReadOnlyList<string>? Capabilities)
    : ComposeObject;

public sealed record GenericResource(CountedResource? DiscreteResourceSpec) : ComposeObject;

/// <param name="Kind">As the engines of the nodes name it.</param>
public sealed record CountedResource(string Kind, long Value) : ComposeObject;

public sealed record DeployRestart(string? Condition, string? Delay, ulong? MaxAttempts, string? Window) : ComposeObject;

public sealed record DeployPlacement(IReadOnlyList<string>? Constraints, IReadOnlyList<DeployPreference>? Preferences, ulong MaxReplicasPerNode) : ComposeObject;

public sealed record DeployPreference(string? Spread) : ComposeObject;

public sealed record DeployUpdate(ulong? Parallelism, string? Delay, string? FailureAction, string? Monitor, float MaxFailureRatio, string? Order) : ComposeObject;
