namespace Skep.Docker;

/// <summary>When so many nodes are silent that the cause is more likely a manager or the network.</summary>
public static class SilentNodes
{
    /// <summary>The start of the status message of a node that is not down yet, though it has lost its session.</summary>
    public const string MessagePrefix = "Node moved to \"unknown\" state";

    public static bool Includes(NodeState state, string message) =>
        state == NodeState.Unknown && message.StartsWith(MessagePrefix, StringComparison.Ordinal);

    public static bool Includes(Types.Node node) => Includes(node.Status.State, node.Status.Message);

    /// <summary>At least two, and at least a quarter.</summary>
    public static bool AreMany(int silent, int total) => silent >= 2 && 4 * silent >= total;

    /// <summary>At least two, and over 55%, the limit of Kubernetes' node controller.</summary>
    public static bool AreMost(int silent, int total) => silent >= 2 && 100L * silent > 55L * total;
}
