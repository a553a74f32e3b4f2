namespace Skep.Hosts;

/// <summary>What the managers say of one node.</summary>
/// <param name="Availability">active, pause or drain.</param>
/// <param name="Reachability">reachable or unreachable for a manager; null for a worker.</param>
public sealed record NodeFacts(string Id, string Hostname, HostRole Role, string Availability, bool IsReady, string? Reachability, bool IsLeader, IReadOnlyDictionary<string, string> Labels)
{
    /// <summary>The label with the host's name in cluster.yaml. Only nodes that have it are ever removed.</summary>
    public const string HostLabel = DockerLabels.Host;

    /// <summary>The host's name in cluster.yaml, from the node's label; null for a node without it.</summary>
    public string? Host => Labels.GetValueOrDefault(HostLabel);

    /// <summary>The label with the name of the machine, for nodes whose machines a group in cluster.yaml made.</summary>
    public const string MachineLabel = "skep.machine";

    /// <summary>See <see cref="HostSpec.Machine"/>.</summary>
    public string? Machine => Labels.GetValueOrDefault(MachineLabel);

    public const string DrainedLabel = DockerLabels.Drained;

    /// <summary>The availability that a node had before skep drained it; null if skep did not.</summary>
    public string? Formerly => Availability == "drain" || Labels.ContainsKey(SpareManagers.MaintenanceLabel)
        ? Labels.GetValueOrDefault(DrainedLabel)
        : null;

    /// <summary>See <see cref="DockerLabels.Emptying"/>.</summary>
    public bool IsEmptying => Availability == "pause" && Labels.ContainsKey(DockerLabels.Emptying);

    /// <summary>The node's address, as the managers see it.</summary>
    public string Address { get; init; } = "";

    public string EngineVersion { get; init; } = "";

    /// <summary>What the managers say of a node that is not ready.</summary>
    public string Message { get; init; } = "";

    /// <summary>Whether it has lost its session, but is not down yet.</summary>
    public bool IsSilent { get; init; }

    /// <summary>See <see cref="NodeTraits.NeededManagers"/>.</summary>
    public bool IsNeeded { get; init; }

    /// <summary>See <see cref="Planning.Nodes.NodeCost.HasData"/>. It is known only of nodes that a plan would take away.</summary>
    public bool HasData { get; init; }

    /// <summary>Whether it has joined in this run, so that its first tasks have no data worth keeping.</summary>
    public bool IsNew { get; init; }

    public static IReadOnlyList<NodeFacts> From(IReadOnlyList<Types.Node> nodes, IEnumerable<Types.Service> services)
    {
        var needed = NodeTraits.NeededManagers(nodes.Select(NodeTraits.Of), services.Select(service => service.Spec.Labels?.ContainsKey(DockerLabels.OnManagers) == true ? [Constraint.OnManager] : service.Spec.TaskTemplate.Placement?.Constraints));
        return [.. nodes.Select(node => From(node) with { IsNeeded = needed.Any(manager => manager.Id == node.ID) })];
    }

    public static NodeFacts From(Types.Node node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return new NodeFacts(
            node.ID,
            node.Description.Hostname,
            node.Spec.IsManager() ? HostRole.Manager : HostRole.Worker,
            node.Spec.Availability is { Length: > 0 } availability ? availability : "active",
            node.Status.State == NodeState.Ready,
            node.ManagerStatus?.Reachability,
            node.ManagerStatus?.Leader == true,
            node.Spec.Labels ?? [])
        {
            Address = node.Status.Addr,
            EngineVersion = node.Description.Engine.EngineVersion,
            Message = node.Status.Message,
            IsSilent = SilentNodes.Includes(node),
        };
    }
}
