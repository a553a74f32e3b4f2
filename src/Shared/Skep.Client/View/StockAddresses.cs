using Skep.Routes;
using Skep.View;

namespace Skep.Client.View;

/// <summary>Reads the addresses of services from the Docker API's lists, which all managers have.</summary>
public static class StockAddresses
{
    /// <param name="services">All of them, with their numbers of tasks.</param>
    public static async Task<Addresses> ReadAsync(DockerApi api, IReadOnlyList<Types.Service> services, CancellationToken cancellation) =>
        await (await ReaderAsync(api, services, cancellation))();

    /// <summary>For polling: each call of the result reads only the certificates and probes again.</summary>
    public static async Task<Func<Task<Addresses>>> ReaderAsync(
        DockerApi api, IReadOnlyList<Types.Service> services, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        var networks = await api.Networks.ListAsync(cancellation, Filter.Driver("overlay"));
        return async () => Of(services, networks, await ConfigsAsync(api, cancellation), DateTimeOffset.UtcNow);
    }

    /// <summary>Whether there are edges. Without them, labels of routes are for somebody else.</summary>
    public static bool HasEdges(IReadOnlyList<Types.Service> services) => services.Any(service => EdgeNames.IsEdges(service.Spec.Name));

    /// <summary>The configs in which the edges' control keeps what it knows.</summary>
    /// <remarks>An admin also sees those of namespaces, whose names have a suffix.</remarks>
    public static async Task<IReadOnlyList<Types.Config>> ConfigsAsync(DockerApi api, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        var configs = await api.Configs.ListAsync(cancellation, Filter.Name($"{EdgeNames.Stack}_"));
        return [.. configs.Where(config => !config.Spec.Name.Contains('@', StringComparison.Ordinal))];
    }

    internal static Addresses Of(IEnumerable<Types.Service> services, IEnumerable<Types.NetworkResource> networks, IEnumerable<Types.Config> configs, DateTimeOffset now)
    {
        var attached =
            from service in services
            let task = service.Spec.TaskTemplate
            let status = service.ServiceStatus
            select new AttachedService(
                new(service.ID, service.Spec.Name, service.Spec.Labels ?? [], IsReachable: false,
                    (long)(status?.RunningTasks ?? 0), (long)(status?.DesiredTasks ?? 0))
                {
                    Version = service.Version.Index,
                },
                (task.Networks ?? []).Select(network => network.Target));
        var names = networks.DistinctBy(network => network.Id).ToDictionary(network => network.Id, network => network.Name);
        return AttachedService.AddressesOf([.. attached], names, configs.Select(config => config.Spec.Labels), now);
    }
}
