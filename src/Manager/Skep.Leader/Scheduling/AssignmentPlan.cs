namespace Skep.Leader.Scheduling;

/// <summary>
/// The tasks placed in one turn. Each counts on its node from <see cref="Add"/> on, but the state gets them all in one mutation at the end: a mutation for each task
/// costs more than finding its node.
/// </summary>
/// <remarks>The plan is used in every turn of a burst and keeps its memory. Otherwise each turn would leave enough garbage for a full collection.</remarks>
/// <param name="onAdded">Gets each task's spec and node.</param>
internal sealed class AssignmentPlan(Action<TaskSpecRecord, NodeLoad> onAdded)
{
    private readonly List<string> _taskIds = [];
    private readonly List<uint> _nodes = []; // the node of each task, as an index in _nodeIds
    private readonly List<string> _nodeIds = [];
    private readonly List<NodeLoad> _numbered = [];
    private readonly List<Mutation> _withGenericResources = [];

    public int Count => _taskIds.Count + _withGenericResources.Count;

    /// <param name="node">The node that the task will get.</param>
    public void Add(string taskId, TaskRecord like, NodeLoad node)
    {
        onAdded(like.Spec, node);
        if (like.Spec.Spec.Resources?.Reservations is { Generic.Count: > 0 } reserved)
        {
            var chosen = node.ChooseGeneric(reserved.Generic);
            node.Add(like, chosen);
            _withGenericResources.Add(new Mutation { AssignTask = new AssignTask { TaskId = taskId, NodeId = node.Node.Id, GenericResources = { chosen } } });
            return;
        }
        node.Add(like);
        if (node.NumberInPlan is not { } number)
        {
            node.NumberInPlan = number = (uint)_nodeIds.Count;
            _nodeIds.Add(node.Node.Id);
            _numbered.Add(node);
        }
        _taskIds.Add(taskId);
        _nodes.Add(number);
    }

    /// <summary>Adds the changes to the turn, and empties the plan.</summary>
    public void Emit(Turn turn)
    {
        if (!turn.Knows(Mutation.KindOneofCase.AssignTasks))
            EmitOneByOne(turn);
        else if (_taskIds.Count > 0)
            turn.Emit(new Mutation { AssignTasks = new AssignTasks { NodeIds = { _nodeIds }, TaskIds = { _taskIds }, Nodes = { _nodes } } });
        foreach (var mutation in _withGenericResources)
            turn.Emit(mutation);
        Clear();
    }

    private void EmitOneByOne(Turn turn)
    {
        for (var i = 0; i < _taskIds.Count; i++)
            turn.Emit(new Mutation { AssignTask = new AssignTask { TaskId = _taskIds[i], NodeId = _nodeIds[(int)_nodes[i]] } });
    }

    private void Clear()
    {
        _taskIds.Clear();
        _nodes.Clear();
        _nodeIds.Clear();
        foreach (var node in _numbered)
            node.NumberInPlan = null;
        _numbered.Clear();
        _withGenericResources.Clear();
    }
}
