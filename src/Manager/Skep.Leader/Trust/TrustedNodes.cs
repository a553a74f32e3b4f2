using System.Net;
using Skep.Docker;
using Skep.Leader.Control;

namespace Skep.Leader.Trust;

/// <summary><see cref="NodeTrust"/> for the nodes of the state.</summary>
public static class TrustedNodes
{
    /// <summary>False if it is untrusted, or awaits approval.</summary>
    public static bool IsTrusted(this Wire.Node node) => NodeTrust.IsTrusted(node.Spec?.Annotations?.Labels);

    public static bool IsPending(this Wire.Node node) => NodeTrust.IsPending(node.Spec?.Annotations?.Labels);

    /// <summary>False for a node that was removed, too.</summary>
    public static bool Trusts(this ClusterState state, string nodeId) => state.Nodes.TryGetValue(nodeId, out var node) && node.IsTrusted();

    public static string? PublicAddressOf(Wire.Node? node) =>
        node?.Spec?.Annotations?.Labels.GetValueOrDefault(NodeTrust.PublicAddressLabel);

    /// <summary>The HOST:PORT at which untrusted nodes reach a manager.</summary>
    public static string PublicAddressOf(ClusterState state, State.Manager manager) =>
        ParseAddress(PublicAddressOf(state.Nodes.GetValueOrDefault(manager.HostNodeId))) switch
        {
            null => manager.Addr,
            { Port: > 0 } address => address.Authority,
            var address => address.Host + manager.Addr[manager.Addr.LastIndexOf(':')..],
        };

    /// <summary>Refuses an update of a node that would raise its trust.</summary>
    internal static void CheckUpdate(Wire.Node present, Wire.NodeSpec wanted, string name)
    {
        foreach (var label in NodeTrust.Labels)
        {
            var old = present.Spec.Annotations?.Labels.GetValueOrDefault(label);
            var value = wanted.Annotations?.Labels.GetValueOrDefault(label);
            if (old != value && (value is not null || present.Token.Length > 0))
            {
                throw Refusals.InvalidArgument($"the label {label} comes from a node's join token, and cannot be changed. "
                    + (label == NodeTrust.PendingLabel ? "See: skep node approve" : "Remove the node, and join it with another token"));
            }
        }
        if (present.IsPending() && wanted.Availability != present.Spec.Availability)
            throw Refusals.FailedPrecondition($"node {name} awaits approval. An admin can run: skep node approve {name}");
        if (!present.IsTrusted() && wanted.DesiredRole == Wire.NodeRole.Manager)
            throw Refusals.FailedPrecondition($"node {name} can't be promoted: it is untrusted, or awaits approval");
        if (wanted.Annotations?.Labels.GetValueOrDefault(NodeTrust.PublicAddressLabel) is { } address && ParseAddress(address) is null)
            throw Refusals.InvalidArgument($"the label {NodeTrust.PublicAddressLabel} must be HOST or HOST:PORT");
    }

    private static Uri? ParseAddress(string? text)
    {
        if (text is null)
            return null;
        var authority = text.Contains(':') && !text.StartsWith('[') && IPAddress.TryParse(text, out _) ? $"[{text}]" : text;
        return Uri.TryCreate($"tcp://{authority}", UriKind.Absolute, out var address)
            && address is { Host.Length: > 0, PathAndQuery: "/", UserInfo: "", Fragment: "" } ? address : null;
    }
}
