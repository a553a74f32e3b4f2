using Skep.Planning;
using Skep.Planning.Nodes;
using Skep.Planning.Specs;

namespace Skep.Volumes.Moving;

/// <summary>Finds the services that wait for a lost node, and have no volume that a recovery could bring back.</summary>
internal static class WaitingServices
{
    /// <summary>The services that want tasks, and whose constraints name one node.</summary>
    public static IEnumerable<(Types.Service Service, string Node)> Pinned(IEnumerable<Types.Service> services) =>
        from service in services
        let spec = service.Spec
        where spec.Replicas() > 0 && (!spec.IsJob() || Labels.IsScheduled(spec.Labels)) && !VolumeLabels.IsSkeps(spec.Labels)
        let node = NodeConstraint.NodeIn(spec.Constraints())
        where node is not null
        select (service, node);

    /// <returns>For each, why it waits and what helps.</returns>
    public static IEnumerable<string> On(Types.Node lost, Types.Node? rejoined, IEnumerable<Types.Service> services) =>
        from pin in Pinned(services)
        where pin.Node == lost.ID || (rejoined is null && pin.Node == lost.Description.Hostname)
        select $"{pin.Service.Spec.Name} keeps waiting for {lost.Description.Hostname}. {RemedyFor(pin.Service.Spec, rejoined)}";

    private static string RemedyFor(Types.ServiceSpec spec, Types.Node? rejoined)
    {
        var node = NodeConstraint.NodeIn(spec.Constraints());
        var pin = spec.Constraints().First(constraint => NodeConstraint.Parse(constraint)?.Node == node);
        var unpin = $"docker service update --constraint-rm '{pin}'";
        if (rejoined is not null)
            return $"To use the host under its new ID: {unpin} --constraint-add {NodeConstraint.Pin(rejoined.ID)} {spec.Name}";
        var paths = DataMounts.Of(spec.TaskTemplate, spec).Where(mount => mount.Type == "bind").Select(mount => mount.Source).ToList();
        if (paths.Count == 0)
            return $"To let it run elsewhere: {unpin} {spec.Name}";
        var flags = string.Join(' ', paths.Select(path => $"{PlanOptions.AbandonOption} {path}"));
        return $"Its bind mount {string.Join(", ", paths)} is in no backup. To start without that data"
            + $"{(spec.PinnedNode() is null ? $", remove the constraint {pin}, and run" : "")}: skep deploy {flags}";
    }
}
