using Skep.View;
using Skep.View.Health;

namespace Skep.Cli.Top;

/// <summary>Where the user is. Escape leads back to the place before.</summary>
internal abstract class Place(string title)
{
    public string Title { get; } = title;

    /// <summary>The line that the keys are about.</summary>
    public int Selected { get; set; }

    /// <summary>The first line that is seen.</summary>
    public int Top { get; set; }

    public abstract int Count { get; }

    /// <summary>Null where nothing is selected.</summary>
    public virtual TopRow? Row => null;

    /// <param name="height">The lines that are seen.</param>
    public virtual void Move(int lines, int height)
    {
        Selected = Math.Clamp(Selected + lines, 0, Math.Max(0, Count - 1));
        Top = Math.Clamp(Top, Math.Max(0, Selected - height + 1), Selected);
    }
}

/// <summary>The first screen: what is wrong, and what changes now.</summary>
internal sealed class HomePlace() : Place("Overview")
{
    public IReadOnlyList<Problem> Problems { get; set; } = [];

    public override int Count => Problems.Count;

    public override TopRow? Row => Selected < Problems.Count && Problems[Selected] is var problem
        ? new TopRow(problem.Subject.Name, Tone.Plain, [], problem.Subject.Kind == SubjectKind.Service ? problem.Subject.Id : "",
            problem.Subject.Kind == SubjectKind.Node ? problem.Subject.Id : "") : null;
}

/// <summary>A list. The managers filter it, and only the rows around those that are seen are here.</summary>
/// <param name="query">Which tasks are wanted, for those of one service or node.</param>
internal sealed class ListPlace(TopList list, string title, RowQuery query) : Place(title)
{
    /// <summary>So many rows are loaded at once: a few screens, so that a page down needs no answer.</summary>
    public const int Window = 300;

    public TopList List { get; } = list;

    public RowQuery Query { get; private set; } = query with { Take = Window };

    /// <summary>Null until the first answer.</summary>
    public RowPage<TopRow>? Page { get; private set; }

    public override int Count => Page?.Total ?? 0;

    public override TopRow? Row => RowAt(Selected);

    /// <summary>The query that the rows are of.</summary>
    public RowQuery Loaded { get; private set; } = query;

    public TopRow? RowAt(int line) => Page is { } page && line - Loaded.Skip is >= 0 and var index && index < page.Rows.Count ? page.Rows[index] : null;

    public void Filter(string text, bool faults)
    {
        (Selected, Top) = (0, 0);
        Query = Query with { Filter = text, Faults = faults, Skip = 0 };
    }

    public override void Move(int lines, int height)
    {
        base.Move(lines, height);
        if (Top < Query.Skip || (Top + height > Query.Skip + Window && Query.Skip + Window < Count))
            Query = Query with { Skip = Math.Max(0, Top - (Window / 2)) };
    }

    /// <param name="query">What was asked. The answer is too late if something else is wanted by now.</param>
    public void Take(RowQuery query, RowPage<TopRow> page, int height)
    {
        if (query != Query)
            return;
        (Page, Loaded) = (page, query);
        Move(0, height);
    }
}

/// <summary>A text: help, an explanation, or a log that grows.</summary>
internal sealed class TextPlace(string title) : Place(title)
{
    private const int MaxLines = 10_000;

    private readonly List<(string Text, Tone Tone)> _lines = [];

    /// <summary>Whether the end stays in sight when lines are added.</summary>
    public bool IsFollowing { get; set; }

    public IReadOnlyList<(string Text, Tone Tone)> Lines => _lines;

    public override int Count => _lines.Count;

    public void Add(string text, Tone tone)
    {
        if (_lines.Count == MaxLines)
            _lines.RemoveAt(0);
        _lines.Add((text, tone));
    }

    /// <summary>Nothing is selected in a text, so the keys move what is seen.</summary>
    public override void Move(int lines, int height)
    {
        var last = Math.Max(0, Count - height);
        Top = IsFollowing && lines >= 0 ? last : Math.Clamp(Top + lines, 0, last);
        IsFollowing = IsFollowing ? lines >= 0 : lines > 0 && Top == last;
    }
}
