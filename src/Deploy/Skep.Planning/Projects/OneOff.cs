using Skep.Planning.Specs;

namespace Skep.Planning.Projects;

/// <summary>
/// The service behind skep run. Only tasks get secrets, configs and networks that are not attachable, so a plain
/// container would not do. It has no stack label, or a deployment would remove it.
/// </summary>
public static class OneOff
{
    public const string ProjectLabel = $"{RecordLabels.Prefix}run.project";

    /// <summary>The full name of the service that it is a copy of.</summary>
    public const string ServiceLabel = $"{RecordLabels.Prefix}run.service";

    private const int MaxServiceNameLength = 48;

    public static bool IsOneOff(this ServiceSpec spec) => spec?.Labels?.ContainsKey(ServiceLabel) == true;

    /// <summary>A single task like those of the service, which has none of their names, ports and labels.</summary>
    /// <param name="node">See <see cref="NodeFor"/>.</param>
    public static ServiceSpec SpecOf(ServiceSpec service, string id, string? node)
    {
        var task = ServiceSpecs.Copy(service.TaskTemplate);
        var container = task.ContainerSpec!;
        var names = (task.Networks ?? []).SelectMany(network => network.Aliases ?? []).Append(service.Name).ToHashSet();
        task.Networks?.ForEach(network => network.Aliases = null);
        // The service's name must resolve to the service, as in: skep run db psql -h db
        container.Hosts?.RemoveAll(entry => entry.Split(' ').Skip(1).Any(names.Contains));
        // Engines publish a hostname in DNS, and proxies find their backends by labels.
        (container.Hostname, container.Labels) = ("", null);
        (container.Healthcheck, container.TTY, container.OpenStdin) = (new() { Test = ["NONE"] }, false, false);
        foreach (var mount in container.Mounts ?? [])
        {
            mount.Source = mount.Source.Replace("{{.Service.Name}}", service.Name, StringComparison.Ordinal);
            if (mount.HasLabel(VolumeLabels.Unprotected))
                (mount.Source, mount.VolumeOptions) = ("", null);
        }

        // It must also start on a node that the service's own tasks have filled.
        if (task.Resources?.Reservations is { } reserved)
            (reserved.NanoCPUs, reserved.MemoryBytes) = (0, 0);
        task.Placement ??= new();
        task.Placement.MaxReplicas = 0;
        if (node is not null && service.PinnedNode() is null)
            (task.Placement.Constraints ??= []).Add(NodeConstraint.Pin(node));
        (task.RestartPolicy, task.ForceUpdate) = (new() { Condition = "none" }, 0);
        // The managers cannot read the logs of every driver.
        task.LogDriver = new() { Name = "json-file" };
        return new()
        {
            Name = $"{service.Name[..Math.Min(service.Name.Length, MaxServiceNameLength)]}-run-{id}",
            Labels = new() { [ProjectLabel] = service.Stack() ?? "", [ServiceLabel] = service.Name },
            TaskTemplate = task,
            // Stock managers leave the containers of a removed job behind.
            Mode = new() { Replicated = new() { Replicas = 1 } },
            EndpointSpec = new() { Mode = "dnsrr" },
        };
    }

    /// <summary>The node with the service's data, or else one that runs it and so has its image.</summary>
    /// <param name="preferred">The node that is easiest to reach.</param>
    /// <returns>Its ID; null if the scheduler may choose.</returns>
    public static string? NodeFor(
        ServiceSpec service, IEnumerable<SwarmTask> tasks, IReadOnlyDictionary<string, VolumeRecord> records,
        string preferred)
    {
        if (service.PinnedNode() is { } pinned)
            return pinned;
        var record = service.TaskTemplate.LocalVolumes().Select(records.GetValueOrDefault)
            .FirstOrDefault(found => found is not null);
        if (record is not null && !service.IsPerNode())
            return record.NodeId;
        return tasks.Where(task => task.IsRunning() || (HasData(service) && task.HasStarted()))
            .OrderByDescending(task => task.IsRunning())
            .ThenByDescending(task => task.IsRunning() && task.NodeID == preferred)
            .ThenByDescending(task => task.CreatedAt?.ToDateTimeOffset())
            .FirstOrDefault()?.NodeID;
    }

    /// <summary>What a container executes, by the engine's rules.</summary>
    /// <param name="entrypoint">The image's.</param>
    /// <param name="command">The image's.</param>
    public static IReadOnlyList<string> CommandOf(
        ContainerSpec container, IEnumerable<string> entrypoint, IEnumerable<string> command)
    {
        var arguments = container.Args ?? [];
        return container.Command switch
        {
            [""] => arguments,
            [_, ..] => [.. container.Command, .. arguments],
            _ => [.. entrypoint, .. arguments.Count > 0 ? arguments : command],
        };
    }

    private static bool HasData(ServiceSpec service) => Nodes.DataMounts.Of(service.TaskTemplate, service).Any(mount =>
        mount.Source.Length > 0 && !mount.HasLabel(VolumeLabels.Unprotected)
            && !mount.HasLabel(VolumeLabels.Files));
}
