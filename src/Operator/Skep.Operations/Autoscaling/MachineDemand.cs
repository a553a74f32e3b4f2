using Skep.Docker;
using Skep.Docker.Grants;
using Skep.Hosts;
using Skep.Planning.Nodes;

namespace Skep.Operations.Autoscaling;

/// <summary>What the tasks of a cluster want of its machines.</summary>
/// <param name="tasks">With those that have ended.</param>
internal sealed class MachineDemand(IReadOnlyList<Types.Node> nodes, IReadOnlyList<Types.Service> services, IReadOnlyList<Types.Task> tasks)
{
    private readonly HashSet<string> _everywhere = [.. services.Where(service => service.Spec.Mode is { Global: not null } or { GlobalJob: not null }).Select(service => service.ID)];
    private readonly ILookup<string, Types.Task> _byNode = tasks.ToLookup(task => task.NodeID);
    private readonly ILookup<string, Types.Node> _byMachine = nodes.ToLookup(node => NodeFacts.From(node).Machine ?? node.Description.Hostname);
    private readonly HashSet<string> _named = new(services.SelectMany(service => service.Spec.TaskTemplate.Placement?.Constraints ?? []).Select(constraint => constraint.Split("==")[^1].Trim()), StringComparer.OrdinalIgnoreCase);

    /// <summary>The namespaces that have nodes of their own.</summary>
    public IReadOnlySet<string> Owners { get; init; } = new HashSet<string>();

    /// <summary>By volume.</summary>
    public IReadOnlyDictionary<string, VolumeRecord> Records { get; init; } = new Dictionary<string, VolumeRecord>();

    private NodeAssessment Assessment => field ??= new(new(nodes, services, tasks) { Records = Records });

    public static async Task<MachineDemand> ReadAsync(Client.DockerApi api, ClusterSpec spec, CancellationToken cancellation) =>
        new(await api.Nodes.ListAsync(cancellation), await api.Services.ListAsync(cancellation), await api.Tasks.ListAsync(cancellation))
        {
            Owners = spec.Namespaces.Where(space => space.OwnNodes).Select(space => space.Name).ToHashSet(),
            Records = await new Stacks.Records.VolumeRecordStore(api).ReadAllAsync(cancellation),
        };

    public Types.Node? NodeOf(string machine) => _byMachine[machine].MaxBy(node => node.Status.State == NodeState.Ready);

    /// <summary>What the managers know of a node's data. What only its host or the registry can tell is asked before it is destroyed.</summary>
    public IEnumerable<LocalData> DataOn(Types.Node node) => Assessment.DataOn(node).Where(data => node.Status.State != NodeState.Ready
        || data is { Evidence: not DataEvidence.Possible, Kind: not DataKind.Images });

    /// <summary>Whether a node runs only what every node runs, no service is tied to it, and it is not known to have data.</summary>
    public bool IsEmpty(Types.Node node) =>
        _byNode[node.ID].All(task => _everywhere.Contains(task.ServiceID) || task.HasEnded() || node.Status.State == NodeState.Down)
        && ReasonToKeep(node) is null;

    /// <summary>Why a node's machine is needed, wherever its tasks might go; null if it is not.</summary>
    public string? ReasonToKeep(Types.Node node) => node.ManagerStatus is not null ? "it is a manager"
        : _named.Contains(node.ID) || _named.Contains(node.Description.Hostname) ? "a service's constraint names it"
        : DataOn(node).ToList() is [_, ..] data ? $"it has {string.Join(", ", data)}"
        : null;

    /// <summary>The tasks for which the scheduler has found no node, and which a new machine of the group could take.</summary>
    public List<Types.Task> WaitingFor(MachineGroup group)
    {
        var sample = SampleOf(group);
        var labels = group.Labels.UnionBy(HostLabelsOf(group, sample), label => label.Key).ToDictionary();
        var node = new NodeTraits("", "", Os: "linux", Architecture: sample?.Description.Platform.Architecture ?? "x86_64",
            Labels: labels, EngineLabels: sample?.Description.Engine.Labels);
        var owner = group.Labels.GetValueOrDefault(Wire.FullName.Label, "");
        var foreign = services.Where(service => (Wire.FullName.NamespaceOf(service.Spec.Name) is var space && Owners.Contains(space) ? space : "") != owner).Select(service => service.ID).ToHashSet();
        return [.. _byNode[""].Where(task => !foreign.Contains(task.ServiceID)
            && task is { Status.State: TaskState.Pending, DesiredState: not (TaskState.Shutdown or TaskState.Remove) }
            && task.Error() == TaskError.NoSuitableNode
            && VolumeWait.Parse(task.Status.Err) is null
            && !services.Any(service => service.ID == task.ServiceID && service.Spec.Name == BuiltInRegistry.Service)
            && Constraint.Match(Constraint.Of(task.Spec.Placement?.Constraints), node) && ShareOf(task, sample) <= 1)];
    }

    /// <summary>How many machines these tasks need at least. One, as long as the group's size is not known.</summary>
    public int MachinesFor(MachineGroup group, IReadOnlyList<Types.Task> waiting)
    {
        var sample = SampleOf(group);
        var spread = waiting.Where(task => task.Spec.Placement?.MaxReplicas > 0).GroupBy(task => task.ServiceID)
            .Select(replicas => (double)replicas.Count() / replicas.First().Spec.Placement!.MaxReplicas);
        return (int)Math.Ceiling(spread.Append(waiting.Sum(task => ShareOf(task, sample))).Append(1).Max() - 1e-9);
    }

    /// <summary>The part that a task takes of what global services leave of a machine.</summary>
    private double ShareOf(Types.Task task, Types.Node? node)
    {
        if (task.Spec.Resources?.Reservations is not { } reserved || node?.Description.Resources is not { NanoCPUs: > 0, MemoryBytes: > 0 } size)
            return 0;
        var taken = _byNode[node.ID].Where(other => _everywhere.Contains(other.ServiceID) && !other.HasEnded())
            .Select(other => other.Spec.Resources?.Reservations).ToList();
        return Math.Max(
            (double)reserved.NanoCPUs / Math.Max(1, size.NanoCPUs - taken.Sum(other => other?.NanoCPUs ?? 0)),
            (double)reserved.MemoryBytes / Math.Max(1, size.MemoryBytes - taken.Sum(other => other?.MemoryBytes ?? 0)));
    }

    /// <summary>A new machine will have the devices of the others in its group.</summary>
    private static IEnumerable<KeyValuePair<string, string>> HostLabelsOf(MachineGroup group, Types.Node? sample) => group.HasHostAccess
        ? [new(HostLabel.Wrapper.Name, HostLabel.Wrapper.Value), .. sample?.Spec.Labels?.Where(label => HostLabel.IsOne(label.Key)) ?? []]
        : [];

    private Types.Node? SampleOf(MachineGroup group) => _byMachine.FirstOrDefault(machine => group.Has(machine.Key))?.First();
}
