using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Skep.Compose.Model;
using Skep.Docker.Json;
using Skep.Routes;

namespace Skep.Compose;

/// <summary>Makes a swarm service of a Compose service.</summary>
internal static class ServiceTranslation
{
    public static WantedService Of(Project project, string key, IProjectFiles files, Findings findings, Dictionary<string, WantedFile> configs, IReadOnlyDictionary<string, string> configNames, IReadOnlyDictionary<string, string> secretNames)
    {
        var service = project.Services[key];
        if (service.Image is null)
            findings.Refuse($"services.{key}.build", "its image is only built here, and no node can pull it: name a registry in 'image', and push it with 'docker compose build --push'");
        var mounts = new MountTranslation(project, files, findings, configs);
        mounts.Add(key, service);
        var container = ContainerTranslation.Of(project.Name, key, service, findings);
        container.Mounts = mounts.Mounts.Count > 0 ? [.. mounts.Mounts] : null;
        container.Configs = [.. mounts.Configs, .. (service.Configs ?? []).Select(use => new ConfigReference { ConfigName = configNames[use.Source], File = TargetOf(use, "/") })];
        container.Secrets = [.. (service.Secrets ?? []).Select(use => new SecretReference { SecretName = secretNames[use.Source], File = TargetOf(use, "/run/secrets/") })];

        var ports = PortsOf(key, ClusterName.Of(project.Name, key), service, findings);
        // Proxies such as Traefik read the labels of services in a swarm, and those of containers elsewhere.
        var labels = Labels.Of(project.Name, new[] { service.Labels, service.Deploy?.Labels, service.SkepLabels }.SelectMany(some => some?.AsEnumerable() ?? []).GroupBy(label => label.Key).Select(label => label.Last()));
        var isJob = Labels.IsScheduled(labels) || IsJob(project, key, service);
        var spec = new ServiceSpec
        {
            Name = ClusterName.Of(project.Name, key),
            Labels = labels,
            Mode = ModeOf(service, isJob),
            EndpointSpec = ports.Count > 0 || service.Deploy?.EndpointMode is { Length: > 0 } ? new() { Mode = service.Deploy?.EndpointMode ?? "vip", Ports = ports } : null,
            TaskTemplate = new()
            {
                ContainerSpec = container,
                Networks = NetworkTranslation.AttachmentsOf(project, key, service, findings),
                RestartPolicy = RestartOf(service, isJob, Labels.IsScheduled(labels)),
                Resources = ResourcesOf(key, service, findings),
                Placement = PlacementOf(service),
                LogDriver = service.Logging?.Driver is { Length: > 0 } driver ? new() { Name = driver, Options = service.Logging.Options?.ToDictionary() } : null,
            },
        };
        if (service.Logging is { Driver: null or "", Options.Count: > 0 })
            findings.Note($"services.{key}.logging.options", "they need the driver beside them, such as 'driver: json-file'; without it each node logs as its engine is set");
        spec.Labels[Labels.Image] = container.Image;
        if (service.Addresses is { Count: > 0 } addresses)
            spec.Labels[RouteLabels.Ports] = string.Join(' ', addresses);
        if (!isJob)
        {
            // Where the old task holds what the new one needs, it must go first.
            var order = mounts.Data.Count > 0 || ports.Exists(port => port is { PublishMode: "host", PublishedPort: > 0 }) ? "stop-first" : "start-first";
            (spec.UpdateConfig, spec.RollbackConfig) = (UpdateOf(service.Deploy?.UpdateConfig, order, "rollback"), UpdateOf(service.Deploy?.RollbackConfig, order, "pause"));
        }
        spec.Labels[Labels.Version] = Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(spec, GoJson.TypeOf<ServiceSpec>())))[..16];
        return new WantedService(
            key, spec, StartOrder.Before(project, service), [.. mounts.Data.Distinct(StringComparer.Ordinal)])
        {
            AlwaysPulls = service.PullPolicy is { ValueKind: JsonValueKind.String } policy && policy.GetString() == "always",
        };
    }

    /// <summary>It ends by itself: somebody waits for that, or nobody wants it back.</summary>
    private static bool IsJob(Project project, string key, Model.Service service) =>
        service.Deploy?.Mode is "replicated-job" or "global-job" || StartOrder.IsAwaited(project, key)
            || service is { Restart: "no", Ports: null or { Count: 0 }, Deploy.RestartPolicy: null } or { Restart: "no", Ports: null or { Count: 0 }, Deploy: null };

    private static ServiceMode ModeOf(Model.Service service, bool isJob)
    {
        var count = service.Deploy?.Replicas ?? service.Scale ?? 1;
        return (service.Deploy?.Mode, isJob) switch
        {
            ("global" or "global-job", true) or ("global-job", false) => new() { GlobalJob = new() },
            ("replicated-job", _) or (_, true) => new() { ReplicatedJob = new() { MaxConcurrent = count, TotalCompletions = count } },
            ("global", _) => new() { Global = new() },
            _ => new() { Replicated = new() { Replicas = count } },
        };
    }

    private static RestartPolicy RestartOf(Model.Service service, bool isJob, bool isScheduled)
    {
        if (service.Deploy?.RestartPolicy is { } given)
            return new() { Condition = given.Condition ?? "any", Delay = ComposeValue.Duration(given.Delay), MaxAttempts = given.MaxAttempts, Window = ComposeValue.Duration(given.Window) };
        return service.Restart?.Split(':') switch
        {
            ["no"] => new() { Condition = "none" },
            ["on-failure", var most] => new() { Condition = "on-failure", MaxAttempts = ulong.Parse(most, CultureInfo.InvariantCulture) },
            ["on-failure"] => new() { Condition = "on-failure" },
            _ when isScheduled => new() { Condition = "on-failure", MaxAttempts = 3 },
            // As in Compose, a migration runs once.
            _ when isJob => new() { Condition = "none" },
            _ => new() { Condition = "any" },
        };
    }

    private static ResourceRequirements? ResourcesOf(string key, Model.Service service, Findings findings)
    {
        var (limits, reserved) = (service.Deploy?.Resources?.Limits, service.Deploy?.Resources?.Reservations);
        if (reserved?.Devices is { ValueKind: JsonValueKind.Array } devices && devices.GetArrayLength() > 0)
            findings.Refuse($"services.{key}.deploy.resources.reservations.devices", UnusedKeys.InsteadOfGpus);
        var requirements = new ResourceRequirements
        {
            Limits = new() { NanoCPUs = ComposeValue.Cpus(limits?.Cpus ?? service.Cpus), MemoryBytes = ComposeValue.Size(limits?.Memory ?? service.MemLimit) ?? 0, Pids = limits?.Pids ?? service.PidsLimit ?? 0 },
            Reservations = new() { NanoCPUs = ComposeValue.Cpus(reserved?.Cpus), MemoryBytes = ComposeValue.Size(reserved?.Memory ?? service.MemReservation) ?? 0, GenericResources = reserved?.GenericResources?.Select(CountOf).ToList() },
        };
        if (requirements.Limits is { NanoCPUs: 0, MemoryBytes: 0, Pids: <= 0 })
            requirements.Limits = null;
        if (requirements.Reservations is { NanoCPUs: 0, MemoryBytes: 0, GenericResources: null })
            requirements.Reservations = null;
        return requirements is { Limits: null, Reservations: null } ? null : requirements;
    }

    private static Docker.Types.GenericResource CountOf(Model.GenericResource wanted) => new() { DiscreteResourceSpec = new() { Kind = wanted.DiscreteResourceSpec?.Kind ?? "", Value = wanted.DiscreteResourceSpec?.Value ?? 0 } };

    private static Placement? PlacementOf(Model.Service service)
    {
        var given = service.Deploy?.Placement;
        var placement = new Placement
        {
            Constraints = given?.Constraints?.ToList(),
            Preferences = given?.Preferences?.Select(preference => new PlacementPreference { Spread = new() { SpreadDescriptor = preference.Spread ?? "" } }).ToList(),
            MaxReplicas = given?.MaxReplicasPerNode ?? 0,
            Platforms = service.Platform?.Split('/') is [var os, var processor, ..] ? [new() { OS = os, Architecture = processor }] : null,
        };
        return placement is { Constraints: null, Preferences: null, MaxReplicas: 0, Platforms: null } ? null : placement;
    }

    /// <param name="name">The service's name in the cluster.</param>
    private static List<PortConfig> PortsOf(string key, string name, Model.Service service, Findings findings)
    {
        var ports = new List<PortConfig>();
        // With the node's own network, the container's ports are open without a word.
        foreach (var port in service.NetworkMode == "host" ? [] : service.Ports ?? [])
        {
            if (port.HostIp is { Length: > 0 } address and not "0.0.0.0" and not "::")
            {
                findings.Note($"services.{key}.ports", $"{address}:{port.Published} is not opened, since a cluster would open it to everybody: 'skep port-forward {name} {port.Published}:{port.Target}' leads to it");
                continue;
            }
            var published = port.Published?.Split('-').Select(number => uint.Parse(number, CultureInfo.InvariantCulture)).ToList() ?? [];
            if (published.Count > 1)
                findings.Note($"services.{key}.ports", $"of {port.Published} it gets {published[0]}");
            ports.Add(new() { Protocol = port.Protocol, TargetPort = port.Target, PublishedPort = published.Count > 0 ? published[0] : 0, PublishMode = port.Mode is "host" ? "host" : "ingress" });
        }
        return ports;
    }

    private static UpdateConfig UpdateOf(DeployUpdate? given, string order, string onFailure) => new()
    {
        Parallelism = given?.Parallelism ?? 1,
        Delay = ComposeValue.Duration(given?.Delay) ?? 0,
        FailureAction = given?.FailureAction ?? onFailure,
        Monitor = ComposeValue.Duration(given?.Monitor) ?? 10_000_000_000,
        MaxFailureRatio = given?.MaxFailureRatio ?? 0,
        Order = given?.Order ?? order,
    };

    private static FileTarget TargetOf(FileUse use, string folder) => new()
    {
        Name = use.Target is { Length: > 0 } target ? target.StartsWith('/') && folder != "/" && target.StartsWith(folder, StringComparison.Ordinal) ? target[folder.Length..] : target : folder == "/" ? $"/{use.Source}" : use.Source,
        UID = use.Uid ?? "0",
        GID = use.Gid ?? "0",
        Mode = use.Mode is { Length: > 0 } mode ? Convert.ToUInt32(mode, 8) : 0x124, // 444
    };
}
