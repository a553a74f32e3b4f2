using System.Text.Json;
using Skep.Docker.Grants;
using Skep.Docker.Json;

namespace Skep.Planning.Specs;

/// <summary>Small questions about service specs and tasks.</summary>
public static class ServiceSpecs
{
    public static T Copy<T>(T value) =>
        JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, GoJson.TypeOf<T>()), GoJson.TypeOf<T>())!;

    /// <summary>See <see cref="ServiceStep.TakesOverRoutes"/>.</summary>
    public static ServiceSpec WithoutRoutes(this ServiceSpec spec)
    {
        var copy = Copy(spec);
        copy.Labels = copy.Labels?.Where(label => !Routes.RouteLabels.Matter(label.Key)).ToDictionary();
        return copy;
    }

    public static bool IsJob(this ServiceSpec spec) => spec?.Mode is { ReplicatedJob: not null } or { GlobalJob: not null };

    public static bool IsGlobal(this ServiceSpec spec) => spec?.Mode is { Global: not null } or { GlobalJob: not null };

    /// <summary>Whether it fills another service's shipped folders.</summary>
    public static bool IsFileService(this ServiceSpec spec) => spec?.Labels?.ContainsKey(VolumeLabels.FilesFor) == true;

    public static bool HasHealthCheck(this ServiceSpec spec) => spec?.TaskTemplate.ContainerSpec?.Healthcheck?.Test is [not "NONE", ..];

    public static string ModeName(this ServiceSpec spec) => spec?.Mode switch
    {
        { Global: not null } => "global",
        { GlobalJob: not null } => "global-job",
        { ReplicatedJob: not null } => "replicated-job",
        _ => "replicated",
    };

    /// <summary>How many tasks run at once; null for a global service.</summary>
    public static ulong? Replicas(this ServiceSpec spec) =>
        spec.IsGlobal() ? null : spec.Mode.ReplicatedJob?.MaxConcurrent ?? spec.Mode.Replicated?.Replicas ?? 1;

    /// <returns>Null unless a rollback with data has stopped it.</returns>
    public static RollbackStop? AwaitedRollback(this ServiceSpec spec) => spec.Replicas() == 0 ? RollbackStop.Parse(spec.Labels) : null;

    /// <summary>Whether an autoscaler or a cron schedule decides the replicas, so that an update leaves them as they are.</summary>
    public static bool KeepsReplicasOf(this ServiceSpec spec, ServiceSpec present) => Labels.HasAutomaticReplicas(spec.Labels)
        && new[] { spec, present }.All(one => one.Mode.Replicated is not null && one.AwaitedRollback() is null);

    public static string Image(this ServiceSpec spec) => spec?.TaskTemplate.ContainerSpec?.Image ?? "";

    /// <summary>Its image without tag and digest.</summary>
    public static string Repository(this ServiceSpec spec) => RepositoryOf(spec.Image());

    public static string RepositoryOf(string image)
    {
        var name = WithoutDigest(image);
        return name.LastIndexOf(':') is var colon && colon > name.LastIndexOf('/') ? name[..colon] : name;
    }

    public static string WithoutDigest(string image) => image?.Split('@')[0] ?? "";

    public static bool HasDigest(string image) => image?.Contains('@', StringComparison.Ordinal) == true;

    public static IReadOnlyList<Mount> Mounts(this ServiceSpec spec) => spec?.TaskTemplate.ContainerSpec?.Mounts ?? [];

    /// <summary>The names of the volumes that can have a record.</summary>
    public static IEnumerable<string> LocalVolumes(this TaskSpec spec) =>
        (spec?.ContainerSpec?.Mounts ?? []).Where(VolumeRecord.AppliesTo).Select(mount => mount.Source).Distinct();

    /// <summary>The names of the volumes and the paths of the host folders that it mounts.</summary>
    public static IEnumerable<string> Sources(this TaskSpec spec) => DataMounts(spec).Select(mount => mount.Source);

    /// <summary>Whether it mounts a volume, a path in any spelling, or the path of a saved folder.</summary>
    public static bool Uses(this TaskSpec spec, string volume) => spec.Sources().Any(source => Means(source, volume));

    public static bool Writes(this TaskSpec spec, string volume) => spec.WrittenSources().Any(source => Means(source, volume));

    /// <summary>The volume names of its saved host folders.</summary>
    public static IEnumerable<string> FolderVolumes(this ServiceSpec spec) => SavedFolder.AllOf(spec).Select(folder => folder.Volume);

    /// <summary>Its <see cref="Sources"/>, and the volume names of its saved host folders.</summary>
    public static IEnumerable<string> MountedData(this ServiceSpec spec) => spec.TaskTemplate.Sources().Concat(spec.FolderVolumes());

    /// <summary>All that can have a record: its local volumes and its saved folders.</summary>
    public static IEnumerable<string> RecordedVolumes(this ServiceSpec spec) =>
        spec.TaskTemplate.LocalVolumes().Concat(spec.FolderVolumes());

    /// <summary>What it can write to: volumes and saved folders by their names, and other host folders by their paths.</summary>
    public static IEnumerable<string> WrittenData(this ServiceSpec spec) => spec.TaskTemplate.WrittenSources()
        .Select(source => source.StartsWith('/') ? SavedFolder.Of(spec.Name, spec.Labels, source)?.Volume ?? source : source);

    /// <summary>The bind mounts that no restore provides.</summary>
    public static IEnumerable<Mount> UnsavedBinds(this ServiceSpec spec) =>
        spec.Mounts().Where(mount => mount.Type == "bind" && SavedFolder.Of(spec, mount) is null);

    /// <summary>The host folders that must be created if they are missing, as docker compose does.</summary>
    public static IEnumerable<string> FoldersToCreate(this ServiceSpec spec) =>
        spec.Mounts().Where(mount => mount is { Type: "bind", BindOptions.CreateMountpoint: true }).Select(mount => mount.Source);

    /// <summary>Those that it can write to. Sockets hold no data.</summary>
    public static IEnumerable<string> WrittenSources(this TaskSpec spec) => DataMounts(spec)
        .Where(mount => !mount.ReadOnly && !mount.Source.EndsWith(".sock", StringComparison.Ordinal) && !VolumeLabels.IsFiles(mount.Source))
        .Select(mount => mount.Source);

    /// <summary>The devices and GPUs that it is granted, as messages name them.</summary>
    public static IEnumerable<string> Devices(this TaskSpec spec) => HostGrant.Of(spec.ContainerSpec) is { } grant
        ? HostLabel.NeededBy(grant).Where(label => label != HostLabel.Wrapper).Select(label => label.Subject)
        : [];

    /// <summary>What a task must release before another service takes it over: the data that it writes, and its devices.</summary>
    public static IEnumerable<string> HeldSources(this TaskSpec spec) => spec.WrittenSources().Concat(spec.Devices());

    /// <summary>Whether its tasks are meant for several nodes, each with a copy of its own of every local volume.</summary>
    public static bool IsPerNode(this ServiceSpec spec) =>
        spec.IsGlobal() || (spec.TaskTemplate.Placement?.MaxReplicas is > 0 and var perNode && spec.Replicas() > perNode);

    public static bool Fits(this ServiceSpec spec, Node node) =>
        Constraint.Match(Constraint.Of(spec.Constraints()), NodeTraits.Of(node));

    public static string? Stack(this ServiceSpec spec) => spec?.Labels?.GetValueOrDefault(DockerLabels.Stack);

    public static IReadOnlyList<string> Constraints(this ServiceSpec spec) => spec?.TaskTemplate.Placement?.Constraints ?? [];

    /// <returns>The ID of the node that it is pinned to; null if there is none.</returns>
    public static string? PinnedNode(this ServiceSpec spec) =>
        spec.Constraints().Select(NodeConstraint.PinnedBy).FirstOrDefault(node => node is not null);

    /// <summary>The ports that the spec chooses itself.</summary>
    public static IEnumerable<PortConfig> PublishedPorts(this ServiceSpec spec) =>
        (spec?.EndpointSpec?.Ports ?? []).Where(port => port.PublishedPort > 0);

    public static bool IsSamePort(PortConfig first, PortConfig second) =>
        first?.PublishedPort == second?.PublishedPort && ProtocolOf(first) == ProtocolOf(second);

    public static string ProtocolOf(PortConfig? port) => port?.Protocol is { Length: > 0 } protocol ? protocol : "tcp";

    public static IEnumerable<string> ConfigNames(this ServiceSpec spec) =>
        (spec?.TaskTemplate.ContainerSpec?.Configs ?? []).Select(config => config.ConfigName);

    public static IEnumerable<string> SecretNames(this ServiceSpec spec) =>
        (spec?.TaskTemplate.ContainerSpec?.Secrets ?? []).Select(secret => secret.SecretName);

    /// <summary>Whether the managers are rolling its last update back, or have done so.</summary>
    public static bool IsRolledBack(this Service service) =>
        service?.UpdateStatus?.State.StartsWith("rollback", StringComparison.Ordinal) == true;

    private static bool Means(string source, string volume) =>
        source == volume || Departure.StorageOf(source) == (SavedFolder.Parse(volume)?.Path ?? Departure.StorageOf(volume));

    private static IEnumerable<Mount> DataMounts(TaskSpec spec) =>
        (spec?.ContainerSpec?.Mounts ?? []).Where(mount => mount is { Type: "volume" or "bind", Source.Length: > 0 });
}
