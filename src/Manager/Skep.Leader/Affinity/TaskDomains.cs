using Skep.Docker;
using Skep.Wire;

namespace Skep.Leader.Affinity;

/// <summary>
/// Counts the tasks of services by domain: a node, or the nodes with one value of a label. It reads a service from the
/// state at first use, and follows <see cref="Count"/> from then on.
/// </summary>
/// <remarks>A service with a volume record is at that node, also while it is stopped. So no other service takes its place.</remarks>
internal sealed class TaskDomains(ClusterState state)
{
    private readonly Dictionary<string, Places> _services = [];

    /// <summary>The number of tasks that were read, as a measure of the work.</summary>
    public int TasksRead { get; private set; }

    public static bool IsPlaced(TaskRecord task) => task is { IsWanted: true, IsTerminal: false, State: >= Wire.TaskState.Assigned };

    public static string? DomainOf(AffinityRule rule, Node? node) => node is null ? null
        : rule.DomainOf(new(node.Id, "", Labels: node.Spec?.Annotations?.Labels, EngineLabels: node.Description?.Engine?.Labels));

    public bool IsAnywhere(Service service) => PlacesOf(service).Total > 0;

    public bool IsIn(Service service, AffinityRule rule, string domain)
    {
        var places = PlacesOf(service);
        if (!places.ByTopology.TryGetValue(rule.Topology, out var domains))
        {
            places.ByTopology[rule.Topology] = domains = (rule, []);
            foreach (var (nodeId, tasks) in places.ByNode)
                Add(domains, nodeId, tasks);
        }
        return domains.Tasks.GetValueOrDefault(domain) > 0;
    }

    /// <summary>Adds a task, or takes one away.</summary>
    /// <returns>Whether the service has entered or left a domain that somebody has asked about.</returns>
    public bool Count(Service service, string nodeId, int sign)
    {
        var places = PlacesOf(service);
        if (places.IsFixed)
            return false;
        places.Total += sign;
        places.ByNode[nodeId] = places.ByNode.GetValueOrDefault(nodeId) + sign;
        var hasChanged = false;
        foreach (var domains in places.ByTopology.Values)
            hasChanged |= Add(domains, nodeId, sign);
        return hasChanged;
    }

    private bool Add((AffinityRule Rule, Dictionary<string, int> Tasks) domains, string nodeId, int tasks)
    {
        if (DomainOf(domains.Rule, state.Nodes.GetValueOrDefault(nodeId)) is not { } domain)
            return false;
        var before = domains.Tasks.GetValueOrDefault(domain);
        domains.Tasks[domain] = before + tasks;
        return before == 0 || before + tasks == 0;
    }

    private Places PlacesOf(Service service)
    {
        if (_services.TryGetValue(service.Id, out var known))
            return known;
        if (DataSites.RecordedNodeOf(state, service) is { } node)
            return _services[service.Id] = new(new() { [node] = 1 }) { IsFixed = true };
        var tasks = state.Tasks.OfService(service.Id);
        TasksRead += tasks.Count;
        return _services[service.Id] = new(tasks.Where(IsPlaced).CountBy(task => task.NodeId).ToDictionary());
    }

    private sealed class Places(Dictionary<string, int> byNode)
    {
        public Dictionary<string, int> ByNode { get; } = byNode;

        public Dictionary<string, (AffinityRule Rule, Dictionary<string, int> Tasks)> ByTopology { get; } = [];

        public int Total { get; set; } = byNode.Values.Sum();

        public bool IsFixed { get; init; }
    }
}
