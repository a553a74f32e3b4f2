using System.Collections.Concurrent;

namespace Skep.History;

/// <summary>Remembers since when the tasks of each service have failed. Managers keep only the last few failed tasks, so the state does not say it.</summary>
public sealed class FailureStreaks : IDisposable
{
    /// <summary>After such a pause a failure is the first of others.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(10);

    private const int MostServices = 5000;

    private readonly ConcurrentDictionary<string, (DateTimeOffset First, DateTimeOffset Last)> _streaks = new();
    private readonly ClusterHistory? _history;

    /// <param name="history">Null if nobody counts.</param>
    public FailureStreaks(ClusterHistory? history)
    {
        _history = history;
        _history?.Happened += Note;
    }

    /// <summary>Null if no failure is known.</summary>
    public DateTimeOffset? SinceOf(string service) => _streaks.TryGetValue(service, out var streak) ? streak.First : null;

    public void Dispose() => _history?.Happened -= Note;

    internal void Note(HistoryEntry entry)
    {
        if (entry is { Kind: "service", What: "updated" or "removed" })
            _streaks.TryRemove(entry.Name, out _);
        if (entry is not { Kind: "task", What: "failed", Service: { } service })
            return;
        if (_streaks.Count >= MostServices)
            _streaks.Clear();
        _streaks[service] = _streaks.TryGetValue(service, out var before) && entry.At - before.Last < Pause ? (before.First, entry.At) : (entry.At, entry.At);
    }
}
