namespace Skep.Api.Swarm.Events;

/// <summary>Applies the filters of /events to the cluster's events. The engine filters its own.</summary>
internal sealed class EventFilter(FilterArgs filters)
{
    // Each of these filters names an object by its id, its name, or the beginning of one. Events of other types do not match.
    private static readonly string[] Objects = ["daemon", "container", "plugin", "volume", "network", "image", "node", "service", "secret", "config"];

    public bool Matches(Types.EventMessage message) =>
        filters.Exact("event", message.Action)
        && filters.Exact("type", message.Type)
        && filters.Exact("scope", message.Scope)
        && filters.Labels("label", message.Actor.Attributes, anyIfEmpty: false)
        && Array.TrueForAll(Objects, o => filters.Prefix(o, message.Actor.ID) || filters.Prefix(o, message.Actor.Attributes.GetValueOrDefault("name", "")));
}
