namespace Skep.Api.Swarm.Conversion;

/// <summary>
/// Converts many tasks. The tasks of a service version share one spec, and thousands of tasks may share a network, so each spec and network is converted only once per
/// answer.
/// </summary>
internal sealed class TaskConversion(IReadOnlyDictionary<string, Wire.Network> networks)
{
    private static readonly Dictionary<string, string> NoLabels = [];

    private readonly Dictionary<TaskSpecRecord, Types.TaskSpec> _specs = [];
    private readonly Dictionary<string, Types.Network> _networks = [];

    /// <summary>Copies the networks' references from the state, so that tasks can be converted without the store's lock.</summary>
    public static TaskConversion Of(ClusterState state) => new(new Dictionary<string, Wire.Network>(state.Networks));

    public Types.Task ToApi(TaskRecord task) => new()
    {
        ID = task.Id,
        Version = new Types.ObjectVersion { Index = task.Version },
        CreatedAt = SwarmTime.ToWire(task.CreatedAt),
        UpdatedAt = SwarmTime.ToWire(task.UpdatedAt),
        Labels = NoLabels,
        Spec = SpecOf(task.Spec),
        ServiceID = task.ServiceId,
        Slot = (long)task.ShownSlot,
        NodeID = task.NodeId,
        Status = ToApi(task.Status.ToWire()),
        DesiredState = task.DesiredState.ToApi(),
        NetworksAttachments = task.Attachments.Count == 0
            ? null
            : [.. task.Attachments.Select(a => new Types.NetworkAttachment { Network = NetworkOf(a.NetworkId), Addresses = a.Addresses.ToApi() })],
        GenericResources = task.GenericResources.ToApi(),
        JobIteration = task.Spec.JobIteration is { } iteration ? new Types.ObjectVersion { Index = iteration } : null,
    };

    private static Types.TaskStatus ToApi(Wire.TaskStatus status) => new()
    {
        Timestamp = status.Timestamp,
        State = status.State.ToApi(),
        Message = status.Message,
        Err = status.Err,
        ContainerStatus = status.Container is { } container
            ? new Types.ContainerStatus { ContainerID = container.ContainerId, PID = container.Pid, ExitCode = container.ExitCode }
            : null,
        PortStatus = new Types.PortStatus { Ports = status.PortStatus?.Ports.ToApi() },
    };

    private Types.TaskSpec SpecOf(TaskSpecRecord spec)
    {
        if (!_specs.TryGetValue(spec, out var converted))
            _specs[spec] = converted = spec.Spec.ToApi();
        return converted;
    }

    private Types.Network NetworkOf(string id)
    {
        if (!_networks.TryGetValue(id, out var converted))
            _networks[id] = converted = networks.TryGetValue(id, out var network) ? network.ToApi() : new Types.Network { ID = id };
        return converted;
    }
}
