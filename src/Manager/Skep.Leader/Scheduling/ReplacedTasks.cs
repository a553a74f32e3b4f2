using Skep.Leader.Automation;

namespace Skep.Leader.Scheduling;

/// <summary>
/// The tasks that run on until their successors do, as in a start-first update. They keep their resources, but do not
/// count when tasks are spread.
/// </summary>
/// <param name="onChanged">Gets each node whose count has changed.</param>
internal sealed class ReplacedTasks(NodeLoads nodes, Action<string> onChanged)
{
    private readonly Dictionary<string, (TaskRecord Task, NodeLoad Node)> _replaced = [];

    public bool HasAny => _replaced.Count > 0;

    /// <summary>Called when a task begins to wait for a node.</summary>
    public void NoteSuccessor(ClusterState state, TaskRecord task) => CheckSlot(state, task);

    public void Note(ClusterState state, TaskRecord? old, TaskRecord? task)
    {
        if (_replaced.Count == 0 || old is null || !IsAlive(old) || (task is not null && IsAlive(task)))
            return;
        Mark(old, isReplaced: false);
        CheckSlot(state, old);
    }

    /// <summary>Finds the tasks whose successors a former leader has placed.</summary>
    public void Rebuild(ClusterState state)
    {
        foreach (var service in state.Services.Values.Where(service => service.IsUpdating()))
        {
            foreach (var slot in state.Tasks.SplitSlots(service.Id).Others)
                CheckSlot(state, slot[0]);
        }
    }

    private static bool IsAlive(TaskRecord task) => task is { IsWanted: true, IsTerminal: false };

    private void CheckSlot(ClusterState state, TaskRecord ofSlot)
    {
        var slot = state.Tasks.InSlot(ofSlot.ServiceId, ofSlot.SlotKey);
        if (slot.Count == 1 && _replaced.Count == 0)
            return;
        var newest = slot.Where(IsAlive).MaxBy(task => (task.CreatedAt, -(int)task.State));
        foreach (var task in slot)
            Mark(task, task != newest && IsAlive(task) && NodeLoads.Holds(task));
    }

    private void Mark(TaskRecord task, bool isReplaced)
    {
        if (isReplaced && nodes.Find(task.NodeId) is { } node && _replaced.TryAdd(task.Id, (task, node)))
            Count(task, node, 1);
        else if (!isReplaced && _replaced.Remove(task.Id, out var former))
            Count(task, former.Node, -1);
    }

    private void Count(TaskRecord task, NodeLoad node, int sign)
    {
        node.CountReplaced(task.ServiceId, sign);
        onChanged(task.NodeId);
    }
}
