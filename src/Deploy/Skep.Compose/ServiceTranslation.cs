using System.Security.Cryptography;
using System.Text.Json;
using Skep.Compose.Model;
using Skep.Docker.Grants;
using Skep.Docker.Json;
using Skep.Routes;

namespace Skep.Compose;

/// <summary>Makes a swarm service of a Compose service.</summary>
internal static class ServiceTranslation
{
    /// <param name="isAwaited">Whether another service waits for its end.</param>
    public static WantedService Of(ServiceContext context, bool isAwaited)
    {
        var (project, key, service, findings) = (context.Project, context.Key, context.Service, context.Findings);
        if (service.Image is null)
            findings.Refuse($"services.{key}.build", "the image is only built locally, so no node can pull it. "
                + "Name a registry in 'image', and push it with 'docker compose build --push'");
        var container = ContainerTranslation.Of(context);
        var grant = GrantTranslation.Of(context);
        grant?.AddTo(container);
        var mounts = new MountTranslation(context, container);
        mounts.AddAll();
        var shipsFiles = container.Configs!.Count + container.Secrets!.Count + context.FileVolumes.Count > 0;
        FileUses.Add(context, container);

        var ports = PortsOf(context);
        // Proxies such as Traefik read the labels of services in a swarm, and those of containers elsewhere.
        var labels = Labels.Of(project.Name, new[] { service.Labels, service.Deploy?.Labels, service.SkepLabels }.SelectMany(some => some?.AsEnumerable() ?? []).GroupBy(label => label.Key).Select(label => label.Last()));
        var isCronJob = Labels.IsScheduled(labels) && RestartTranslation.IsCronJob(context);
        var isJob = isCronJob || RestartTranslation.IsJob(service, isAwaited);
        var spec = new ServiceSpec
        {
            Name = context.Name,
            Labels = labels,
            Mode = ModeOf(service, isJob),
            EndpointSpec = ports.Count > 0 || service.Deploy?.EndpointMode is { Length: > 0 } ? new() { Mode = service.Deploy?.EndpointMode ?? "vip", Ports = ports } : null,
            TaskTemplate = new()
            {
                ContainerSpec = container,
                Networks = NetworkTranslation.AttachmentsOf(project, key, service, findings),
                RestartPolicy = RestartTranslation.PolicyOf(context, isJob, isCronJob),
                Resources = ResourcesOf(key, service, findings),
                Placement = PlacementOf(service, grant),
                LogDriver = LogDriverOf(context),
            },
        };
        labels[Labels.Image] = container.Image;
        if (service.Addresses is { Count: > 0 } addresses)
            labels[RouteLabels.Ports] = string.Join(' ', addresses);
        RouteTranslation.AddTraefikPort(context, labels);
        if (shipsFiles && !context.IsLegacy && context.Owner != default)
            labels[Labels.FilesOwner] = ServiceForms.Format(context.Owner);
        ContainerAlias.Add(context, spec.TaskTemplate.Networks);
        OwnNames.Add(context, container, spec.TaskTemplate.Networks, isExposed: ports.Count > 0 || RouteLabels.IsRouted(labels));
        if (mounts.SharedPaths is [_, ..] paths)
            labels[Docker.MountStorage.Label] = string.Join(Docker.MountStorage.PathSeparator, paths);
        FolderBackups.AddLabel(project, container, labels);
        var holdsHost = grant is not null || ports.Exists(port => port is { PublishMode: "host", PublishedPort: > 0 });
        if (!isJob)
            AddUpdateOrder(context, spec, mounts, holdsHost);
        if (context.IsForUntrusted)
            RefuseWhatIsPrivate(context, container, mounts);
        if (container.Mounts is [])
            container.Mounts = null;
        return new WantedService(key, Versioned(spec), StartOrder.Before(project, service), context.IsForUntrusted ? [] : mounts.Data)
        {
            AlwaysPulls = service.PullPolicy is { ValueKind: JsonValueKind.String } policy && policy.GetString() == "always",
            RestartsAlways = RestartTranslation.RestartsAlways(context),
            RestartsWith = StartOrder.RestartsWith(service),
            Seeds = mounts.Seeds,
            Home = context.State.FromCompose.FirstOrDefault(data => container.Mounts?.Exists(mount => mount.Source == data.Source) == true)?.Node.Id,
        };
    }

