namespace Skep.Leader.Orchestration;

/// <summary>Removes the tasks of removed services. The tasks are told to stop, and the reaper deletes them when they have stopped.</summary>
public sealed class RemovedServices : IRule
{
    private readonly Queue<string> _tasks = [];
    private readonly Queue<string> _services = [];

    public bool HasWork => _services.Count > 0 || _tasks.Count > 0;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        foreach (var serviceId in state.Tasks.ByService.Select(tasks => tasks.First().ServiceId).Except(state.Services.Keys))
            _services.Enqueue(serviceId);
    }

    public void Note(Change change)
    {
        if (change is ServiceChange { New: null } removed)
            _services.Enqueue(removed.Old!.Id);
    }

    public void Run(Turn turn)
    {
        while (_services.TryDequeue(out var serviceId))
        {
            foreach (var task in turn.State.Tasks.OfService(serviceId))
                _tasks.Enqueue(task.Id);
        }
        var batch = new TaskBatch(turn);
        while (!batch.Exhausted && _tasks.TryDequeue(out var taskId))
        {
            if (turn.State.Tasks.Find(taskId) is { } task)
                batch.SetDesired(task, Wire.TaskState.Remove);
        }
    }
}
