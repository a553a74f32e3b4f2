using System.Text.Json;
using Skep.Client;
using Skep.Docker;
using Skep.Docker.Json;

namespace Skep.Operations.Monitoring;

/// <summary>A cluster's points for InfluxDB, with the measurements, fields and tags of the Swarm2k experiments. Stock managers give the same.</summary>
public static class SwarmPoints
{
    /// <summary>A list of a million tasks takes this long over a slow connection.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public static async Task<IReadOnlyList<string>> ReadAsync(DockerApi api, DateTimeOffset time, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Limit);
        try
        {
            var nodes = await api.Nodes.ListAllAsync(limit.Token);
            var services = await api.Services.ListAsync(limit.Token);
            await using var tasks = await api.Tasks.OpenListAsync(limit.Token);
            return await MakeAsync(nodes, services, tasks, time, limit.Token);
        }
        catch (Exception e) when (e is JsonException or HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new CommandException($"the manager's task list is incomplete ({e.Message})");
        }
    }

    /// <param name="tasks">The list of tasks in JSON. It is not kept in memory, because 70,000 tasks have 100 MB.</param>
    internal static async Task<IReadOnlyList<string>> MakeAsync(IReadOnlyList<Types.Node> nodes, IReadOnlyList<Types.Service> services, Stream tasks, DateTimeOffset time, CancellationToken cancellation)
    {
        var hosts = nodes.ToDictionary(node => node.ID, node => node.Description.Hostname);
        var names = services.ToDictionary(service => service.ID, service => service.Spec.Name);
        var groups = new Dictionary<TaskGroup, long>();
        await foreach (var task in JsonSerializer.DeserializeAsyncEnumerable(tasks, GoJson.TypeOf<Types.Task>(), cancellation))
        {
            var group = new TaskGroup(names.GetValueOrDefault(task!.ServiceID, ""), hosts.GetValueOrDefault(task.NodeID, ""),
                task.Spec.ContainerSpec?.Image ?? "", task.Status.State.Name(), task.Status.Err);
            groups[group] = groups.GetValueOrDefault(group) + 1;
        }
        return
        [
            LineProtocol.Line("swarm", [], [("n_nodes", (long)nodes.Count), ("n_services", (long)services.Count), ("n_tasks", groups.Values.Sum())], time),
            .. nodes.Select(node => LineProtocol.Line("swarm_node", [("node_hostname", node.Description.Hostname), ("node_id", node.ID)], [("cpu_shares", node.Description.Resources.NanoCPUs), ("memory", node.Description.Resources.MemoryBytes)], time)),
            .. groups.Select(group => LineProtocol.Line("swarm_task", group.Key.Tags, [("n_tasks", group.Value)], time)),
            .. groups.GroupBy(group => group.Key.Status, group => group.Value).Select(status => LineProtocol.Line("swarm_task_status", [("status", status.Key)], [("n_tasks", status.Sum())], time)),
        ];
    }

    private readonly record struct TaskGroup(string Service, string Node, string Image, string Status, string Error)
    {
        public IEnumerable<(string, string)> Tags => [("err", Error), ("image", Image), ("node_name", Node), ("service_name", Service), ("status", Status)];
    }
}
