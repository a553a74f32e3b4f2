namespace Skep.Cli.Top;

/// <summary>The page that ? opens.</summary>
internal static class TopHelp
{
    private static readonly (string Keys, string Meaning)[] s_keys =
    [
        ("arrows, j k, space, g G", "move"),
        ("enter", "open: the tasks of a service or a node"),
        ("esc", "back"),
        (":svc  :node  :task  :net", "open a list, with an optional filter: :node paris"),
        (":history", "show the history, newest first"),
        (":overview  :q", "open the overview; quit"),
        ("/", "filter the list. All words must be in a row; -word must not"),
        ("f", "show only rows with problems"),
        ("", ""),
        ("l", "follow the logs"),
        ("e", "open a shell in the container"),
        ("d", "explain why it is not running"),
        ("s", "scale the service"),
        ("r", "restart the service's tasks"),
        ("i", "update the service's image"),
        ("b", "roll the service back to its previous spec"),
        ("x  p  a", "drain, pause or activate the node"),
        ("H", "show the history of the service or node"),
        ("", ""),
        ("", "Every change asks for confirmation first."),
    ];

    public static TextPlace Make()
    {
        var help = new TextPlace("Keys");
        foreach (var (keys, meaning) in s_keys)
            help.Add($"  {keys,-26}{meaning}", Tone.Plain);
        return help;
    }
}
