using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Docker.Grants;
using Skep.Docker.Json;
using Skep.Planning.Starting;

namespace Skep.Planning.Specs;

/// <summary>One setting of a service, under its name in a Compose file.</summary>
/// <param name="Value">Compared, and never printed: it may hold a password.</param>
/// <param name="Shown">What a plan may print; null to hide the value.</param>
/// <param name="RestartsTasks">Whether a change replaces the tasks.</param>
internal readonly record struct SpecField(string Value, string? Shown, bool RestartsTasks);

/// <summary>
/// Lists a spec's settings without defaults and without order, so that specs can be compared whoever wrote them:
/// docker stack deploy, an older skep, or a manager that filled in its defaults.
/// </summary>
/// <param name="networkNames">By network ID.</param>
/// <param name="formerFiles">See <see cref="ClusterFacts.FormerFiles"/>.</param>
internal sealed class SpecFields(
    IReadOnlyDictionary<string, string> networkNames, IReadOnlyDictionary<string, string> formerFiles)
{
    public const string Image = "image";
    public const string Replicas = "replicas";
    public const string Platform = "platform";
    public const string Ports = "ports";
    public const string EndpointMode = "endpoint_mode";

    private const long DefaultGracePeriod = 10_000_000_000;
    private const long DefaultRestartDelay = 5_000_000_000;
    private const ulong JobAttemptsOfFirstRelease = 3;

    private static readonly Dictionary<string, string> s_composeNames = new()
    {
        ["Command"] = "entrypoint",
        ["Args"] = "command",
        ["Dir"] = "working_dir",
        ["Groups"] = "group_add",
        ["Privileges"] = "security_opt",
        ["OpenStdin"] = "stdin_open",
        ["Hosts"] = "extra_hosts",
        ["DNSConfig"] = "dns",
        ["CapabilityAdd"] = "cap_add",
        ["CapabilityDrop"] = "cap_drop",
    };

    private readonly SortedDictionary<string, SpecField> _fields = new(StringComparer.Ordinal);

    public SortedDictionary<string, SpecField> Read(ServiceSpec spec)
    {
        var task = spec.TaskTemplate;
        foreach (var (name, value) in spec.Labels ?? [])
        {
            if (name is not (Labels.Version or Labels.Deployed or Labels.Image or AffinityRule.ScopeLabel))
                _fields[$"labels.{name}"] = new(value, null, RestartsTasks: false);
        }
        Show("mode", spec.ModeName(), restartsTasks: true);
        Show(Replicas, spec.Mode.ReplicatedJob?.TotalCompletions ?? spec.Replicas(), restartsTasks: false);
        Hide("update_config", Text(UpdateOf(spec.UpdateConfig)), restartsTasks: false);
        Hide("rollback_config", Text(UpdateOf(spec.RollbackConfig)), restartsTasks: false);
        AddEndpoint(spec.EndpointSpec ?? new());
        AddPlacement(task.Placement ?? new());
        AddRestartPolicy(task.RestartPolicy ?? new(), spec.IsJob());
        AddResources(task.Resources ?? new());
        AddContainer(StartPeriods.Declared(task.ContainerSpec ?? new()));
        Hide("logging", Text(task.LogDriver));
        foreach (var network in task.Networks ?? [])
        {
            var aliases = string.Join(' ', (network.Aliases ?? []).Order(StringComparer.Ordinal));
            Hide($"networks.{networkNames.GetValueOrDefault(network.Target, network.Target)}", $"aliases {aliases}");
        }
        return _fields;
    }

    private void AddContainer(ContainerSpec container)
    {
        Show(Image, container.Image, restartsTasks: true);
        foreach (var variable in container.Env ?? [])
            Hide($"environment.{variable.Split('=')[0]}", variable);
        foreach (var (name, value) in container.Labels ?? [])
            _fields[$"container_labels.{name}"] = new(value, null, RestartsTasks: true);
        foreach (var mount in container.Mounts ?? [])
            AddMount(mount);
        foreach (var config in container.Configs ?? [])
            AddFile($"configs./{config.File?.Name.TrimStart('/')}", config.ConfigName, config.File);
        foreach (var secret in container.Secrets ?? [])
            AddFile($"secrets.{secret.File?.Name}", secret.SecretName, secret.File);
        if (container.StopGracePeriod is { } gracePeriod and not DefaultGracePeriod)
            Show("stop_grace_period", GoDurationOf(gracePeriod), restartsTasks: true);

        if (HostGrant.Of(container) is { } grant)
        {
            foreach (var (key, value) in grant.Settings())
                Show(key, value, restartsTasks: true);
            container = ServiceSpecs.Copy(container);
            container.Sysctls!.Remove(HostGrant.Sysctl);
        }

        foreach (var (name, value) in JsonSerializer.SerializeToNode(container, GoJson.TypeOf<ContainerSpec>())!.AsObject())
        {
            if (name is not ("Image" or "Env" or "Labels" or "Mounts" or "Configs" or "Secrets" or "StopGracePeriod" or "Isolation"))
                Hide(s_composeNames.GetValueOrDefault(name) ?? JsonNamingPolicy.SnakeCaseLower.ConvertName(name),
                    Canonical(value));
        }
    }

    private void AddMount(Mount mount)
    {
        var subpath = mount.VolumeOptions?.Subpath is { Length: > 0 } folder ? $"/{folder}" : "";
        var shown = $"{(mount.Source.Length > 0 ? mount.Source : mount.Type)}{subpath}{(mount.ReadOnly ? ":ro" : "")}";
        var json = JsonSerializer.SerializeToNode(mount, GoJson.TypeOf<Mount>())!.AsObject();
        // Neither matters to a task that has its folder.
        if (json["BindOptions"] is JsonObject bind)
        {
            bind.Remove("CreateMountpoint");
            if ((string?)bind["Propagation"] == "rprivate")
                bind.Remove("Propagation");
        }
        _fields[$"volumes.{mount.Target}"] = new(Canonical(json), shown, RestartsTasks: true);
    }

    private void AddFile(string field, string name, FileTarget? file) =>
        Hide(field, $"{formerFiles.GetValueOrDefault(name, name)} {file?.UID}:{file?.GID} {file?.Mode}");

    private void AddEndpoint(EndpointSpec endpoint)
    {
        var ports =
            from port in endpoint.Ports ?? []
            let published = port.PublishedPort > 0 ? $"{port.PublishedPort}:" : ""
            select $"{published}{port.TargetPort}/{ServiceSpecs.ProtocolOf(port)}{(port.PublishMode == "host" ? " (host)" : "")}";
        Show(Ports, string.Join(", ", ports.Order(StringComparer.Ordinal)), restartsTasks: true);
        Show(EndpointMode, endpoint.Mode is "" or "vip" ? null : endpoint.Mode, restartsTasks: true);
    }

    /// <summary>Tasks stay when only the placement changes and their node still fits.</summary>
    private void AddPlacement(Placement placement)
    {
        var constraints = (placement.Constraints ?? [])
            .Select(text => Constraint.Of([text]) is [var parsed] ? parsed.ToString() : text)
            .Order(StringComparer.Ordinal)
            .ToLookup(text => Constraint.Of([text]) is [{ Label.HostLabel: not null }]);
        Show("placement.constraints", string.Join(", ", constraints[false]), restartsTasks: false);
        Hide("placement.host_access", string.Join(", ", constraints[true]), restartsTasks: false);
        var preferences = (placement.Preferences ?? []).Select(preference => preference.Spread?.SpreadDescriptor);
        Show("placement.preferences", string.Join(", ", preferences), restartsTasks: false);
        Show("placement.max_replicas_per_node", placement.MaxReplicas == 0 ? null : placement.MaxReplicas, restartsTasks: false);
        var platforms = (placement.Platforms ?? []).Select(platform => $"{platform.OS}/{platform.Architecture}");
        Show(Platform, string.Join(", ", platforms.Order(StringComparer.Ordinal)), restartsTasks: false);
    }

    private void AddRestartPolicy(RestartPolicy policy, bool isJob)
    {
        var (condition, attempts) = (policy.Condition is "" ? "any" : policy.Condition, policy.MaxAttempts ?? 0);
        // Release 0.2.0 gave jobs three retries. That difference alone must not run a migration again.
        if (isJob && (condition, attempts) == ("on-failure", JobAttemptsOfFirstRelease))
            (condition, attempts) = ("none", 0);
        Show("restart", $"{condition}{(attempts > 0 ? $":{attempts}" : "")}", restartsTasks: true);
        Show("restart_policy.delay", policy.Delay is { } delay and not DefaultRestartDelay ? GoDurationOf(delay) : null,
            restartsTasks: true);
        Show("restart_policy.window", policy.Window is > 0 and var window ? GoDurationOf(window) : null, restartsTasks: true);
    }

    private void AddResources(ResourceRequirements resources)
    {
        static double? Positive(long? amount, double unit) => amount > 0 ? amount / unit : null;
        static string? Megabytes(long? bytes) => bytes > 0 ? FormattableString.Invariant($"{Positive(bytes, 1 << 20)}M") : null;
        Show("resources.limits.cpus", Positive(resources.Limits?.NanoCPUs, 1e9), restartsTasks: true);
        Show("resources.limits.memory", Megabytes(resources.Limits?.MemoryBytes), restartsTasks: true);
        Show("resources.limits.pids", Positive(resources.Limits?.Pids, 1), restartsTasks: true);
        Show("resources.reservations.cpus", Positive(resources.Reservations?.NanoCPUs, 1e9), restartsTasks: true);
        Show("resources.reservations.memory", Megabytes(resources.Reservations?.MemoryBytes), restartsTasks: true);
        Hide("resources.reservations.generic_resources",
            string.Concat((resources.Reservations?.GenericResources ?? []).Select(Text)));
    }

    private static UpdateConfig UpdateOf(UpdateConfig? config) => new()
    {
        Parallelism = config?.Parallelism ?? 1,
        Delay = config?.Delay ?? 0,
        FailureAction = config?.FailureAction is { Length: > 0 } action ? action : "pause",
        Monitor = config?.Monitor is > 0 and var monitor ? monitor : DefaultRestartDelay,
        MaxFailureRatio = config?.MaxFailureRatio ?? 0,
        Order = config?.Order is { Length: > 0 } order ? order : "stop-first",
    };

    private void Show(string name, object? value, bool restartsTasks)
    {
        if (Convert.ToString(value, CultureInfo.InvariantCulture) is { Length: > 0 } text)
            _fields[name] = new(text, text, restartsTasks);
    }

    private void Hide(string name, string value, bool restartsTasks = true)
    {
        if (value.Length > 0)
            _fields[name] = new(value, null, restartsTasks);
    }

    private static string GoDurationOf(long nanoseconds) => FormattableString.Invariant($"{nanoseconds / 1e9}s");

    private static string Text<T>(T value) =>
        value is null ? "" : Canonical(JsonSerializer.SerializeToNode(value, GoJson.TypeOf<T>()));

    /// <returns>Empty for null, false, and objects that have nothing else.</returns>
    private static string Canonical(JsonNode? node)
    {
        if (node is JsonArray array)
            return array.Count == 0 ? "" : $"[{string.Join(',', array.Select(Canonical))}]";
        if (node is not JsonObject properties)
            return node is null || node.GetValueKind() == JsonValueKind.False ? "" : node.ToJsonString();
        var parts = properties
            .Select(property => (property.Key, Value: Canonical(property.Value)))
            .Where(property => property.Value.Length > 0)
            .Select(property => $"{property.Key}:{property.Value}")
            .Order(StringComparer.Ordinal);
        return string.Join(',', parts) is { Length: > 0 } text ? $"{{{text}}}" : "";
    }
}
