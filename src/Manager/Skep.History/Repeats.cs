namespace Skep.History;

/// <summary>
/// Keeps the history short when the same happens to many: 5,000 tasks leave a node, or one fails every second. The first is written at once, and the number of the others after a
/// minute.
/// </summary>
internal sealed class Repeats
{
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    /// <summary>When so many different things happen in a minute, those of one kind count as the same.</summary>
    internal const int MostKeys = 500;

    private readonly Dictionary<Key, Repeated> _recent = [];

    /// <summary>True if the entry is the first of its like, and must be written now.</summary>
    public bool IsFirst(HistoryEntry entry)
    {
        var key = new Key(entry.Kind, entry.What, entry.Service ?? entry.Name, entry.Node, entry.Run ?? entry.Why);
        if (_recent.Count >= MostKeys && !_recent.ContainsKey(key))
            key = new Key(entry.Kind, entry.What, null, null, null);
        if (_recent.TryGetValue(key, out var repeated))
        {
            repeated.Last = entry;
            repeated.Count++;
            return false;
        }
        _recent[key] = new Repeated { Since = entry.At };
        return true;
    }

    /// <summary>Ends what began a minute ago, and returns an entry for each thing that has happened more than once.</summary>
    public IReadOnlyList<HistoryEntry> End(DateTimeOffset now)
    {
        var over = _recent.Where(recent => now - recent.Value.Since >= Window).ToList();
        foreach (var (key, _) in over)
            _recent.Remove(key);
        return [.. over.Where(recent => recent.Value.Last is not null).Select(recent => recent.Value.Last! with { More = recent.Value.Count > 1 ? recent.Value.Count - 1 : null })];
    }

    private readonly record struct Key(string Kind, string What, string? Of, string? Node, string? Why);

    private sealed class Repeated
    {
        public required DateTimeOffset Since { get; init; }

        public HistoryEntry? Last { get; set; }

        public int Count { get; set; }
    }
}
