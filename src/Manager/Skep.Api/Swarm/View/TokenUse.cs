using Skep.Leader.Trust;
using Skep.View;

namespace Skep.Api.Swarm.View;

/// <summary>Counts the nodes and running tasks of join tokens.</summary>
internal static class TokenUse
{
    /// <summary>The tokens that an admin has created and that have nodes, those with the most first.</summary>
    public static IEnumerable<TokenRow> Of(ClusterState state) => state.Nodes.Values
        .Where(node => node.Token.Length > 0 && node.Spec.Annotations?.Labels.ContainsKey(NodeTrust.TokenLabel) == true)
        .GroupBy(node => node.Token, (token, nodes) => Of(state, token, [.. nodes]))
        .OrderByDescending(row => row.Nodes).ThenBy(row => row.Name, StringComparer.Ordinal);

    public static TokenRow Of(ClusterState state, string token, List<Wire.Node> nodes)
    {
        var ready = nodes.FindAll(node => node.Status?.State == Wire.NodeStatus.Types.State.Ready && !node.IsPending());
        var running = ready.Sum(node => state.Tasks.OnNode(node.Id).LongCount(task => task.State == Wire.TaskState.Running));
        var isUntrusted = nodes.Exists(node => NodeTrust.IsUntrusted(node.Spec.Annotations?.Labels));
        return new(token, isUntrusted, nodes.Count, ready.Count, nodes.Count(node => node.IsPending()), running);
    }
}
