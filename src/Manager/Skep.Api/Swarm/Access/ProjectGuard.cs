using Google.Protobuf;
using Skep.Leader.Allocation;
using Skep.Leader.Namespaces;
using Skep.Leader.Scaling;
using Skep.Routes;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>
/// Keeps a deployer's writes within its project. It may use another project's network, volume, secret, config or hostname
/// only while one of its services does, which somebody with more rights must have allowed. Such a volume can be mounted
/// as it was given. Its record and its backups stay the owner's.
/// </summary>
/// <param name="state">That of the whole cluster.</param>
internal sealed class ProjectGuard(ClusterState state, Permit permit)
{
    private readonly ProjectScope _scope = new(permit.Project, permit.Namespace);

    private string Project => permit.Project;

    /// <summary>The present specs of the project's services. A previous spec may have what an admin has taken away.</summary>
    private List<ServiceSpec> Deployed => field ??=
        [.. state.Services.Values.Select(service => service.Spec).Where(spec => _scope.Owns(spec.Annotations))];

    /// <returns>Null if the write is allowed.</returns>
    public string? RefusalOf(IMessage request) => request switch
    {
        CreateServiceRequest create => OfService(present: null, create.Spec),
        UpdateServiceRequest update when state.Services.GetValueOrDefault(update.ServiceId) is { } service => OfStored(service.Spec.Annotations)
            ?? OfService(service.Spec, update.Rollback == UpdateServiceRequest.Types.Rollback.Previous ? service.PreviousSpec ?? update.Spec : update.Spec),
        RemoveServiceRequest remove => OfStored(state.Services.GetValueOrDefault(remove.ServiceId)?.Spec.Annotations),
        CreateNetworkRequest create => OfNew(create.Spec.Annotations)
            ?? (create.Spec.Ingress ? "an ingress network" : Reaches.Of(create.Spec).FirstOrDefault().What) switch { { } what => $"only admins can create {what}", _ => null },
        RemoveNetworkRequest remove => OfStored(state.Networks.GetValueOrDefault(remove.NetworkId)?.Spec.Annotations),
        CreateSecretRequest create => OfNew(create.Spec.Annotations),
        UpdateSecretRequest update => OfStored(state.Secrets.GetValueOrDefault(update.SecretId)?.Spec.Annotations) ?? OfNew(update.Spec.Annotations),
        RemoveSecretRequest remove => OfStored(state.Secrets.GetValueOrDefault(remove.SecretId)?.Spec.Annotations),
        CreateConfigRequest create => OfConfig(create.Spec.Annotations),
        UpdateConfigRequest update => OfStoredConfig(update.ConfigId) ?? OfConfig(update.Spec.Annotations),
        RemoveConfigRequest remove => OfStoredConfig(remove.ConfigId),
        _ => "that is not a part of a deployment",
    };

    private static string Short(Annotations annotations) => FullName.Short(annotations.Name);

    private string Foreign(string what) => $"{what} does not belong to the project {Project}";

    private string? OfStored(Annotations? stored) => stored is null || _scope.Owns(stored) ? null : Foreign(Short(stored));

    private string? OfStoredConfig(string id) => state.Configs.GetValueOrDefault(id)?.Spec.Annotations is { } stored && !IsOwnRecord(stored) ? OfStored(stored) : null;

    private string? OfConfig(Annotations config) => config.Label(RecordLabels.Kind) is null ? OfNew(config)
        : IsOwnRecord(config) ? OfLabels(config)
        : Foreign($"the record {Short(config)}");

    private string? OfNew(Annotations annotations, Annotations? present = null) =>
        !_scope.Owns(annotations) || !(Short(annotations) == (present is null ? null : Short(present)) || IsOwnName(Short(annotations))) || annotations.Label(RecordLabels.Kind) is not null
            ? $"{Foreign(Short(annotations))}, whose objects have its stack label, and names that begin with {Project}_"
            : OfLabels(annotations, present);

    private static string? OfLabels(Annotations annotations, Annotations? present = null) =>
        annotations.Labels.Except(present?.Labels ?? []).FirstOrDefault(label => Admission.IsForCluster(label.Key)).Key is { } label
            ? $"the label {label} affects the whole cluster"
            : null;

