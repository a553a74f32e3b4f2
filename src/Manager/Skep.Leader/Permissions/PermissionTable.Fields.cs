using System.Collections.Frozen;
using Google.Protobuf;
using Skep.Wire;

namespace Skep.Leader.Permissions;

public static partial class PermissionTable
{
    /// <summary>By message and field, as the .proto files name them. A nested message has lines of its own.</summary>
    public static FrozenDictionary<string, FieldRule> Fields { get; } = ((IEnumerable<FieldRule>)
    [
        .. Are(Impact.Reference, "Annotations", "name"),
        new("Annotations.labels", Impact.None, (_, owner, label) => ClaimOf((Annotations)owner, (MapEntry)label)),
        .. Are(Impact.Cluster, "Annotations", "indices"),

        .. Are(Impact.None, "ServiceSpec", "annotations task update rollback networks endpoint"),
        .. Are(Impact.None, "ServiceSpec", "replicated global replicated_job global_job"),
        .. Are(Impact.None, "ReplicatedService", "replicas"),
        .. Are(Impact.None, "ReplicatedJob", "max_concurrent total_completions"),
        .. Are(Impact.None, "UpdateConfig", "parallelism delay failure_action monitor max_failure_ratio order"),
        .. Are(Impact.None, "EndpointSpec", "mode ports"),
        .. Are(Impact.None, "PortConfig", "name protocol target_port"),
        .. Are(Impact.Reference, "PortConfig", "publish_mode"),
        ByValue<uint>("PortConfig.published_port", ValueClaims.OfPort),

        .. Are(Impact.None, "TaskSpec", "container resources restart placement networks force_update"),
        .. Are(Impact.Cluster, "TaskSpec", "attachment generic resource_references"),
        ByValue<Driver>("TaskSpec.log_driver", ValueClaims.OfLogDriver),
        .. Are(Impact.None, "Driver", "name options"),
        .. Are(Impact.None, "ResourceRequirements", "limits reservations swap_bytes memory_swappiness"),
        .. Are(Impact.None, "Resources", "nano_cpus memory_bytes generic"),
        .. Are(Impact.None, "GenericResource", "named_resource_spec discrete_resource_spec"),
        .. Are(Impact.None, "NamedGenericResource", "kind value"),
        .. Are(Impact.None, "DiscreteGenericResource", "kind value"),
        .. Are(Impact.None, "RestartPolicy", "condition delay max_attempts window"),
        .. Are(Impact.None, "Placement", "constraints preferences platforms max_replicas"),
        .. Are(Impact.None, "PlacementPreference", "spread"),
        .. Are(Impact.None, "SpreadOver", "spread_descriptor"),
        .. Are(Impact.None, "Platform", "architecture os"),
        new("NetworkAttachmentConfig.target", Impact.Reference, (state, _, id) => ValueClaims.OfNetwork(state, (string)id)),
        .. Are(Impact.Reference, "NetworkAttachmentConfig", "aliases"),
        .. Are(Impact.AllProjects, "NetworkAttachmentConfig", "addresses"),
        .. Are(Impact.None, "NetworkAttachmentConfig", "driver_attachment_opts"),

        .. Are(Impact.None, "ContainerSpec", "labels command args env dir user groups init tty open_stdin read_only"),
        .. Are(Impact.None, "ContainerSpec", "stop_signal stop_grace_period hosts dns_config healthcheck isolation"),
        .. Are(Impact.None, "ContainerSpec", "pidsLimit capability_drop ulimits privileges pull_options secrets configs"),
        .. Are(Impact.Reference, "ContainerSpec", "hostname"),
        ByValue<string>("ContainerSpec.image", ValueClaims.OfImage) with { Impact = Impact.Reference },
        ByValue<Mount>("ContainerSpec.mounts", ValueClaims.OfMount),
        ByValue<MapEntry>("ContainerSpec.sysctls", ValueClaims.OfSysctl),
        ByValue<string>("ContainerSpec.capability_add", ValueClaims.OfCapability),
        ByValue<long>("ContainerSpec.oom_score_adj", ValueClaims.OfOomScore),
        .. Are(Impact.Reference, "PullOptions", "registry_auth"),
        .. Are(Impact.None, "DNSConfig", "nameservers search options"),
        .. Are(Impact.None, "HealthConfig", "test interval timeout retries start_period start_interval"),
        .. Are(Impact.None, "Ulimit", "name soft hard"),
        .. Are(Impact.None, "Privileges", "no_new_privileges"),
        .. Are(Impact.Privileged, "Privileges", "credential_spec selinux_context seccomp apparmor", "a security option"),
        .. Are(Impact.Reference, "SecretReference", "secret_id"),
        .. Are(Impact.None, "SecretReference", "secret_name file"),
        .. Are(Impact.Reference, "ConfigReference", "config_id"),
        .. Are(Impact.None, "ConfigReference", "config_name file runtime"),
        .. Are(Impact.None, "FileTarget", "name uid gid mode"),

        .. Are(Impact.None, "Mount", "type target consistency bind_options volume_options tmpfs_options"),
        ByValue<string>("Mount.source", ValueClaims.OfMountSource) with { Impact = Impact.Reference },
        .. Are(Impact.Reference, "Mount", "readonly"),
        .. Are(Impact.None, "BindOptions", "propagation nonrecursive createmountpoint"),
        .. Are(Impact.None, "BindOptions", "readonlynonrecursive readonlyforcerecursive"),
        .. Are(Impact.Reference, "VolumeOptions", "nocopy labels subpath"),
        .. Are(Impact.None, "VolumeOptions", "driver_config"),
        .. Are(Impact.None, "TmpfsOptions", "size_bytes mode options"),

        .. Are(Impact.None, "NetworkSpec", "annotations ipv6_enabled internal ipam attachable"),
        ByValue<Driver>("NetworkSpec.driver_config", ValueClaims.OfNetworkDriver),
        .. Are(Impact.AllProjects, "NetworkSpec", "ingress", "an ingress network"),
        .. Are(Impact.HostNetwork, "NetworkSpec", "network", "the settings of a host's network"),
        .. Are(Impact.None, "IPAMOptions", "driver configs"),
        .. Are(Impact.None, "IPAMConfig", "family subnet range gateway reserved"),

        // A template reads only the secrets and configs of its own task.
        .. Are(Impact.None, "ConfigSpec", "annotations data templating"),
        .. Are(Impact.None, "SecretSpec", "annotations data templating"),
        .. Are(Impact.Cluster, "SecretSpec", "driver", "a secret driver"),
    ]).ToFrozenDictionary(rule => rule.Field);

    private static IEnumerable<FieldRule> Are(Impact impact, string message, string fields, string? what = null) =>
        fields.Split(' ').Select(field => new FieldRule($"{message}.{field}", impact) { What = what });

    private static FieldRule ByValue<T>(string field, Func<T, Claim?> claim) =>
        new(field, Impact.None, (_, _, value) => claim((T)value));
}

/// <param name="Impact">That of any value but the default.</param>
/// <param name="ClaimOf">Finds the values with a greater impact. It gets the message, and each item of the field.</param>
public sealed record FieldRule(string Field, Impact Impact, Func<ClusterState, IMessage, object, Claim?>? ClaimOf = null)
{
    /// <inheritdoc cref="Claim.What"/>
    public string? What { get; init; }
}

internal sealed record MapEntry(string Key, string Value);
