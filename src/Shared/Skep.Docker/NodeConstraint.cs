namespace Skep.Docker;

/// <summary>
/// Prints and parses the constraints that keep a service on a node, or off it. Managers ignore the spaces around the
/// operator, so Skep uses them to tell who has added a constraint, and may remove it. Specs store these spellings.
/// </summary>
public static class NodeConstraint
{
    private const string PinPrefix = "node.id==";

    /// <summary>Keeps a service with its data, or puts a job on its node.</summary>
    public static string Pin(string nodeId) => PinPrefix + nodeId;

    /// <summary>Keeps a task with its unprotected volumes until the deployment ends.</summary>
    public static string DeploymentHold(string nodeId) => $"node.id =={nodeId}";

    /// <summary>Makes tasks wait for their node until its drain ends.</summary>
    public static string DrainWait(string nodeId) => $"node.id == {nodeId}";

    /// <summary>The same for a service on several nodes, which have this label.</summary>
    public static string DrainWaitOnLabel(string label) => $"node.labels.{label} == true";

    /// <summary>Moves tasks off a node that is about to be drained.</summary>
    public static string DrainAvoid(string nodeId) => $"node.id != {nodeId}";

    public static string Exclude(string nodeId) => $"node.id!={nodeId}";

    /// <summary>What users write in their Compose files.</summary>
    public static string OnHost(string hostname) => $"node.hostname=={hostname}";

    /// <returns>The node's ID; null unless it is a <see cref="Pin"/>.</returns>
    public static string? PinnedBy(string constraint) =>
        constraint.StartsWith(PinPrefix, StringComparison.Ordinal) ? constraint[PinPrefix.Length..] : null;

    /// <returns>The one node that a constraint allows, whoever wrote it; null if it names none.</returns>
    public static (string Node, bool IsId)? Parse(string constraint) =>
        constraint.Split("==", StringSplitOptions.TrimEntries) is [var key, var node]
        && key.ToUpperInvariant() is ("NODE.ID" or "NODE.HOSTNAME") and var kind
            ? (node, kind == "NODE.ID")
            : null;

    /// <returns>The ID, or else the hostname, of the one node that these constraints allow; null if they name none.</returns>
    public static string? NodeIn(IEnumerable<string>? constraints) =>
        constraints?.Select(Parse).Where(named => named is not null).MaxBy(named => named!.Value.IsId)?.Node;
}
