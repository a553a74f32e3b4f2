using Skep.Docker;
using Skep.Leader.Affinity;

namespace Skep.Leader.Scheduling;

/// <summary>
/// Checks whether a node can take the tasks of one spec, and explains why none can. The order, the rules and the messages are those of SwarmKit's filter pipeline.
/// </summary>
internal sealed class NodeFilters
{
    private readonly List<Filter> _filters = [];

    public NodeDemand OfNode { get; }

    /// <param name="task">Any of the tasks. Tasks with the same spec and endpoint have the same requirements.</param>
    /// <param name="ofNode">The task's requirements for the node itself.</param>
    public NodeFilters(TaskRecord task, NodeDemand ofNode, ServiceAffinity? affinity = null)
    {
        var spec = task.Spec.Spec;
        OfNode = ofNode;
        if (ofNode.Pin?.Held is { } held)
            Add(Obstacle.Data, _ => false, _ => $"must wait until skep volume has {(held.IsHeld ? "copied" : "confirmed")} {held.Volume}");
        foreach (var record in ofNode.Pin?.Records.DistinctBy(record => record.NodeId) ?? [])
            Add(Obstacle.Data, node => node.Node.Id == record.NodeId, _ => $"does not have the data of volume {record.Volume}");
        Add(Obstacle.Constraints, node => node.Node.IsTrusted() || (ofNode.AllowsUntrusted && !node.Node.IsPending()),
            node => node.Node.IsPending() ? NodeObstacle.Unapproved : NodeObstacle.Untrusted);
        Add(Obstacle.NotReady, node => node.IsReady, node => node.WhyNotReady());
        if (ofNode.Owner is { } owner)
            Add(Obstacle.Constraints, node => node.Node.Owner == owner, node => node.Node.Owner.Length > 0 ? $"belongs to namespace {node.Node.Owner}" : "is a common node");
        if (ReservationsOf(spec) is { } reserved)
            AddTaken(Obstacle.Resources, node => node.HasEnough(reserved, ofNode) && node.HeldFor <= ofNode.Priority, node =>
                new(ObstacleKind.Resources, $"lacks {node.ShortfallOf(reserved, ofNode)}"));
        if (RequiredPlugins.Of(ofNode) is { } plugins)
            Add(Obstacle.Plugins, node => plugins.AreOn(node.Node), _ => $"lacks one of the plugins {plugins}");
        if (ofNode.Pin?.IsReplicated != true && Constraint.Of(spec.Placement?.Constraints) is { Count: > 0 } constraints)
            Add(Obstacle.Constraints, node => Constraint.AreMet(constraints, Eligibility.TraitsOf(node.Node, node.Role)),
                node => NodeObstacle.Of([.. constraints.Where(one => !one.Matches(Eligibility.TraitsOf(node.Node, node.Role)))]));
        if (spec.Placement?.Platforms is { Count: > 0 } platforms)
            Add(Obstacle.Platform, node => platforms.Any(p => Runs(node.Node.Description?.Platform, p)), node => $"has {node.Node.Description?.Platform?.Architecture}, and the image is for {string.Join(", ", platforms.Select(p => p.Architecture).Distinct())}");
        var ports = NodeLoad.HostPorts(task.Endpoint).ToArray();
        if (ports.Length > 0)
            AddTaken(Obstacle.Ports, node => !Array.Exists(ports, port => node.UsesHostPort(port, ofNode)), node =>
                PortsInUse([.. ports.Where(port => node.UsesHostPort(port, ofNode)).Select(port => (int)port.PublishedPort)]));
        int ReplicasOn(NodeLoad node) => node.TasksOf(task.ServiceId) + (ofNode.LastResort is null ? node.ReplacedOf(task.ServiceId) : 0);
        if (spec.Placement is { MaxReplicas: > 0 and var max })
            AddTaken(Obstacle.Replicas, node => (ulong)ReplicasOn(node) < max, _ =>
                new(ObstacleKind.MaxReplicas, $"has {max} of its tasks already, which is the limit"));
        // Cluster (CSI) volumes are not supported yet, so no task that mounts one can run.
        if (ofNode.ClusterVolume)
            Add(Obstacle.Volumes, _ => false, _ => "cannot have cluster volumes");
        if (affinity is not null)
            Add(Obstacle.Affinity, node => affinity.CostOn(node.Node).Violated == 0, node =>
                new NodeObstacle(ObstacleKind.Affinity, affinity.ObstacleOn(node.Node)));
    }

