using Skep.Docker;
using Skep.Hosts;

namespace Skep.Cli.Hosts;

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

    /// <summary>The IDs and hostnames of the nodes that volume records name.</summary>
    public IReadOnlySet<string> DataNodes { get; init; } = new HashSet<string>();

    public Types.Node? NodeOf(string machine) => _byMachine[machine].MaxBy(node => node.Status.State == "ready");

    /// <summary>Whether a node has only what every node has, no service is tied to it, and no task is known to have left data on it.</summary>
    public bool IsEmpty(Types.Node node) => !DataNodes.Contains(node.ID) && !DataNodes.Contains(node.Description.Hostname)
        && node.ManagerStatus is null && !_named.Contains(node.ID) && !_named.Contains(node.Description.Hostname)
        && _byNode[node.ID].All(task => _everywhere.Contains(task.ServiceID)
        || ((task.Status.State is "complete" or "shutdown" or "failed" or "rejected" or "orphaned" || node.Status.State == "down") && task.Spec.ContainerSpec?.Mounts?.Exists(mount => mount.Type != "tmpfs" && !mount.ReadOnly) != true));

    /// <summary>The tasks for which the scheduler has found no node, and which a new machine of the group could take.</summary>
    public List<Types.Task> WaitingFor(MachineGroup group)
    {
        var sample = SampleOf(group)?.Description;
        var node = new NodeTraits("", "", Os: "linux", Architecture: sample?.Platform.Architecture ?? "x86_64", Labels: group.Labels, EngineLabels: sample?.Engine.Labels);
        var owner = group.Labels.GetValueOrDefault(Wire.FullName.Label, "");
        var foreign = services.Where(service => (Wire.FullName.NamespaceOf(service.Spec.Name) is var space && Owners.Contains(space) ? space : "") != owner).Select(service => service.ID).ToHashSet();
        return [.. _byNode[""].Where(task => !foreign.Contains(task.ServiceID) && task is { Status.State: "pending", DesiredState: not ("shutdown" or "remove") } && task.Status.Err.StartsWith("no suitable node", StringComparison.Ordinal)
            && VolumeWait.Parse(task.Status.Err) is null
            && Constraint.Match(Constraint.Of(task.Spec.Placement?.Constraints), node) && ShareOf(task, sample) <= 1)];
    }

    /// <summary>How many machines these tasks need at least. One, as long as the group's size is not known.</summary>
    public int MachinesFor(MachineGroup group, IEnumerable<Types.Task> waiting)
    {
        var sample = SampleOf(group)?.Description;
        return Math.Max(1, (int)Math.Ceiling(waiting.Sum(task => ShareOf(task, sample)) - 1e-9));
    }

    private static double ShareOf(Types.Task task, Types.NodeDescription? node) => task.Spec.Resources?.Reservations is { } reserved && node?.Resources is { NanoCPUs: > 0, MemoryBytes: > 0 } size
        ? Math.Max((double)reserved.NanoCPUs / size.NanoCPUs, (double)reserved.MemoryBytes / size.MemoryBytes) : 0;

    private Types.Node? SampleOf(MachineGroup group) => _byMachine.FirstOrDefault(machine => group.Has(machine.Key))?.First();
}
