using Skep.Routes;
using Skep.View;
using Skep.Wire;

namespace Skep.Api.Swarm.View;

/// <summary>Reads the routes of one reverse proxy from a committed state.</summary>
internal static class StateAddresses
{
    /// <param name="space">Empty for the objects without a namespace in their name.</param>
    public static Addresses Of(ClusterState state, string space, IEnumerable<ServiceRow> rows, DateTimeOffset now)
    {
        var networks = state.Networks.Values.Where(network => network.Spec.Annotations?.Namespace == space)
            .ToDictionary(network => network.Id, network => FullName.Short(network.Spec.Annotations.Name));
        var services =
            from row in rows
            where FullName.NamespaceOf(row.Name) == space
            let service = state.Services[row.Id]
            select new AttachedService(
                new(row.Id, FullName.Short(row.Name), row.Labels, IsReachable: false, row.Running, row.Wanted)
                {
                    Version = service.Meta?.Version?.Index ?? 0,
                },
                (service.Spec.Task?.Networks ?? []).Select(network => network.Target));
        var configs = state.Configs.Values.Select(config => config.Spec.Annotations)
            .Where(config => config.Namespace == space && config.Name.StartsWith(EdgeNames.Stack, StringComparison.Ordinal));
        return AttachedService.AddressesOf([.. services], networks, configs.Select(config => config.Labels), now);
    }
}