    /// <summary>Adds <see cref="Labels.Version"/>.</summary>
    public static ServiceSpec Versioned(ServiceSpec spec)
    {
        spec.Labels![Labels.Version] = Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(spec, GoJson.TypeOf<ServiceSpec>())))[..16];
        return spec;
    }

    private static void RefuseWhatIsPrivate(ServiceContext context, ContainerSpec container, MountTranslation mounts)
    {
        var found = container.Secrets is [_, ..] ? "secrets"
            : container.Configs is [_, ..] || context.FileVolumes.Count > 0 ? "configs or files of the project"
            : mounts.Data is [var data, ..] ? $"data in volumes or host folders, such as {data}"
            : null;
        if (found is not null)
            context.Findings.Refuse($"services.{context.Key}", $"a service for untrusted nodes cannot have {found}");
    }

    /// <summary>Where the old task holds what the new one needs, it must go first.</summary>
    /// <param name="holdsHost">Whether it has a port of the host, or may have a device open.</param>
    private static void AddUpdateOrder(ServiceContext context, ServiceSpec spec, MountTranslation mounts, bool holdsHost)
    {
        var holdsData = mounts.Data.Count > 0 || holdsHost;
        var (update, rollback) = (context.Service.Deploy?.UpdateConfig, context.Service.Deploy?.RollbackConfig);
        // A service that is deployed keeps its order, unless its file asks for another.
        var stopsFirst = update?.Order is { } asked
            ? asked == "stop-first"
            : holdsData || context.State.Last(context.Name)?.UpdateConfig?.Order != "start-first";
        var isSingle = spec.Mode.Replicated?.Replicas <= 1 && !Labels.HasAutomaticReplicas(spec.Labels);
        var keepsVolumes = isSingle && stopsFirst && rollback?.Order != "start-first" && !context.IsForUntrusted;
        holdsData |= UnprotectedVolumes.Add(context, spec.TaskTemplate.ContainerSpec!, keepsVolumes);
        var isSoleWriter = isSingle && mounts.SharedWrites.Count > 0;
        var order = holdsData || isSoleWriter ? "stop-first" : "start-first";
        (spec.UpdateConfig, spec.RollbackConfig) = (UpdateOf(update, order, "rollback"), UpdateOf(rollback, order, "pause"));
        if (isSoleWriter)
            NoteSecondWriter(context, spec, mounts);
    }

    /// <summary>Engines cannot fence a node that is cut off.</summary>
    private static void NoteSecondWriter(ServiceContext context, ServiceSpec spec, MountTranslation mounts)
    {
        var sources = string.Join(", ", mounts.SharedWrites);
        if (spec.UpdateConfig!.Order == "start-first")
            context.Warn("deploy.update_config", $"with start-first, the old and the new task write to {sources} at the same time");
        context.Note("volumes", mounts.Data.Count > 0 || Docker.NodeConstraint.NodeIn(spec.TaskTemplate.Placement?.Constraints) is not null
            ? $"if its node is lost, {context.Key} waits for that node, although other nodes can mount {sources}"
            : $"if its node is lost, {context.Key} starts on another node. A node that is only cut off keeps its task, and then "
                + $"two tasks write to {sources}. To wait for the node instead, add the constraint node.hostname==NODE");
    }

    /// <summary>Options without a driver apply to the engine's default one.</summary>
    private static Driver? LogDriverOf(ServiceContext context)
    {
        if (context.Service.Logging is not { } logging || logging is { Driver: null or "", Options: not { Count: > 0 } })
            return null;
        if (logging.Driver is [_, ..] || context.Running is not { TaskTemplate.LogDriver: null })
            return new() { Name = logging.Driver ?? "", Options = logging.Options?.ToDictionary() };
        // Release 0.3.0 dropped such options, and an upgrade must restart nothing.
        context.Note("logging.options", "these options are ignored without a logging driver. "
            + "To apply them, name the driver, such as 'driver: json-file'");
        return null;
    }

    private static ServiceMode ModeOf(Model.Service service, bool isJob)
    {
        var count = service.Replicas;
        return (service.Deploy?.Mode, isJob) switch
        {
            ("global" or "global-job", true) or ("global-job", false) => new() { GlobalJob = new() },
            ("replicated-job", _) or (_, true) => new() { ReplicatedJob = new() { MaxConcurrent = count, TotalCompletions = count } },
            ("global", _) => new() { Global = new() },
            _ => new() { Replicated = new() { Replicas = count } },
        };
    }

    private static ResourceRequirements? ResourcesOf(string key, Model.Service service, Findings findings)
    {
        var (limits, reserved) = (service.Deploy?.Resources?.Limits, service.Deploy?.Resources?.Reservations);
        if (service.MemReservation is not null)
            findings.Note($"services.{key}.mem_reservation",
                "the scheduler reserves this memory on the node, but Docker does not apply it as a soft limit");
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

    private static Placement? PlacementOf(Model.Service service, HostGrant? grant)
    {
        var given = service.Deploy?.Placement;
        var placement = new Placement
        {
            Constraints = given?.Constraints?.ToList(),
            Preferences = given?.Preferences?.Select(preference => new PlacementPreference { Spread = new() { SpreadDescriptor = preference.Spread ?? "" } }).ToList(),
            MaxReplicas = given?.MaxReplicasPerNode ?? 0,
            Platforms = service.Platform?.Split('/') is [var os, var processor, ..] ? [new() { OS = os, Architecture = processor }] : null,
        };
        if (grant is not null)
            (placement.Constraints ??= []).AddRange(HostLabel.NeededBy(grant).Select(label => label.Constraint));
        return placement is { Constraints: null, Preferences: null, MaxReplicas: 0, Platforms: null } ? null : placement;
    }

    private static List<PortConfig> PortsOf(ServiceContext context)
    {
        var (key, name, service, findings) = (context.Key, context.Name, context.Service, context.Findings);
        var ports = new List<PortConfig>();
        // With the node's own network, the container's ports are open without a word.
        foreach (var port in service.NetworkMode == "host" ? [] : service.Ports ?? [])
        {
            if (port.HostIp is { Length: > 0 } address and not "0.0.0.0" and not "::")
            {
                findings.Note($"services.{key}.ports", $"{address}:{port.Published} is not published, "
                    + "because a cluster would publish it on all addresses. "
                    + $"To reach it from your machine: skep service port-forward {name} {port.Published}:{port.Target}");
                continue;
            }
            var published = port.Published?.Split('-', StringSplitOptions.RemoveEmptyEntries).Select(ComposeValue.Port).ToList() ?? [];
            if (published.Count > 1)
                findings.Note($"services.{key}.ports",
                    $"only port {published[0]} of the range {port.Published} is published");
            ports.Add(new() { Protocol = port.Protocol, TargetPort = port.Target, PublishedPort = published.Count > 0 ? published[0] : 0, PublishMode = port.Mode is "host" ? "host" : "ingress" });
        }
        static bool UsesMesh(List<PortConfig>? ports) => ports?.Exists(port => port.PublishMode != "host") == true;
        if (UsesMesh(ports) && !UsesMesh(context.Running?.EndpointSpec?.Ports))
        {
            context.Note("ports", "the server must listen on 0.0.0.0. It does not see its clients' IP addresses, unless you use "
                + "x-ports or mode: host");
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
}
