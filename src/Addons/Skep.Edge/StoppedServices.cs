using Skep.Routes;

namespace Skep.Edge;

/// <summary>A routed service counts as stopped from when it is scaled to 0 until a task runs again.</summary>
internal sealed class StoppedServices(DockerApi api)
{
    private HashSet<string> _ids = [];

    /// <returns>Their IDs.</returns>
    public async Task<IReadOnlySet<string>> ReadAsync(IEnumerable<Types.Service> services, CancellationToken cancellation)
    {
        var byIsIdle = services.Where(service => RouteLabels.IsRouted(service.Spec.Labels))
            .ToLookup(service => service.Spec.Mode.Replicated?.Replicas == 0, service => service.ID);
        var starting = byIsIdle[false].Intersect(_ids).ToList();
        var tasks = await api.Tasks.ListAnyAsync(Filter.Service, starting, cancellation);
        return _ids = [.. byIsIdle[true], .. starting.Except(tasks.Where(task => task.IsRunning()).Select(task => task.ServiceID))];
    }
}
