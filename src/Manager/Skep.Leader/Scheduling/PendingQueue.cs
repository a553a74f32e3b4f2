namespace Skep.Leader.Scheduling;

/// <summary>The groups that wait to be tried: those of the highest priority first, and of these the small ones.</summary>
internal sealed class PendingQueue
{
    private readonly SortedList<int, Level> _levels = new(Comparer<int>.Create((one, other) => other.CompareTo(one)));

    /// <summary>The groups of the highest priority that has any; null if none waits.</summary>
    public Level? Highest
    {
        get
        {
            // The last level stays, since most clusters have only one.
            while (_levels.Count > 1 && _levels.GetValueAtIndex(0).IsEmpty)
                _levels.RemoveAt(0);
            return _levels.Count > 0 && _levels.GetValueAtIndex(0) is { IsEmpty: false } level ? level : null;
        }
    }

    public void Add(PendingGroup group)
    {
        if (group.IsQueued)
            return;
        group.IsQueued = true;
        if (!_levels.TryGetValue(group.Priority, out var level))
            _levels[group.Priority] = level = new();
        (group.IsSmall ? level.Small : level.Large).Enqueue(group);
    }

    public void Clear() => _levels.Clear();

    internal sealed class Level
    {
        public Queue<PendingGroup> Small { get; } = [];

        public Queue<PendingGroup> Large { get; } = [];

        public bool IsEmpty => Small.Count == 0 && Large.Count == 0;
    }
}
