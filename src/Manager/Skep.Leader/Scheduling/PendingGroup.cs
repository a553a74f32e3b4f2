namespace Skep.Leader.Scheduling;

/// <summary>Identifies pending tasks that are alike for the scheduler: they have the same spec and use the same host ports.</summary>
internal readonly record struct GroupKey(TaskSpecRecord Spec, string HostPorts)
{
    public static GroupKey Of(TaskRecord task) =>
        new(task.Spec, task.Endpoint is not { Ports.Count: > 0 } ? "" : string.Join(',', NodeLoad.HostPorts(task.Endpoint).Select(p => $"{p.PublishedPort}/{p.Protocol}")));
}

/// <summary>Pending tasks that are alike, oldest first.</summary>
/// <param name="sample">Any of the tasks, to find what they require of a node.</param>
internal sealed class PendingGroup(GroupKey key, TaskRecord sample)
{
    private readonly Queue<string> _tasks = [];
    private HashSet<string>? _left; // still in the queue, although they no longer wait
    private string _explanation = "";
    private int _explained; // how many tasks at the head of the queue are known not to need _explanation

    public GroupKey Key { get; } = key;

    public TaskRecord Sample { get; } = sample;

    /// <summary>True if the group waits to be tried. Otherwise no node could take its tasks at the last attempt.</summary>
    public bool IsQueued { get; set; }

    /// <summary>Before this time, waiting tasks that already have an explanation get no new one.</summary>
    public DateTimeOffset ExplainAgainAt { get; set; }

    /// <summary>The ranking of the nodes for these tasks. It is kept between turns while it is valid, because a burst is placed over many turns.</summary>
    public Ranking? Ranking { get; set; }

    /// <summary>True if the tasks are so few that they go before others and are not worth a check of all nodes.</summary>
    public bool IsSmall => Count <= SmallServices.MaxTasks;

    public int Count => _tasks.Count - (_left?.Count ?? 0);

    public int Priority { get; set; }

    /// <summary>The id of the task that has waited longest; null if none waits.</summary>
    public string? First
    {
        get
        {
            while (_tasks.TryPeek(out var id))
            {
                if (_left is null || !_left.Remove(id))
                    return id;
                RemoveFirst();
            }
            return null;
        }
    }

    public void Add(TaskRecord task) => _tasks.Enqueue(task.Id);

    /// <summary>Removes the first task, which will get its node.</summary>
    public void RemoveFirst()
    {
        _tasks.Dequeue();
        _explained = Math.Max(0, _explained - 1);
    }

    /// <summary>Records that a task no longer waits, for any other reason. It is removed when its turn comes, because searching the queue would be too slow.</summary>
    public void Leave(string taskId) => (_left ??= []).Add(taskId);

    /// <summary>The waiting tasks whose status lacks this explanation.</summary>
    /// <remarks>A large group is explained over many turns, and each continues where the last one ended.</remarks>
    public IEnumerable<TaskRecord> Without(string explanation, ClusterState state)
    {
        if (explanation != _explanation)
            (_explanation, _explained) = (explanation, 0);
        var isHead = true;
        foreach (var id in _tasks.Skip(_explained))
        {
            if (state.Tasks.Find(id) is { } task && IsWaiting(task) && task.Status.Err != explanation)
            {
                isHead = false;
                yield return task;
            }
            else if (isHead)
            {
                _explained++;
            }
        }
    }

    /// <summary>True if the task is meant to run (or to be ready) and has no node yet, or has a preassigned node that was not checked yet.</summary>
    public static bool IsWaiting(TaskRecord task) => task is { State: Wire.TaskState.Pending, DesiredState: <= Wire.TaskState.Complete };
}

/// <summary>The result of placing some tasks of a group, kept for the next turn.</summary>
/// <param name="Tree">The nodes, with these tasks counted.</param>
/// <param name="Loads">The number of the last load change that the tree includes.</param>
/// <param name="MadeAt">The ranking is valid only for a short time, because failures stop counting after a while.</param>
internal sealed record Ranking(SpreadTree Tree, NodeFilters Filters, ulong Loads, DateTimeOffset MadeAt);
