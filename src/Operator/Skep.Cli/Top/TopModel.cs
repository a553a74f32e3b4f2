using System.Globalization;
using Skep.Dashboard;
using Skep.History;
using Skep.View;

namespace Skep.Cli.Top;

/// <summary>What a key asks of the world outside the screen.</summary>
internal abstract record Wish
{
    public sealed record Leave : Wish;

    public sealed record Load : Wish;

    public sealed record Logs(TopRow Row) : Wish;

    /// <summary>A shell in a task's container.</summary>
    public sealed record Shell(string Task) : Wish;

    public sealed record Explain(TopRow Row) : Wish;

    /// <summary>First it is said what a change will do.</summary>
    public sealed record Plan(ChangeRequest Request) : Wish;

    public sealed record Change(ChangeRequest Request) : Wish;
}

/// <summary>A question in the last line.</summary>
/// <param name="Accept">What happens at Enter.</param>
/// <param name="Typed">What happens with each letter; null for nothing.</param>
/// <param name="Cluster">The name of the cluster that will be changed; empty where nothing changes.</param>
internal sealed record Prompt(string Label, string Text, Func<string, Wish?> Accept, Func<string, Wish?>? Typed = null, string Cluster = "");

/// <summary>What skep top shows, and what each key does to it. It reads no terminal and asks no manager.</summary>
internal sealed class TopModel
{
    private const long MaxReplicas = 1_000_000;
    private const int TextWidth = 76;

    private readonly HomePlace _home = new();
    private readonly Stack<Place> _before = [];

    public TopModel() => Place = _home;

    public Place Place { get; private set; }

    public Overview? Overview { get; private set; }

    /// <summary>Whether the managers have not answered since that overview.</summary>
    public bool IsOld { get; set; }

    public Prompt? Prompt { get; private set; }

    /// <summary>A note in the last line, until the next key.</summary>
    public (string Text, Tone Tone) Note { get; set; }

    /// <summary>How many lines of a place are seen.</summary>
    public int Height { get; set; } = 20;

    public void Show(Overview overview)
    {
        (Overview, IsOld, _home.Problems) = (overview, false, overview.Problems);
        _home.Move(0, Height);
    }

    public void Open(Place place)
    {
        _before.Push(Place);
        Place = place;
    }

    public void Ask(ChangePlan plan, ChangeRequest request) =>
        Prompt = new Prompt($"{plan.Title} {plan.Text} [y/N] ", "", answer => answer is "y" or "Y" or "yes" ? new Wish.Change(request with { Version = plan.Version }) : null, Cluster: Overview?.Name.Text ?? "");

    public Wish? Press(ConsoleKeyInfo key)
    {
        Note = default;
        if (key is { Key: ConsoleKey.C, Modifiers: ConsoleModifiers.Control })
            return new Wish.Leave();
        if (Prompt is not null)
            return Type(Prompt, key);
        return key.Key switch
        {
            ConsoleKey.UpArrow => Move(-1),
            ConsoleKey.DownArrow => Move(1),
            ConsoleKey.PageUp => Move(-Height),
            ConsoleKey.PageDown => Move(Height),
            ConsoleKey.Home => Move(-Place.Count),
            ConsoleKey.End => Move(Place.Count),
            ConsoleKey.Escape or ConsoleKey.Backspace => Back(),
            ConsoleKey.Enter => Enter(),
            _ => Press(key.KeyChar),
        };
    }

    private Wish? Press(char letter)
    {
        switch (letter)
        {
            case 'q':
                return Place is HomePlace ? new Wish.Leave() : Back();
            case 'k':
                return Move(-1);
            case 'j':
                return Move(1);
            case 'g':
                return Move(-Place.Count);
            case 'G':
                return Move(Place.Count);
            case ' ':
                return Move(Height);
            case ':':
                Prompt = new Prompt(":", "", GoTo);
                return null;
            case '/' when Place is ListPlace list:
                Prompt = new Prompt("/", list.Query.Filter, _ => null, text => Filter(list, text, list.Query.Faults));
                return null;
            case '/' when Place is HistoryPlace history:
                Prompt = new Prompt("/", history.Filter, _ => null, text => Search(history, text));
                return null;
            case '/':
                // On the first screen it searches what people look for most.
                Open(new ListPlace(TopList.Services, TopList.Services.Title, new RowQuery()));
                Press('/');
                return new Wish.Load();
            case 'f' when Place is ListPlace list:
                return Filter(list, list.Query.Filter, !list.Query.Faults);
            case '?' or 'h':
                Open(TopHelp.Make());
                return null;
            default:
                return Place.Row is { } row ? Act(letter, row) : null;
        }
    }

