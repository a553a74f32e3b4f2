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

    /// <summary>
    /// The label that a node has as long as it is drained by skep and not by somebody else. Its value is the availability that the node had before, and gets back: at the end of
    /// the work, or by the next run when that one was cut off.
    /// </summary>
    public const string DrainedLabel = "skep.drained";

    /// <summary>The availability that a node had before skep drained it; null if skep did not.</summary>
    public string? Formerly => Availability == "drain" ? Labels.GetValueOrDefault(DrainedLabel) : null;

    /// <summary>The node's address, as the managers see it.</summary>
    public string Address { get; init; } = "";

    public string EngineVersion { get; init; } = "";

    /// <summary>What the managers say of a node that is not ready.</summary>
    public string Message { get; init; } = "";

    public static NodeFacts From(Types.Node node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return new NodeFacts(
            node.ID,
            node.Description.Hostname,
            node.Spec.Role == "manager" ? HostRole.Manager : HostRole.Worker,
            node.Spec.Availability is { Length: > 0 } availability ? availability : "active",
            node.Status.State == "ready",
            node.ManagerStatus?.Reachability,
            node.ManagerStatus?.Leader == true,
            node.Spec.Labels ?? [])
        {
            Address = node.Status.Addr,
            EngineVersion = node.Description.Engine.EngineVersion,
            Message = node.Status.Message,
        };
    }
}
