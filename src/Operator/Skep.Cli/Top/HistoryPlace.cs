using Skep.History;

namespace Skep.Cli.Top;

/// <summary>What happened, the newest first. Older entries come as one goes down.</summary>
/// <param name="query">Whose history it is.</param>
internal sealed class HistoryPlace(string title, HistoryQuery query) : Place(title)
{
    /// <summary>So many older entries are there before somebody comes to them.</summary>
    private const int Ahead = 100;

    private readonly List<HistoryEntry> _entries = [];
    private HistoryQuery _query = query with { Limit = 300 };
    private bool _isWhole;
    private bool _isAtEnd;

    public IReadOnlyList<HistoryEntry> Entries => _entries;

    public override int Count => _entries.Count;

    public string Filter => _query.Filter;

    /// <summary>What is missing most: older entries for somebody who comes to the end, and else the news.</summary>
    public HistoryQuery Missing => _entries.Count == 0 ? _query
        : _isAtEnd && !_isWhole ? _query with { Before = _entries.Min(entry => entry.Position) ?? 0 }
        : _query with { After = _entries.Max(entry => entry.Position) ?? 0 };

    public void Search(string text)
    {
        (Selected, Top, _isAtEnd) = (0, 0, false);
        _entries.Clear();
        _query = _query with { Filter = text };
    }

    public override void Move(int lines, int height)
    {
        base.Move(lines, height);
        _isAtEnd = Top + height + Ahead >= Count;
    }

    /// <param name="asked">What was asked. The answer is too late if something else is missing by now.</param>
    public void Take(HistoryQuery asked, IReadOnlyList<HistoryEntry> answer, int height)
    {
        if (asked != Missing)
            return;
        var isFull = answer.Count == asked.Limit;
        if (asked.Before > 0)
        {
            _entries.AddRange(answer.Reverse());
            _isWhole = !isFull;
        }
        else if (asked.After > 0 && !isFull)
        {
            _entries.InsertRange(0, answer.Reverse());
            // Who reads further down goes on reading there.
            if (Selected > 0)
                (Selected, Top) = (Selected + answer.Count, Top + answer.Count);
        }
        else
        {
            _entries.Clear();
            _entries.AddRange(answer.Reverse());
            _isWhole = !isFull;
        }
        Move(0, height);
    }
}
