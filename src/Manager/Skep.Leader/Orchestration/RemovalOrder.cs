namespace Skep.Leader.Orchestration;

/// <summary>Chooses the slots that stay when a replicated service is scaled down, so that it is spread evenly.</summary>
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
}
