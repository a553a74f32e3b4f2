using System.Globalization;
using Skep.View;
using Skep.View.Health;

namespace Skep.Cli.Top;

/// <summary>A line of the screen, in pieces.</summary>
internal sealed record Line(params IReadOnlyList<(string Text, Tone Tone)> Pieces)
{
    public static readonly Line Empty = new();

    public bool IsSelected { get; init; }

    /// <summary>What stands at the right end.</summary>
    public (string Text, Tone Tone) Right { get; init; }
}

/// <summary>Draws the model as lines.</summary>
internal static class TopDrawing
{
    private const int ColumnGap = 2;
    private const int BarLength = 20;
    private const int UsualWidth = 110;

    /// <summary>The lines that are not the place's own: the state of the cluster, the place's title, the titles of its columns, and the last line.</summary>
    public const int Frame = 5;

    public static IReadOnlyList<Line> Draw(TopModel model, int width)
    {
        var place = model.Place;
        var last = Last(model, width);
        List<Line> lines = [Head(model.Overview, model.IsOld), Line.Empty, Title(place)];
        lines.AddRange(place switch
        {
            HomePlace home => Home(home, model, width),
            ListPlace list => List(list, model.Height, width),
            HistoryPlace history => History(history, model.Height),
            TextPlace text => Text(text, model.Height),
            _ => [],
        });
        var room = Math.Max(1, model.Height + Frame - last.Length);
        while (lines.Count < room)
            lines.Add(Line.Empty);
        // A long question covers the end of what is above it.
        return [.. lines.Take(room), .. last];
    }

    private static Line Head(Overview? overview, bool isOld)
    {
        if (overview is null)
            return new Line(("Connecting …", Tone.Faint));
        var (tone, health) = overview.Health switch
        {
            _ when isOld => (Tone.Critical,
                $"No data since {overview.Time.ToLocalTime().ToString("T", CultureInfo.InvariantCulture)}"),
            "critical" => (Tone.Critical, HealthOutput.Headline(overview.Health, overview.ProblemsTotal)),
            "warning" => (Tone.Warning, HealthOutput.Headline(overview.Health, overview.ProblemsTotal)),
            "unknown" => (Tone.Warning, $"Health is unknown: {overview.Unknown.Select(condition => condition.Evidence).FirstOrDefault()}"),
            _ => (Tone.Good, "All is well"),
        };
        var (nodes, services, tasks) = (overview.Nodes, overview.Services, overview.Tasks);
        IReadOnlyList<(string Text, Tone Tone)> name = overview.Name.Text.Length > 0 ? [($" {overview.Name.Text} ", Tone.Cluster), ("  ", Tone.Plain)] : [];
        return new Line([.. name, ("● ", tone), (health, tone)])
        {
            Right = (overview.IsOutdated ? "nodes and tasks unknown" : string.Create(CultureInfo.InvariantCulture, $"nodes {nodes.Ready}/{nodes.Total}   services {services.Whole}/{services.Total}   tasks {tasks.Running}/{tasks.Wanted}"), Tone.Plain),
        };
    }

    private static Line Title(Place place)
    {
        var line = new Line((place.Title, Tone.Title), (place is HistoryPlace { Filter.Length: > 0 } history ? $"   /{history.Filter}" : "", Tone.Warning));
        if (place is not ListPlace list)
            return line;
        var filter = $"{(list.Query.Faults ? "   only problems" : "")}{(list.Query.Filter.Length > 0 ? $"   /{list.Query.Filter}" : "")}";
        return new Line((place.Title, Tone.Title), (filter, Tone.Warning)) { Right = (list.Page is null ? "…" : string.Create(CultureInfo.InvariantCulture, $"{Math.Min(list.Selected + 1, list.Count)} of {list.Count}"), Tone.Faint) };
    }