    /// <summary>Whether it matters what other tasks take of the nodes.</summary>
    public bool DependOnTasks => _filters.Exists(filter => filter.OfWhatIsTaken);

    /// <returns>Null if the spec reserves nothing.</returns>
    public static Wire.Resources? ReservationsOf(Wire.TaskSpec spec) =>
        spec.Resources?.Reservations is { } reserved and not { NanoCpus: 0, MemoryBytes: 0, Generic.Count: 0 } ? reserved : null;

    public bool Pass(NodeLoad node) => IsSuitable(node) && HasRoom(node);

    /// <summary>True if the node itself is suitable, regardless of other tasks.</summary>
    public bool IsSuitable(NodeLoad node) => PassAll(node, ofWhatIsTaken: false);

    /// <summary>True if other tasks leave enough of the node. Only this changes when a task is placed.</summary>
    public bool HasRoom(NodeLoad node) => PassAll(node, ofWhatIsTaken: true);

    /// <summary>Explains why none of these nodes is suitable, the most frequent reason first. Empty if there are no nodes.</summary>
    public string Explain(IReadOnlyCollection<NodeLoad> nodes)
    {
        var failures = new int[_filters.Count];
        foreach (var node in nodes)
        {
            if (_filters.FindIndex(filter => !filter.Check(node)) is >= 0 and var first)
                failures[first]++;
        }
        return string.Join("; ", _filters.Zip(failures).Where(f => f.Second > 0)
            .AggregateBy(f => f.First.Obstacle, 0, (sum, f) => sum + f.Second)
            .OrderByDescending(f => f.Value).Select(f => f.Key.On(f.Value)));
    }

    /// <summary>All that keeps the tasks from a node.</summary>
    public IReadOnlyList<NodeObstacle> ObstaclesOn(NodeLoad node) =>
        [.. _filters.Where(filter => !filter.Check(node)).Select(filter => filter.Describe(node))];

    private bool PassAll(NodeLoad node, bool ofWhatIsTaken)
    {
        foreach (var filter in _filters)
        {
            if (filter.OfWhatIsTaken == ofWhatIsTaken && !filter.Check(node))
                return false;
        }
        return true;
    }

    private static NodeObstacle PortsInUse(List<int> ports) =>
        new(ObstacleKind.HostPort, $"has port {string.Join(", ", ports)} in use") { Port = ports[0] };

    private void Add(Obstacle obstacle, Func<NodeLoad, bool> check, Func<NodeLoad, string> describe) =>
        Add(obstacle, check, node => new NodeObstacle(ObstacleKind.Other, describe(node)));

    private void Add(Obstacle obstacle, Func<NodeLoad, bool> check, Func<NodeLoad, NodeObstacle> describe) =>
        _filters.Add(new Filter(obstacle, check, describe, OfWhatIsTaken: false));

    private void AddTaken(Obstacle obstacle, Func<NodeLoad, bool> check, Func<NodeLoad, NodeObstacle> describe) =>
        _filters.Add(new Filter(obstacle, check, describe, OfWhatIsTaken: true));

    public static bool Runs(Wire.Platform? node, Wire.Platform image) =>
        node is not null
        && (image.Architecture.Length == 0 || Canonical(image.Architecture) == Canonical(node.Architecture))
        && (image.Os.Length == 0 || image.Os == node.Os);

    private static string Canonical(string architecture) => architecture switch
    {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        _ => architecture,
    };

    private sealed record Filter(Obstacle Obstacle, Func<NodeLoad, bool> Check, Func<NodeLoad, NodeObstacle> Describe,
        bool OfWhatIsTaken);
}
