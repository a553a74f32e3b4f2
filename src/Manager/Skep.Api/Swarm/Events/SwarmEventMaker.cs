using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Skep.Api.Swarm.Conversion;

namespace Skep.Api.Swarm.Events;

/// <summary>Makes events from changes of the state, with stock's attributes. Tasks have no events.</summary>
internal static class SwarmEventMaker
{
    public static Types.EventMessage? Make(Change change, DateTimeOffset now) => change switch
    {
        NodeChange node => Make("node", node, now, NodeAttributes(node.Old, node.New)),
        ServiceChange service => Make("service", service, now, ServiceAttributes(service.Old, service.New)),
        NetworkChange network => Make("network", network, now, Named(network.Either.Spec.Annotations)),
        SecretChange secret => Make("secret", secret, now, Named(secret.Either.Spec.Annotations)),
        ConfigChange config => Make("config", config, now, Named(config.Either.Spec.Annotations)),
        _ => null,
    };

    /// <summary>Makes the event for a node whose role or whose manager's reachability has changed; null when neither has.</summary>
    public static Types.EventMessage? ManagerChanged(Wire.Node node, State.Manager? old, State.Manager? manager, DateTimeOffset now)
    {
        var attributes = NodeAttributes(null, node);
        var count = attributes.Count;
        Differ(attributes, "role", RoleOn(node, old), RoleOn(node, manager));
        if (old is { IsVoter: true } && manager is { IsVoter: true })
            Differ(attributes, "reachability", ReachabilityOf(old), ReachabilityOf(manager));
        return attributes.Count == count ? null : Message("node", "update", node.Id, Timestamp.FromDateTimeOffset(now), attributes);
    }

    private static string RoleOn(Wire.Node node, State.Manager? manager) =>
        SwarmRole.Of(manager is { IsMember: true } && manager.HostNodeId == node.Id).ToString();

    private static string ReachabilityOf(State.Manager manager) => manager.Unreachable ? "unreachable" : "reachable";

    private static Types.EventMessage Make<T>(string type, ObjectChange<T> change, DateTimeOffset now, Dictionary<string, string> attributes) where T : class, Wire.IVersioned
    {
        if (change.New is not { } shown)
            return Message(type, "remove", change.Either.Id, Timestamp.FromDateTimeOffset(now), attributes);
        return change.Old is null ? Message(type, "create", shown.Id, shown.Meta?.CreatedAt, attributes) : Message(type, "update", shown.Id, shown.Meta?.UpdatedAt, attributes);
    }

    private static Types.EventMessage Message(string type, string action, string id, Timestamp? time, Dictionary<string, string> attributes) => new()
    {
        Type = type,
        Action = action,
        Actor = new Types.EventActor { ID = id, Attributes = attributes },
        Scope = "swarm",
        Time = time?.Seconds ?? 0,
        TimeNano = ((time?.Seconds ?? 0) * 1_000_000_000) + (time?.Nanos ?? 0),
    };

    private static Dictionary<string, string> Named(Wire.Annotations? annotations) => new() { ["name"] = annotations?.Name ?? "" };

    private static Dictionary<string, string> NodeAttributes(Wire.Node? old, Wire.Node? node)
    {
        var shown = node ?? old!;
        var attributes = Named(shown.Spec?.Annotations);
        if (attributes["name"].Length == 0)
            attributes["name"] = shown.Description?.Hostname ?? "";
        if (old is null || node is null)
            return attributes;
        Differ(attributes, "availability", Words.Availability.Of(old.Spec?.Availability ?? default), Words.Availability.Of(node.Spec?.Availability ?? default));
        Differ(attributes, "role", Words.Role.Of(old.Role), Words.Role.Of(node.Role));
        Differ(attributes, "state", Words.NodeState.Of(old.Status?.State ?? default), Words.NodeState.Of(node.Status?.State ?? default));
        return attributes;
    }

    private static Dictionary<string, string> ServiceAttributes(Wire.Service? old, Wire.Service? service)
    {
        var attributes = Named((service ?? old!).Spec.Annotations);
        if (old is null || service is null)
            return attributes;
        if (old.Spec.Task?.Container is { } oldContainer && service.Spec.Task?.Container is { } container)
            Differ(attributes, "image", oldContainer.Image, container.Image);
        if (old.Spec.Replicated is { } oldReplicated && service.Spec.Replicated is { } replicated)
            Differ(attributes, "replicas", oldReplicated.Replicas.ToString(CultureInfo.InvariantCulture), replicated.Replicas.ToString(CultureInfo.InvariantCulture));
        if (service.UpdateStatus is { } status)
        {
            if (old.UpdateStatus is { } oldStatus)
                Differ(attributes, "updatestate", Words.UpdateState.Of(oldStatus.State), Words.UpdateState.Of(status.State));
            else
                attributes["updatestate.new"] = Words.UpdateState.Of(status.State);
        }
        return attributes;
    }

    private static void Differ(Dictionary<string, string> attributes, string what, string old, string now)
    {
        if (old == now)
            return;
        attributes[what + ".old"] = old;
        attributes[what + ".new"] = now;
    }
}
