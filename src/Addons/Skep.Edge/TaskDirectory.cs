using System.Collections.Concurrent;
using Skep.Docker;

namespace Skep.Edge;

/// <summary>A task that should run.</summary>
internal sealed record RunningTask(string Id, string Node, IReadOnlyList<string> Addresses, bool HasStarted);

/// <summary>Answers the edges' questions about the tasks of a service. However many ask, the managers get few requests.</summary>
internal sealed class TaskDirectory(DockerApi api, TimeProvider time)
{
    private static readonly TimeSpan s_tasksAge = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_nodesAge = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, Cached<List<RunningTask>>> _tasks = new();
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
        var tasks = await OfAsync(serviceId, s_tasksAge);
        var near = tasks.Where(task => site is not null && sites.GetValueOrDefault(task.Node) == site);
        return new([.. tasks.SelectMany(task => task.Addresses)], [.. near.SelectMany(task => task.Addresses)]);
    }

    /// <param name="service">Its ID or name.</param>
    /// <exception cref="CommandException">The managers do not answer.</exception>
    public Task<List<RunningTask>> OfAsync(string service, TimeSpan maxAge) =>
        _tasks.GetOrAdd(service, _ => new()).GetAsync(() => ReadTasksAsync(service), maxAge, time);

    /// <summary>Forgets all other services.</summary>
    public void Keep(IEnumerable<string> serviceIds)
    {
        foreach (var id in _tasks.Keys.Except(serviceIds))
            _tasks.TryRemove(id, out _);
    }

    private async Task<Dictionary<string, string>> ReadSitesAsync() =>
        (await api.Nodes.ListAsync(CancellationToken.None, Filter.NodeLabel(AffinityRule.SiteLabel)))
            .ToDictionary(node => node.ID, node => node.Spec.Labels?.GetValueOrDefault(AffinityRule.SiteLabel) ?? "");

    private async Task<List<RunningTask>> ReadTasksAsync(string serviceId)
    {
        try
        {
            return
            [
                .. from task in await api.Tasks.ListAsync(CancellationToken.None, Filter.Service(serviceId), Filter.DesiredRunning)
                   let addresses = (task.NetworksAttachments ?? []).SelectMany(network => network.Addresses ?? [])
                       .Select(address => address.Split('/')[0])
                   select new RunningTask(task.ID, task.NodeID, [.. addresses], task.Status.State == TaskState.Running),
            ];
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            return []; // requests outlast a removed service
        }
    }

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
