using Skep.Leader.Holding;

namespace Skep.Leader.Scheduling;

/// <summary>All nodes, with the resources that their tasks hold.</summary>
internal sealed class NodeLoads
{
    private readonly Dictionary<string, NodeLoad> _byId = [];
    private readonly List<NodeLoad> _sorted = [];
    private Dictionary<string, List<NodeLoad>>? _byOwner;

    /// <summary>Sorted by id, so that equal states lead to equal choices.</summary>
    public IReadOnlyList<NodeLoad> Sorted => _sorted;

    /// <summary>Those of one owner, in the same order; all for null.</summary>
    public IReadOnlyList<NodeLoad> Of(string? owner) =>
        owner is null ? _sorted : (_byOwner ??= _sorted.GroupBy(load => load.Node.Owner).ToDictionary(nodes => nodes.Key, nodes => nodes.ToList())).GetValueOrDefault(owner) ?? [];

    public NodeLoad? Find(string nodeId) => _byId.GetValueOrDefault(nodeId);

    public void Rebuild(ClusterState state)
    {
        foreach (var node in state.Nodes.Values.OrderBy(node => node.Id, StringComparer.Ordinal))
            _sorted.Add(Add(state, node));
        // Only the failures that are still in the history are known, which is better than none.
        foreach (var task in state.Tasks.History.Concat(state.Tasks.Unsteady))
        {
            if (IsFailure(task) && state.Time - task.UpdatedAt < NodeLoad.FailureWindow)
                Find(task.NodeId)?.AddFailure(task.Spec, task.UpdatedAt);
        }
    }

    /// <summary>One node, with the resources that its tasks hold.</summary>
    public static NodeLoad LoadOf(
        ClusterState state, Wire.Node node, IEnumerable<RoomHold>? holds = null, Func<TaskRecord, bool>? counts = null)
    {
        var load = new NodeLoad(node) { Role = NodeRoles.Of(state, node) };
        foreach (var hold in holds ?? [])
            load.Hold(hold with { Used = default });
        foreach (var task in state.Tasks.OnNode(node.Id))
        {
            if (Holds(task) && counts?.Invoke(task) != false)
                load.Add(task);
        }
        return load;
    }

    /// <summary>Updates the loads after a change of the state. Returns the effect of a task's change.</summary>
    public LoadChange Follow(ClusterState state, Change change)
    {
        switch (change)
        {
            case TaskChange task:
                return Update(task.Old, task.New);
            case NodeChange { New: { } node }:
                Put(state, node);
                UpdateRole(state, node.Id);
                break;
            case NodeChange removed:
                Remove(removed.Either.Id);
                break;
            case ManagerChange manager:
                UpdateRole(state, manager.Old?.NodeId ?? "");
                UpdateRole(state, manager.New?.NodeId ?? "");
                break;
        }
        return LoadChange.None;
    }

    private void Put(ClusterState state, Wire.Node node)
    {
        var load = Find(node.Id);
        if (load?.Node.Owner != node.Owner)
            _byOwner = null;
        if (load is not null)
            load.Node = node;
        else
            _sorted.Insert(~IndexOf(node.Id), Add(state, node));
    }

    private void Remove(string nodeId)
    {
        _byOwner = null;
        if (_byId.Remove(nodeId))
            _sorted.RemoveAt(IndexOf(nodeId));
    }

    private void UpdateRole(ClusterState state, string nodeId)
    {
        if (Find(nodeId) is { } load)
            load.Role = NodeRoles.Of(state, load.Node);
    }

    private LoadChange Update(TaskRecord? old, TaskRecord? task)
    {
        if (old is { IsTerminal: false } && task is not null && IsFailure(task))
            Find(task.NodeId)?.AddFailure(task.Spec, task.UpdatedAt);
        var held = old is not null && Holds(old);
        var holds = task is not null && Holds(task);
        if (!held && !holds)
            return LoadChange.None;
        // Most changes are reports of progress.
        if (held && holds && old!.NodeId == task!.NodeId && old.IsWanted == task.IsWanted)
        {
            var hasStarted = old.State < Wire.TaskState.Running && task.State == Wire.TaskState.Running;
            return hasStarted && Find(task.NodeId)?.CountStarted() == true ? LoadChange.LessBacklog : LoadChange.None;
        }
        if (held)
            Find(old!.NodeId)?.Remove(old);
        if (holds)
            Find(task!.NodeId)?.Add(task);
        return held ? LoadChange.Freer : LoadChange.Fuller;
    }

    private NodeLoad Add(ClusterState state, Wire.Node node)
    {
        var load = LoadOf(state, node);
        _byId.Add(node.Id, load);
        return load;
    }

    private int IndexOf(string nodeId)
    {
        int low = 0, high = _sorted.Count - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = string.CompareOrdinal(_sorted[middle].Node.Id, nodeId);
            if (order == 0)
                return middle;
            if (order < 0)
                low = middle + 1;
            else
                high = middle - 1;
        }
        return ~low;
    }

    // A task takes room from its assignment until it has ended, even while it is being stopped.
    public static bool Holds(TaskRecord task) =>
        task.NodeId.Length > 0 && task.State is >= Wire.TaskState.Assigned and <= Wire.TaskState.Running;

    // The scheduler did not choose the node of a global task, so the task's failures do not count against the node.
    private static bool IsFailure(TaskRecord task) =>
        task.State is Wire.TaskState.Failed or Wire.TaskState.Rejected && task is { Slot: > 0, NodeId.Length: > 0 };
}

/// <summary>The effect of a task's change on its node.</summary>
internal enum LoadChange
{
    None,

    /// <summary>The node has one more task, and nothing else changed.</summary>
    Fuller,

    /// <summary>The node may have more room than before.</summary>
    Freer,

    /// <summary>The node has the same tasks, and a shorter backlog.</summary>
    LessBacklog,
}
