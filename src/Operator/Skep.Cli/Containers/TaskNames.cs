using Skep.Client;
using Skep.Docker;

namespace Skep.Cli.Containers;

/// <summary>
/// The names of the tasks in a log, such as "web.2@node3". Only one task has the name of its slot: the newest when the log begins. The others have the beginning of their id
/// too. Tasks that begin while the log is followed are looked up when their first line comes.
/// </summary>
internal sealed class TaskNames
{
    private const int ShownOfId = 5;

    private readonly DockerApi _api;
    private readonly TaskChoice _service;
    private readonly HashSet<string> _taken = [];
    private readonly Dictionary<string, string> _tasks = [];
    private readonly Dictionary<string, string> _nodes = [];

    /// <param name="service">Its tasks, newest first.</param>
    public TaskNames(DockerApi api, TaskChoice service)
    {
        (_api, _service) = (api, service);
        foreach (var task in service.Tasks)
            _tasks[task.Id] = Name(task.Name, task.Id);
    }

    public async ValueTask<string> OfAsync(LogLine line, CancellationToken cancellation)
    {
        if (!_tasks.TryGetValue(line.TaskId, out var task))
            _tasks[line.TaskId] = task = Name(await LookUpAsync<Types.Task>($"/tasks/{line.TaskId}", found => found.NameIn(_service.ServiceName), $"{_service.ServiceName}.{line.TaskId}", cancellation), line.TaskId);
        if (!_nodes.TryGetValue(line.NodeId, out var node))
            _nodes[line.NodeId] = node = await LookUpAsync<Types.Node>($"/nodes/{line.NodeId}", found => found.Description.Hostname, line.NodeId, cancellation);
        return $"{task}@{node}";
    }

    private string Name(string ofSlot, string id) => _taken.Add(ofSlot) ? ofSlot : $"{ofSlot}.{id[..Math.Min(ShownOfId, id.Length)]}";

    private async Task<string> LookUpAsync<T>(string path, Func<T, string> name, string otherwise, CancellationToken cancellation)
    {
        try
        {
            return name(await _api.ReadAsync<T>(path, cancellation));
        }
        catch (CommandException)
        {
            // The task has been removed, so only its id is known.
            return otherwise;
        }
    }
}
