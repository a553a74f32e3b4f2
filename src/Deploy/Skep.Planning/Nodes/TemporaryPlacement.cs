using System.Globalization;
using Skep.Planning.Specs;

namespace Skep.Planning.Nodes;

/// <summary>
/// A constraint that a service has while Skep drains a node. Managers keep the tasks that meet a new constraint, so it
/// restarts no others. The service's labels say how to take it back, so that any later command can.
/// </summary>
public sealed record TemporaryPlacement(string Constraint)
{
    /// <summary>Of a service: the temporary constraints, separated by commas.</summary>
    public const string Label = "skep.drain.constraints";

    /// <summary>Of a service that waits on several nodes: its own max replicas per node, and how many the drained node had.</summary>
    private const string ReplicasLabel = "skep.drain.max-replicas";

    /// <summary>For <see cref="WaitOnNodes"/>: how many tasks the drained node has.</summary>
    public ulong TasksOnNode { get; init; }

    /// <summary>The nodes that need <see cref="NodeLabel"/>.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>Makes a rolling update replace the tasks on a node, in the service's own order.</summary>
    public static TemporaryPlacement Avoid(string nodeId) => new(NodeConstraint.DrainAvoid(nodeId));

    /// <summary>Makes the tasks of a service on one node wait for it.</summary>
    public static TemporaryPlacement WaitOn(string nodeId) => new(NodeConstraint.DrainWait(nodeId));

    /// <summary>The same for a service on several nodes. With one replica per node allowed, all others are full.</summary>
    public static TemporaryPlacement WaitOnNodes(string serviceId, IReadOnlyList<string> nodes, int tasksOnNode) =>
        new(NodeConstraint.DrainWaitOnLabel(NodeLabel(serviceId))) { Nodes = nodes, TasksOnNode = (ulong)tasksOnNode };

    public static string NodeLabel(string serviceId) => $"skep.drain.{serviceId}";

    public bool IsIn(ServiceSpec spec) => ListedIn(spec).Contains(Constraint);

    /// <summary>The placements by which a service waits for a node.</summary>
    public static IEnumerable<TemporaryPlacement> Of(Service service, Node node)
    {
        List<TemporaryPlacement> known = [WaitOn(node.ID)];
        var onNodes = WaitOnNodes(service.ID, [node.ID], tasksOnNode: 1);
        // An interrupted command may have lifted the constraint, and removed the label from only some nodes.
        if (node.Spec.Labels?.ContainsKey(NodeLabel(service.ID)) == true || !service.Spec.Constraints().Contains(onNodes.Constraint))
            known.Add(onNodes);
        return known.Where(placement => placement.IsIn(service.Spec));
    }

    public void AddTo(ServiceSpec spec)
    {
        if (spec.Constraints().Contains(Constraint))
            return;
        var (labels, placement) = (spec.Labels ??= [], spec.TaskTemplate.Placement ??= new());
        labels[Label] = string.Join(',', ListedIn(spec).Union([Constraint]));
        (placement.Constraints ??= []).Add(Constraint);
        if (Nodes.Count == 0)
            return;
        labels[ReplicasLabel] = string.Create(CultureInfo.InvariantCulture, $"{placement.MaxReplicas},{TasksOnNode}");
        placement.MaxReplicas = 1;
    }

    /// <summary>Whether the node that is back must be allowed more than one task first.</summary>
    public static bool NeedsRoom(ServiceSpec spec) => ReplicasIn(spec)?.OnNode > spec?.TaskTemplate.Placement?.MaxReplicas;

    public static void MakeRoom(ServiceSpec spec)
    {
        if (NeedsRoom(spec))
            spec.TaskTemplate.Placement!.MaxReplicas = ReplicasIn(spec)!.Value.OnNode;
    }

    /// <summary>Removes the constraint, and keeps the labels by which the rest is found.</summary>
    public void LiftFrom(ServiceSpec spec)
    {
        // A deployment may have replaced the placement meanwhile, and kept the labels.
        if (IsIn(spec) && spec.TaskTemplate.Placement is { } placement && placement.Constraints?.Remove(Constraint) == true
            && Nodes.Count > 0 && ReplicasIn(spec) is { } replicas)
            placement.MaxReplicas = replicas.Own;
    }

    public void RemoveFrom(ServiceSpec spec)
    {
        if (!IsIn(spec))
            return;
        LiftFrom(spec);
        var labels = spec.Labels!;
        if (Nodes.Count > 0)
            labels.Remove(ReplicasLabel);
        if (ListedIn(spec).Where(other => other != Constraint).ToList() is { Count: > 0 } others)
            labels[Label] = string.Join(',', others);
        else
            labels.Remove(Label);
    }

    private static string[] ListedIn(ServiceSpec spec) => spec?.Labels?.GetValueOrDefault(Label)?.Split(',') ?? [];

    private static (ulong Own, ulong OnNode)? ReplicasIn(ServiceSpec? spec) =>
        spec?.Labels?.GetValueOrDefault(ReplicasLabel)?.Split(',') is [var first, var second]
        && ulong.TryParse(first, CultureInfo.InvariantCulture, out var own)
        && ulong.TryParse(second, CultureInfo.InvariantCulture, out var onNode)
            ? (own, onNode)
            : null;
}
