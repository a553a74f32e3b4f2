using Skep.Leader.Packing;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Orchestration;

/// <summary>Chooses the slots that stay when a replicated service is scaled down, so that it stays spread evenly, or packed.</summary>
internal static class RemovalOrder
{
    /// <summary>
    /// Returns the slots, those to keep first. They are sorted by the number of the service's tasks before them on the same node, then running ones first, then by
    /// slot number, because the first replicas of a stateful service are often special. Slots in transition come last.
    /// </summary>
    public static List<IReadOnlyList<TaskRecord>> KeepFirst(List<IReadOnlyList<TaskRecord>> slots)
    {
        var onNode = new Dictionary<string, int>();
        return [.. slots
            .OrderByDescending(slot => slot.Any(task => task.State == Wire.TaskState.Running))
            .ThenBy(slot => slot[0].Slot)
            .Select(slot => (Slot: slot, Nth: Nth(slot)))
            .ToList()
            .OrderBy(entry => entry.Nth)
            .Select(entry => entry.Slot)];

        int Nth(IReadOnlyList<TaskRecord> slot) =>
            slot.Count == 1 && slot[0].NodeId is { Length: > 0 } node ? onNode[node] = onNode.GetValueOrDefault(node) + 1 : int.MaxValue;
    }

    /// <summary>With packing, the first replicas stay apart, and the other slots stay on the fullest nodes.</summary>
    public static List<IReadOnlyList<TaskRecord>> KeepPacked(ClusterState state, Wire.TaskSpec spec, List<IReadOnlyList<TaskRecord>> slots)
    {
        var isSettled = slots.ToLookup(slot => slot is [{ State: Wire.TaskState.Running } task] && state.Nodes.ContainsKey(task.NodeId));
        var nodes = isSettled[true].OrderBy(slot => slot[0].Slot).GroupBy(slot => slot[0].NodeId)
            .Select(onNode => (Load: NodeLoads.LoadOf(state, state.Nodes[onNode.Key]), Slots: new Queue<IReadOnlyList<TaskRecord>>(onNode)))
            .ToList();
        var (score, replicas, kept) = (new PackingScore([], spec), new FirstReplicas(), new List<IReadOnlyList<TaskRecord>>());
        nodes = [.. nodes.OrderBy(node => score.Of(node.Load))];
        while (nodes.Where(node => node.Slots.Count > 0).OrderBy(node => replicas.CrowdingOn(node.Load.Node)).FirstOrDefault() is
            ({ } load, var left) && replicas.Count(load.Node, 1))
        {
            kept.Add(left.Dequeue());
        }
        return [.. kept, .. nodes.SelectMany(node => node.Slots), .. KeepFirst([.. isSettled[false]])];
    }
}
