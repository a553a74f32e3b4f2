using Skep.Leader.Orchestration;

namespace Skep.Leader.Reaping;

/// <summary>Marks the tasks of a node that has been down for a day as ORPHANED, so that their resources are free again. Such a node is not expected back.</summary>
/// <remarks>
/// The day begins with the node's last change, so a new leader continues the count. If the node changed while it was down (its labels, for example), a new leader
/// starts the day again.
/// </remarks>
public sealed class OrphanedTasks : IRule
{
    public static readonly TimeSpan DownTime = TimeSpan.FromHours(24);

    private readonly Dictionary<string, DateTimeOffset> _downSince = [];
    private readonly PriorityQueue<string, DateTimeOffset> _timers = new();
    private readonly Queue<string> _tasks = [];

    public bool HasWork => _tasks.Count > 0;

    public DateTimeOffset? NextDue => _timers.TryPeek(out _, out var due) ? due : null;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        foreach (var node in state.Nodes.Values)
            NoteNode(node);
    }

    public void Note(Change change)
    {
        if (change is not NodeChange node)
            return;
        if (node.New is null)
            _downSince.Remove(node.Old!.Id);
        else
            NoteNode(node.New);
    }

    public void Run(Turn turn)
    {
        while (_timers.TryPeek(out var nodeId, out var due) && due <= turn.Now)
        {
            _timers.Dequeue();
            // The node has returned, or has gone down again and has a newer timer.
            if (!_downSince.TryGetValue(nodeId, out var since) || since + DownTime != due)
                continue;
            _downSince.Remove(nodeId);
            foreach (var task in turn.State.Tasks.OnNode(nodeId))
                _tasks.Enqueue(task.Id);
        }
        var batch = new TaskBatch(turn);
        while (!batch.Exhausted && _tasks.TryDequeue(out var taskId))
        {
            if (turn.State.Tasks.Find(taskId) is { State: >= Wire.TaskState.Assigned and <= Wire.TaskState.Running } task)
                Orphan(batch, task);
        }
    }

    private static void Orphan(TaskBatch batch, TaskRecord task)
    {
        var status = task.Status.ToWire();
        status.State = Wire.TaskState.Orphaned;
        batch.SetStatus(task, status);
    }

    private void NoteNode(Wire.Node node)
    {
        if (!NodeStates.IsDown(node))
        {
            _downSince.Remove(node.Id);
            return;
        }
        var since = node.Meta.UpdatedAt.ToDateTimeOffset();
        if (_downSince.TryAdd(node.Id, since))
            _timers.Enqueue(node.Id, since + DownTime);
    }
}
