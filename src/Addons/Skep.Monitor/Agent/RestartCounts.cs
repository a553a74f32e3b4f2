namespace Skep.Monitor.Agent;

/// <summary>
/// Counts how often the tasks of a slot were replaced on this node. Swarm never starts a container again but makes a new one, so the engine's own count is always 0. The counts begin with
/// the agent.
/// </summary>
internal sealed class RestartCounts
{
    private Dictionary<(string Service, string Slot), Count> _counts = [];

    public long Of(TaskContainer container) => _counts.TryGetValue((container.Service, container.Slot), out var count) ? count.Restarts : 0;

    /// <param name="containers">All that the engine has, also those that have ended: it keeps the last few of each slot.</param>
    public void Look(IReadOnlyList<TaskContainer> containers)
    {
        var counts = new Dictionary<(string, string), Count>();
        foreach (var slot in containers.GroupBy(container => (container.Service, container.Slot)))
        {
            var newest = slot.Max(container => container.Created);
            var before = _counts.GetValueOrDefault(slot.Key);
            counts[slot.Key] = new Count(newest, before is null ? 0 : before.Restarts + slot.Count(container => container.Created > before.Newest));
        }
        _counts = counts;
    }

    private sealed record Count(DateTimeOffset Newest, long Restarts);
}