    private static IEnumerable<Line> List(ListPlace place, int height, int width)
    {
        var columns = place.List.Columns;
        yield return new Line([.. Cells(columns, [.. columns.Select(column => column.Title)], width, Tone.Faint, Tone.Faint)]);
        if (place.Page is { Total: 0 })
            yield return new Line((place.Query.Faults ? "No problems." : "There is nothing to show.", Tone.Faint));
        for (var line = place.Top; line < Math.Min(place.Top + height, place.Count); line++)
        {
            yield return place.RowAt(line) is { } row
                ? new Line([.. Cells(columns, row.Cells, width, row.Tone, row.Tone == Tone.Faint ? Tone.Faint : Tone.Plain)]) { IsSelected = line == place.Selected }
                : new Line(("…", Tone.Faint)) { IsSelected = line == place.Selected };
        }
    }

    private static IEnumerable<(string Text, Tone Tone)> Cells(IReadOnlyList<TopColumn> columns, IReadOnlyList<string> cells, int width, Tone marked, Tone others)
    {
        // Names get half of what a wide terminal has to spare.
        var spare = Math.Max(0, width - UsualWidth) / 2;
        var left = width;
        for (var index = 0; index < columns.Count && left > 0; index++)
        {
            var room = columns[index].Width == 0 ? left : Math.Min(left, columns[index].Width + (index == 0 ? spare : 0));
            var text = Cut(cells[index], room);
            yield return ((columns[index].IsNumber ? text.PadLeft(room) : text.PadRight(room)) + new string(' ', ColumnGap), columns[index].IsMarked ? marked : others);
            left -= room + ColumnGap;
        }
    }

    private static IEnumerable<Line> History(HistoryPlace place, int height)
    {
        yield return new Line(("TIME            EVENT", Tone.Faint));
        if (place.Count == 0)
            yield return new Line(("No entries.", Tone.Faint));
        for (var line = place.Top; line < Math.Min(place.Top + height, place.Count); line++)
        {
            var entry = place.Entries[line];
            var tone = entry.Severity switch { "critical" => Tone.Critical, "warning" => Tone.Warning, _ => entry.By is null ? Tone.Plain : Tone.Title };
            yield return new Line((entry.At.ToLocalTime().ToString("MM-dd HH:mm:ss  ", CultureInfo.InvariantCulture), Tone.Faint), (entry.Describe(), tone)) { IsSelected = line == place.Selected };
        }
    }

    private static IEnumerable<Line> Text(TextPlace place, int height) =>
        place.Lines.Skip(place.Top).Take(height).Select(line => new Line(line));

    /// <summary>The problems, with the selected one in sight, and then what changes now.</summary>
    private static IEnumerable<Line> Home(HomePlace place, TopModel model, int width)
    {
        var lines = new List<Line>();
        var (from, to) = (0, 0);
        for (var index = 0; index < place.Problems.Count; index++)
        {
            var problem = place.Problems[index];
            var isSelected = index == place.Selected;
            if (isSelected)
                from = lines.Count;
            var edge = (isSelected ? "▌" : " ", Tone.Title);
            var mark = ("● ", problem.Severity == Severity.Critical ? Tone.Critical : Tone.Warning);
            foreach (var text in problem.TextAt(model.Overview?.Time ?? default).Split('\n').SelectMany(text => Wrap(text, width - 4)))
            {
                lines.Add(new Line(edge, mark, (text, Tone.Plain)));
                mark = ("  ", Tone.Plain);
            }
            lines.AddRange(
                (problem.LastWords ?? []).Select(words => new Line(edge, ("  │ ", Tone.Faint), (Cut(words, width - 5), Tone.Faint))));
            lines.AddRange(problem.Remedy.IsEmpty ? [] : Wrap(problem.Remedy.Text, width - 6)
                .Select((text, part) => new Line(edge, (part == 0 ? "  → " : "    ", Tone.Good), (text, Tone.Good))));
            if (isSelected)
                to = lines.Count;
            lines.Add(Line.Empty);
        }
        if (model.Overview is { } overview)
        {
            if (overview.Resting is { Length: > 0 } resting)
                lines.AddRange([new Line((resting, Tone.Faint)), Line.Empty]);
            if (overview.ProblemsTotal > place.Problems.Count)
                lines.Add(new Line((string.Create(CultureInfo.InvariantCulture,
                    $"… and {overview.ProblemsTotal - place.Problems.Count} more. See :svc and f."), Tone.Faint)));
            if (overview.Problems.Count == 0 && !model.IsOld)
                lines.AddRange([new Line(("All services have their tasks, and all nodes are ready.", Tone.Plain)), Line.Empty]);
            if (overview.Rollouts.Count > 0)
                lines.Add(new Line(("In progress", Tone.Title)));
            lines.AddRange(overview.Rollouts.Select(rollout => new Line((Bar(rollout.Done, rollout.Total), Tone.Good), ("  " + rollout.Text, Tone.Plain))));
        }
        var room = model.Height + 1;
        return lines.Skip(Math.Clamp(to - room, 0, Math.Max(0, from))).Take(room);
    }