    private Wish? Act(char letter, TopRow row)
    {
        switch (letter)
        {
            case 'l' when row.ServiceId.Length > 0:
                return new Wish.Logs(row);
            case 'e' when row.ServiceId.Length > 0:
                return new Wish.Shell(row.Task?.Id ?? row.Name);
            case 'd' when row.ServiceId.Length > 0 || row.NodeId.Length > 0:
                return new Wish.Explain(row);
            case 'r' when row.ServiceId.Length > 0:
                return new Wish.Plan(new ChangeRequest("restart", row.ServiceId));
            case 'b' when row.ServiceId.Length > 0:
                return new Wish.Plan(new ChangeRequest("rollback", row.ServiceId));
            case 'i' when row.ServiceId.Length > 0:
                Prompt = new Prompt($"New image for {row.Task?.Service ?? row.Name}: ", row.Task?.Image.Split('@')[0] ?? "", text => new Wish.Plan(new ChangeRequest("image", row.ServiceId, Image: text.Trim())));
                return null;
            case 'x' or 'p' or 'a' when IsNode(row):
                return new Wish.Plan(new ChangeRequest(letter switch { 'x' => "drain", 'p' => "pause", _ => "active" }, row.NodeId));
            case 'H' when row.ServiceId.Length > 0 || IsNode(row):
                return OpenHistory($"History of {row.Task?.Service ?? row.Name}", IsNode(row) ? new HistoryQuery { Node = row.Name } : new HistoryQuery { Service = row.Task?.Service ?? row.Name });
            case 's' when row.ServiceId.Length > 0:
                Prompt = new Prompt($"Replicas for {row.Task?.Service ?? row.Name}: ", "", text => Scale(row.ServiceId, text));
                return null;
            case 'l' or 'e' or 'r' or 's' or 'b' or 'i':
                Note = ("This key is for services and their tasks.", Tone.Warning);
                return null;
            case 'x' or 'p' or 'a':
                Note = ("This key is for nodes.", Tone.Warning);
                return null;
            default:
                return null;
        }
    }

    private Wish.Plan? Scale(string service, string text)
    {
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var replicas) && replicas <= MaxReplicas)
            return new Wish.Plan(new ChangeRequest("scale", service, replicas));
        Note = ($"Invalid replica count '{text}'.", Tone.Warning);
        return null;
    }

    private Wish.Load? Move(int lines)
    {
        var query = (Place as ListPlace)?.Query;
        Place.Move(lines, Height);
        return (Place as ListPlace)?.Query == query && (Place as HistoryPlace)?.Missing is not { Before: > 0 } ? null : new Wish.Load();
    }

    private Wish.Load Back()
    {
        if (_before.TryPop(out var before))
            Place = before;
        return new Wish.Load();
    }

    private Wish? Enter()
    {
        if (Place is HistoryPlace history && history.Selected < history.Count)
        {
            var entry = history.Entries[history.Selected];
            var place = new TextPlace(entry.At.ToLocalTime().ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture));
            foreach (var line in TopDrawing.Wrap(entry.Describe(), TextWidth))
                place.Add(line, Tone.Plain);
            Open(place);
            return null;
        }
        if (Place.Row is not { } row)
            return null;
        if (Place is ListPlace { List: var list } && (list == TopList.Tasks || list == TopList.Networks))
            return list == TopList.Tasks ? new Wish.Explain(row) : null;
        if (row.ServiceId.Length > 0)
            return GoTo(TopList.Tasks, $"Tasks of {row.Name}", new RowQuery(Service: row.ServiceId));
        if (row.NodeId.Length > 0)
            return GoTo(TopList.Tasks, $"Tasks on {row.Name}", new RowQuery(Node: row.NodeId));
        return GoTo(TopList.Nodes, TopList.Nodes.Title, new RowQuery());
    }

    private Wish? GoTo(string name)
    {
        var words = name.Split(' ', 2, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (words is [])
            return null;
        if (words[0] is "q" or "quit" or "q!")
            return new Wish.Leave();
        if (words[0] is "overview" or "home")
        {
            _before.Clear();
            Place = _home;
            return null;
        }
        if (words[0] is "history" or "hist")
            return OpenHistory("History", new HistoryQuery { Filter = words.ElementAtOrDefault(1) ?? "" });
        if (TopList.All.FirstOrDefault(list => list.Names.Contains(words[0], StringComparer.OrdinalIgnoreCase)) is { } found)
            return GoTo(found, found.Title, new RowQuery(words.ElementAtOrDefault(1) ?? ""));
        Note = (
            $"Unknown list '{words[0]}'. Try :services, :nodes, :tasks, :networks, :history or :overview.", Tone.Warning);
        return null;
    }

    private Wish.Load GoTo(TopList list, string title, RowQuery query)
    {
        Open(new ListPlace(list, title, query));
        return new Wish.Load();
    }

    private Wish.Load OpenHistory(string title, HistoryQuery query)
    {
        Open(new HistoryPlace(title, query));
        return new Wish.Load();
    }

    /// <summary>Tasks are on nodes too, but their keys are about the service.</summary>
    private static bool IsNode(TopRow row) => row.ServiceId.Length == 0 && row.NodeId.Length > 0;

    private static Wish.Load Search(HistoryPlace history, string text)
    {
        history.Search(text);
        return new Wish.Load();
    }

    private static Wish.Load Filter(ListPlace list, string text, bool faults)
    {
        list.Filter(text, faults);
        return new Wish.Load();
    }

    private Wish? Type(Prompt prompt, ConsoleKeyInfo key)
    {
        switch (key.Key)
        {
            case ConsoleKey.Enter:
                Prompt = null;
                return prompt.Accept(prompt.Text);
            case ConsoleKey.Escape:
                Prompt = null;
                return prompt.Typed?.Invoke("");
            case ConsoleKey.Backspace:
                return Typed(prompt with { Text = prompt.Text.Length > 0 ? prompt.Text[..^1] : "" });
            default:
                return char.IsControl(key.KeyChar) ? null : Typed(prompt with { Text = prompt.Text + key.KeyChar });
        }
    }

    private Wish? Typed(Prompt prompt)
    {
        Prompt = prompt;
        return prompt.Typed?.Invoke(prompt.Text);
    }
}
