namespace Skep.Monitor.Agent;

/// <summary>The container of a swarm's task on this node.</summary>
/// <param name="TaskId">The id of the task.</param>
/// <param name="Slot">The number in the task's name; empty for a service with one task on every node.</param>
/// <param name="Pid">The first process as the host counts; 0 when the container does not run.</param>
internal sealed record TaskContainer(string Id, string TaskId, string Service, string Slot, int Pid, DateTimeOffset Created);

/// <summary>
/// Finds the containers of tasks in the list that the engine keeps of what its manager gave it (swarm/worker/tasks.db). The engine's socket would give all rights on the host, and its folder of containers their secrets.
/// </summary>
internal sealed class TaskContainers(string folder)
{
    private readonly string _file = Path.Combine(folder, "tasks.db");
    private IReadOnlyList<TaskContainer> _last = [];
    private DateTime _written;

    /// <exception cref="IOException">The list cannot be read.</exception>
    public IReadOnlyList<TaskContainer> Find()
    {
        var written = File.GetLastWriteTimeUtc(_file);
        if (written != _written)
            (_last, _written) = (Read(BoltFile.Open(_file)), written);
        return _last;
    }

    internal static IReadOnlyList<TaskContainer> Read(BoltFile list)
    {
        var found = new List<TaskContainer>();
        foreach (var (id, _, entry) in list.Root.Find("v1")?.Find("tasks")?.Entries ?? [])
        {
            if (entry is not { } item)
                continue;
            var status = Wire.TaskStatus.Parser.ParseFrom(item.Value("status").Span);
            if (status.Container is not { ContainerId.Length: > 0 } container)
                continue;
            var task = Wire.Task.Parser.ParseFrom(item.Value("data").Span);
            found.Add(new TaskContainer(
                container.ContainerId,
                id,
                Wire.FullName.Of(task.ServiceAnnotations?.Name ?? "", task.Annotations?.Labels.GetValueOrDefault(Wire.FullName.Label) ?? ""),
                task.Slot == 0 ? "" : task.Slot.ToString(CultureInfo.InvariantCulture),
                status.State == Wire.TaskState.Running ? container.Pid : 0,
                task.Meta.CreatedAt.ToDateTimeOffset()));
        }
        return found;
    }
}