    private static string Bar(long done, long total)
    {
        var filled = total > 0 ? (int)(BarLength * Math.Clamp(done, 0, total) / total) : 0;
        return new string('█', filled) + new string('░', BarLength - filled);
    }

    private static Line[] Last(TopModel model, int width) => model switch
    {
        { Prompt: { } prompt } => Question(prompt, width),
        { Note.Text.Length: > 0 } => [.. Wrap(model.Note.Text, width).Select(text => new Line((text, model.Note.Tone)))],
        { Place: TextPlace } => [Keys(width, "esc back", "arrows move", "q back")],
        { Place: HistoryPlace } => [Keys(width, "enter details", "/ filter", "arrows move", "q back")],
        { Place: ListPlace { List: var list } } when list == TopList.Services || list == TopList.Tasks =>
            [Keys(width, "enter open", "l logs", "e shell", "d why", "s scale", "r restart", "/ filter", "f problems", "H history", "i image", "b roll back")],
        { Place: ListPlace { List: var list } } when list == TopList.Nodes => [Keys(width, "enter open", "d details", "x drain", "a activate", "/ filter", "f problems", "H history", "p pause")],
        _ => [Keys(width, ":svc :node :task :net :history", "enter open", "d why", "/ filter", model.Place is HomePlace ? "q quit" : "q back")],
    };

    /// <summary>The whole question, on as many lines as it needs, so that people see what they type.</summary>
    private static Line[] Question(Prompt prompt, int width)
    {
        var cluster = prompt.Cluster.Length > 0 ? $" {prompt.Cluster} " : "";
        // A space at the end would be lost between two lines.
        var lines = Wrap($"{cluster}{(cluster.Length > 0 ? " " : "")}{prompt.Label}{prompt.Text}█", width).ToArray();
        return [.. lines.Select((text, index) => index == 0 && cluster.Length > 0 && text.StartsWith(cluster, StringComparison.Ordinal)
            ? new Line((cluster, Tone.Cluster), (text[cluster.Length..], Tone.Title))
            : new Line((text, Tone.Title)))];
    }

    /// <summary>As many keys as fit, the most useful first. The others are behind the last one.</summary>
    private static Line Keys(int width, params IEnumerable<string> keys)
    {
        const string Gap = "   ", All = "? keys";
        var text = "";
        foreach (var key in keys.TakeWhile(key => text.Length + key.Length + Gap.Length + All.Length <= width))
            text += key + Gap;
        return new Line((text + All, Tone.Faint));
    }

    /// <summary>Breaks a text between words. Its later lines keep the indent of the first.</summary>
    internal static IEnumerable<string> Wrap(string text, int width)
    {
        var indent = new string(' ', Math.Min(text.Length - text.TrimStart().Length, width / 2));
        while (text.Length > width && width > indent.Length)
        {
            var end = text.LastIndexOf(' ', width);
            if (end <= indent.Length)
                end = width;
            yield return text[..end];
            text = indent + text[end..].TrimStart();
        }
        yield return text;
    }

    private static string Cut(string text, int width) => text.Length <= width ? text : width <= 1 ? text[..width] : text[..(width - 1)] + "…";
}
