using Skep.Client;
using Skep.Docker;

namespace Skep.Operations.Containers;

/// <summary>
/// The names of the tasks in a log, such as "web.2@node3". Only one task has the name of its slot: the newest when the log begins. The others have the beginning of their id
/// too. Tasks that begin while the log is followed are looked up when their first line comes.
/// </summary>
public sealed class TaskNames
{
    private const int ShownOfId = 5;

    private readonly DockerApi _api;
    private readonly TaskChoice _service;
    private readonly string? _shortName;
    private readonly HashSet<string> _taken = [];
    private readonly Dictionary<string, string> _tasks = [];
    private readonly Dictionary<string, string> _nodes = [];

    /// <param name="service">Its tasks, newest first.</param>
    /// <param name="shortName">The service's name in its project; null for full names.</param>
    public TaskNames(DockerApi api, TaskChoice service, string? shortName = null)
    {
        (_api, _service, _shortName) = (api, service, shortName);
        foreach (var task in service.Tasks.OrderByDescending(task => shortName is not null && task.IsRunning))
            _tasks[task.Id] = Name(task.Name, task.Id);
    }

    public async ValueTask<string> OfAsync(LogLine line, CancellationToken cancellation)
    {
        if (!_tasks.TryGetValue(line.TaskId, out var task))
        {
            var name = (await TryAsync(_api.Tasks.GetAsync(line.TaskId, cancellation)))?.NameIn(_service.ServiceName);
            _tasks[line.TaskId] = task = Name(name ?? $"{_service.ServiceName}.{line.TaskId}", line.TaskId);
        }
        if (!_nodes.TryGetValue(line.NodeId, out var node))
        {
            var hostname = (await TryAsync(_api.Nodes.GetAsync(line.NodeId, cancellation)))?.Description.Hostname;
            _nodes[line.NodeId] = node = hostname ?? line.NodeId;
        }
        return $"{task}@{node}";
    }

    private string Name(string ofSlot, string id)
    {
        // Jobs and global services have a node's ID in the place of a slot.
        var name = _shortName is null ? ofSlot : int.TryParse(ofSlot.Split('.')[^1], out var slot) ? $"{_shortName}.{slot}" : _shortName;
        return _taken.Add(ofSlot) ? name : $"{name}.{id[..Math.Min(ShownOfId, id.Length)]}";
    }

    private static async Task<T?> TryAsync<T>(Task<T> request)
        where T : class
    {
        try
        {
            return await request;
        }
        catch (CommandException)
        {
            // The task has been removed, so only its id is known.
            return null;
        }
    }
}