    private string? OfService(ServiceSpec? present, ServiceSpec spec)
    {
        if (OfNew(spec.Annotations, present?.Annotations) is { } refusal)
            return refusal;
        // In a namespace, the leader checks host access against its rules.
        if (permit.Namespace.Length == 0 && !Reaches.RunsTheSame(present, spec) && Reaches.Of(state, spec).FirstOrDefault().What is { } what)
            return $"only admins can create or change a service with {what}";
        // A one-off container outlives the deployment that takes something away from its service.
        var given = Deployed.FindAll(other => other == present || other.Annotations.Label(RecordLabels.RunProject) is null);
        var allowed = given.SelectMany(UsesOf).Select(use => use.Key).ToHashSet();
        if (UsesOf(spec).FirstOrDefault(use => !use.IsOwn && !allowed.Contains(use.Key)).Name is { } foreign)
            return $"{Foreign(foreign)}. An admin must make the first deployment that uses it";
        var conflict = WiderMount(given, spec) ?? ForeignBackup(present, spec) ?? NewFetch(given, spec)
            ?? RouteConflict(spec.Annotations);
        return conflict is null ? null : $"{conflict}. An admin must make the first such deployment";
    }

    /// <summary>The leader fetches URLs on its own host. In a namespace it refuses them, whoever sets them.</summary>
    private string? NewFetch(List<ServiceSpec> given, ServiceSpec spec)
    {
        var granted = given.SelectMany(other => ScalePolicy.FetchesOf(other.Annotations));
        var added = ScalePolicy.FetchesOf(spec.Annotations).Except(granted);
        return permit.Namespace.Length == 0 && added.FirstOrDefault().Label is { } label
            ? $"the label {label} makes the managers fetch a URL that no service of this project has now"
            : null;
    }

    private string? WiderMount(List<ServiceSpec> given, ServiceSpec spec)
    {
        static bool Covers(Mount granted, Mount wanted) => (wanted.Readonly || !granted.Readonly)
            && (granted.VolumeOptions?.Subpath is null or ""
                || granted.VolumeOptions.Subpath == wanted.VolumeOptions?.Subpath)
            // Without nocopy, the engine fills an empty volume from the image, also for a read-only mount.
            && (!granted.Readonly || granted.VolumeOptions?.Nocopy != true || wanted.VolumeOptions?.Nocopy == true);

        var grants = given.SelectMany(MountsOf).ToLookup(use => use.Volume, use => use.Mount);
        return MountsOf(spec)
            .Where(use => !IsOwnVolume(use.Volume) && !grants[use.Volume].Any(grant => Covers(grant, use.Mount)))
            .Select(use => $"{Foreign($"the volume {use.Volume}")}, "
                + $"and the mount at {use.Mount.Target} gives more access to it")
            .FirstOrDefault();
    }

    private string? ForeignBackup(ServiceSpec? present, ServiceSpec spec) =>
        ForeignBackupsOf([.. Deployed.Where(other => other != present), spec]).Except(ForeignBackupsOf(Deployed))
            .Select(backup => $"{Foreign($"the volume {backup.Volume}")}, and this x-backup would apply to it too")
            .FirstOrDefault();

    /// <summary>A backup takes in all volumes of its service, and those of every service that shares one of them.</summary>
    private IEnumerable<(string Volume, string Policy)> ForeignBackupsOf(List<ServiceSpec> services)
    {
        foreach (var service in services.Where(service => service.Annotations.Labels.Keys.Any(VolumeLabels.IsPolicy)))
        {
            var policy = string.Join('\0', service.Annotations.Labels.Where(label => VolumeLabels.IsPolicy(label.Key))
                .Select(label => $"{label.Key}={label.Value.Length}:{label.Value}").Order(StringComparer.Ordinal));
            var volumes = VolumesOf(service).ToHashSet();
            for (var known = 0; known < volumes.Count;)
            {
                known = volumes.Count;
                volumes.UnionWith(services.Select(VolumesOf).Where(volumes.Overlaps).SelectMany(shared => shared).ToList());
            }
            foreach (var volume in volumes.Where(volume => !IsOwnVolume(volume)))
                yield return (volume, policy);
        }
    }

    private string? RouteConflict(Annotations wanted)
    {
        if (!wanted.Labels.Keys.Any(RouteLabels.Matter))
            return null;
        static List<RoutedService> Routed(IEnumerable<Annotations> services) =>
            [.. services.Select(service => RoutedService.Of(Short(service), service.Labels)).OfType<RoutedService>()];
        var isOwn = state.Services.Values.Select(service => service.Spec.Annotations)
            .Where(service => service.Namespace == permit.Namespace).ToLookup(_scope.Owns);
        return new RouteClaims(Routed(isOwn[false]))
            .Conflict(Routed(isOwn[true]), Routed(isOwn[true].Where(service => service.Name != wanted.Name).Append(wanted)));
    }

