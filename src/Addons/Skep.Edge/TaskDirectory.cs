using System.Collections.Concurrent;
using Skep.Docker;

namespace Skep.Edge;

/// <summary>Answers the edges' questions about the tasks of a service. However many ask, the managers get few requests.</summary>
internal sealed class TaskDirectory(DockerApi api, TimeProvider time)
{
    private static readonly TimeSpan s_tasksAge = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_nodesAge = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, Cached<List<(string Node, string Address)>>> _tasks = new();
    private readonly Cached<Dictionary<string, string>> _sites = new();

    /// <summary>The routed services that have the name of another service's alias on one of their networks.</summary>
    public static List<string> Shadowed(IReadOnlyList<Types.Service> services, IReadOnlySet<string> routed)
    {
        var aliases = (
            from service in services
            from network in service.Spec.TaskTemplate.Networks ?? []
            from alias in network.Aliases ?? []
            where !alias.Equals(service.Spec.Name, StringComparison.OrdinalIgnoreCase)
            select (network.Target, alias.ToUpperInvariant())).ToHashSet();
        return
        [
            .. services.Select(service => service.Spec).Where(spec => routed.Contains(spec.Name))
                .Where(spec => spec.TaskTemplate.Networks?.Exists(network => aliases.Contains((network.Target, spec.Name.ToUpperInvariant()))) == true)
                .Select(spec => spec.Name).Order(StringComparer.Ordinal),
        ];
    }

    /// <param name="node">That of the edge that asks.</param>
    /// <exception cref="CommandException">The managers do not answer.</exception>
    public async Task<TaskPlaces> FindAsync(string serviceId, string node, bool isShadowed)
    {
        var sites = await _sites.GetAsync(ReadSitesAsync, s_nodesAge, time);
        var site = sites.GetValueOrDefault(node);
        if (site is null && !isShadowed)
            return new(null, []);
        var tasks = await _tasks.GetOrAdd(serviceId, _ => new()).GetAsync(() => ReadTasksAsync(serviceId), s_tasksAge, time);
        var near = tasks.Where(task => site is not null && sites.GetValueOrDefault(task.Node) == site);
        return new([.. tasks.Select(task => task.Address)], [.. near.Select(task => task.Address)]);
    }

    /// <summary>Forgets all other services.</summary>
    public void Keep(IEnumerable<string> serviceIds)
    {
        foreach (var id in _tasks.Keys.Except(serviceIds))
            _tasks.TryRemove(id, out _);
    }

    private async Task<Dictionary<string, string>> ReadSitesAsync() =>
        (await api.ListAsync<Types.Node>("/nodes", CancellationToken.None, ("node.label", AffinityRule.SiteLabel)))
            .ToDictionary(node => node.ID, node => node.Spec.Labels?.GetValueOrDefault(AffinityRule.SiteLabel) ?? "");

    private async Task<List<(string, string)>> ReadTasksAsync(string serviceId) =>
    [
        .. from task in await api.ListAsync<Types.Task>("/tasks", CancellationToken.None, ("service", serviceId), ("desired-state", "running"))
           from network in task.NetworksAttachments ?? []
           from address in network.Addresses ?? []
           select (task.NodeID, address.Split('/')[0]),
    ];

    private sealed class Cached<T>
    {
        private readonly Lock _lock = new();
        private Task<T>? _value;
        private long _readAt;

        public Task<T> GetAsync(Func<Task<T>> read, TimeSpan maxAge, TimeProvider time)
        {
            lock (_lock)
            {
                if (_value is null || (_value.IsCompleted && time.GetElapsedTime(_readAt) > (_value.IsCompletedSuccessfully ? maxAge : s_tasksAge)))
                    (_value, _readAt) = (read(), time.GetTimestamp());
                return _value;
            }
        }
    }
}
