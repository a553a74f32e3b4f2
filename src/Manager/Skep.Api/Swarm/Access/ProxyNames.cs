using Google.Protobuf;
using Skep.Leader.Allocation;
using Skep.Leader.Permissions;
using Skep.Routes;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>
/// Keeps a service without a project from taking a project's short name on the proxy's network. Nothing makes the running
/// tasks of that project prefer their own service, so this holds for admins too.
/// </summary>
internal static class ProxyNames
{
    /// <returns>Null if the request is allowed.</returns>
    public static ApiException? RefusalOf(ClusterState state, IMessage request)
    {
        if (Write.Of(state, request) is not { Wanted: ServiceSpec spec, IsRollback: false } write
            || ProjectScope.ProjectOf(spec.Annotations) is not null
            || UsesOf(state, spec).FirstOrDefault(use => use.Network == EdgeNames.Network) is not { } wanted)
            return null;
        var held = (write.Present is ServiceSpec present ? UsesOf(state, present) : [])
            .Where(use => use.Network == EdgeNames.Network).SelectMany(use => use.Names);
        var added = wanted.Names.Except(held).ToHashSet(StringComparer.OrdinalIgnoreCase);
        if (added.Count == 0)
            return null;

        // Of a client's networks that have the name, the one that engines ask first counts.
        var projects = state.Services.Values.Select(service => service.Spec)
            .Where(other => other.Annotations.Namespace == spec.Annotations.Namespace)
            .Where(other => other.Annotations.Labels.ContainsKey(DockerLabels.Stack))
            .SelectMany(other => UsesOf(state, other))
            .GroupBy(use => use.Project).Where(project => project.Any(use => added.Overlaps(use.Names)))
            .SelectMany(project => project.Order(NetworkUse.EngineOrder));
        var taken = NameCollision.Of([wanted, .. projects]).FirstOrDefault(found =>
            ReferenceEquals(found.Other, wanted) && added.Contains(found.Name) && !found.IsAvoided
            && NetworkUse.EngineOrder.Compare(wanted, found.Own) <= 0);
        return taken is null ? null : new(409,
            $"{taken.Client.Service} would reach {wanted.Service} instead of {taken.Own.Service} by the name {taken.Name}, on the "
            + $"network {EdgeNames.Network}. Choose another name, or deploy {taken.Own.Project} with x-isolate-routes: true");
    }

    private static IEnumerable<NetworkUse> UsesOf(ClusterState state, ServiceSpec spec) =>
        from use in NetworkKinds.Of(spec)
        let network = state.Networks.GetValueOrDefault(use.Target)?.Spec
        where network is not null
        let name = Tenant.Short(spec.Annotations)
        select new NetworkUse(name, name, spec.Annotations.Label(DockerLabels.Stack), Tenant.Short(network.Annotations), use.Aliases)
        {
            Hostname = spec.Task?.Container?.Hostname ?? "",
            Search = spec.Task?.Container?.DnsConfig?.Search ?? [],
            IsInternal = network.Internal,
        };
}
