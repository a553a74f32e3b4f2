using Skep.History;
using Skep.State.Namespaces;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>Events and entries of the history as a namespace sees them: those of its objects and its nodes, since it was made. For all others there is null.</summary>
internal static class NamespacePast
{
    /// <param name="state">That of the whole cluster.</param>
    public static Types.EventMessage? Of(ClusterState state, string space, Types.EventMessage message, string nodeOwner)
    {
        if (!state.Namespaces.TryGetValue(space, out var itself) || message.Time < itself.Meta.CreatedAt.Seconds)
            return null;
        if (message.Type == "node")
            return nodeOwner == state.NodeOwnerFor(space) ? message : null;
        var name = message.Actor.Attributes!["name"];
        return FullName.IsIn(name, space) ? message with { Actor = new() { ID = message.Actor.ID, Attributes = new(message.Actor.Attributes) { ["name"] = FullName.Short(name) } } } : null;
    }

    /// <param name="part">The state that the namespace sees.</param>
    public static Func<HistoryEntry, HistoryEntry?> Of(ClusterState part, string space)
    {
        var began = part.Namespaces[space].Meta.CreatedAt.ToDateTimeOffset();
        var nodes = part.Nodes.Values.Select(node => node.Description?.Hostname).ToHashSet();
        return whole => whole.At >= began && IsVisible(whole) && whole.Within(space) is var entry
            ? entry with { Name = Narrow(entry.Name)!, Service = Narrow(entry.Service), Why = Narrow(entry.Why) }
            : null;

        bool IsVisible(HistoryEntry entry) => entry.Kind switch
        {
            "node" => nodes.Contains(entry.Name),
            "namespace" => entry.Name == space,
            // A refused call can name an object of this namespace, and come from a user outside it.
            HistoryQuery.Requests => false,
            _ => FullName.IsIn(entry.Service ?? entry.Name, space),
        };

        string? Narrow(string? text) => text is null ? null : InnerNames.Narrow(text, space);
    }
}