    private IEnumerable<(string Key, string Name, bool IsOwn)> UsesOf(ServiceSpec spec)
    {
        var container = spec.Task?.Container ?? new();
        (string, string, bool) Stored(string kind, string id, Annotations? stored, bool isShared = false) =>
            (id, $"the {kind} {(stored is null ? id : Short(stored))}", isShared || _scope.Owns(stored));
        foreach (var use in container.Secrets)
            yield return Stored("secret", use.SecretId, state.Secrets.GetValueOrDefault(use.SecretId)?.Spec.Annotations);
        foreach (var use in container.Configs)
            yield return Stored("config", use.ConfigId, state.Configs.GetValueOrDefault(use.ConfigId)?.Spec.Annotations);
        foreach (var use in NetworkKinds.Of(spec))
        {
            var network = state.Networks.GetValueOrDefault(use.Target)?.Spec.Annotations;
            var isProxys = network?.Namespace == permit.Namespace && (Short(network) == EdgeNames.Network || Short(network) == EdgeNames.NetworkOf(Project));
            yield return Stored("network", use.Target, network, isProxys);
        }
        foreach (var volume in VolumesOf(spec))
            yield return ($"volume {volume}", $"the volume {volume}", IsOwnVolume(volume));
    }

    private IEnumerable<string> VolumesOf(ServiceSpec spec) => MountsOf(spec).Select(use => use.Volume);

    private IEnumerable<(string Volume, Mount Mount)> MountsOf(ServiceSpec spec) =>
        from mount in spec.Task?.Container?.Mounts ?? []
        where mount is { Type: Mount.Types.Type.Volume, Source.Length: > 0 }
        let source = permit.Namespace.Length > 0 && FullName.OwnerOfVolume(mount.Source) is var (space, inner) && space == permit.Namespace ? inner : mount.Source
        select (source.Replace("{{.Service.Name}}", Short(spec.Annotations), StringComparison.Ordinal), mount);

    /// <summary>A template could complete any name that begins as it does.</summary>
    private bool IsOwnVolume(string volume) => volume.Split("{{") is [var beginning, _, ..]
        ? IsOwnName(beginning) && !LongerProjects.Exists(other => other.StartsWith(beginning, StringComparison.Ordinal))
        : IsOwnName(volume);

    /// <summary>The names of the project shop_v2 begin with shop_ too.</summary>
    private bool IsOwnName(string name) =>
        name.StartsWith($"{Project}_", StringComparison.Ordinal) && !LongerProjects.Exists(other => name.StartsWith(other, StringComparison.Ordinal));

    /// <summary>The prefixes of the projects whose names begin with that of this one.</summary>
    private List<string> LongerProjects => field ??=
    [
        .. state.Services.Values.Select(service => service.Spec.Annotations).Concat(state.Configs.Values.Select(config => config.Spec.Annotations))
            .Where(annotations => annotations.Namespace == permit.Namespace).Select(ProjectScope.ProjectOf)
            .Where(other => other?.StartsWith($"{Project}_", StringComparison.Ordinal) == true).Distinct().Select(other => $"{other}_"),
    ];

    private bool IsOwnRecord(Annotations config)
    {
        var name = Short(config);
        return config.Namespace == permit.Namespace && config.Label(DockerLabels.Stack) is null && config.Label(RecordLabels.Kind) switch
        {
            RecordLabels.Release => config.Label(RecordLabels.Project) == Project && name.Split('.')[^1] is var suffix
                && suffix.StartsWith($"{RecordLabels.Release}-", StringComparison.Ordinal) && name == RecordLabels.NameOf(Project, suffix),
            RecordLabels.Volume => VolumeRecord.Parse(config.Labels) is { } record && record.ConfigName == name && IsOwnVolume(record.Volume),
            RecordLabels.Lease => name == RecordLabels.NameOf(Project, $"project.{RecordLabels.Lease}")
                || (name.EndsWith($".{RecordLabels.Volume}.{RecordLabels.Lease}", StringComparison.Ordinal) && IsOwnName(name))
                || Deployed.SelectMany(VolumesOf).Any(volume => name == RecordLabels.NameOf(volume, $"{RecordLabels.Volume}.{RecordLabels.Lease}")),
            _ => false,
        };
    }
}
