namespace Skep.Cli.Top;

/// <summary>The page that ? opens.</summary>
internal static class TopHelp
{
    private static readonly (string Keys, string Meaning)[] s_keys =
    [
        ("arrows, j k, space, g G", "move"),
        ("enter", "open: the tasks of a service or a node"),
        ("esc", "back"),
        (":svc  :node  :task  :net", "go to a list; a word behind it is a filter, as in :node paris"),
        (":history", "what happened, the newest first"),
        (":overview  :q", "the first screen; leave"),
        ("/", "filter the list. All words must be in a row; -word must not"),
        ("f", "only rows with something wrong"),
        ("", ""),
        ("l", "the log, as it is printed"),
        ("e", "a shell in the container"),
        ("d", "why it does not run as it should, and what helps"),
        ("s", "scale the service"),
        ("r", "restart the service's tasks"),
        ("i", "give the service a new image"),
        ("b", "roll the service back to what it was before its last change"),
        ("x  p  a", "drain a node, pause it, let it work again"),
        ("H", "the history of the service or node"),
        ("", ""),
        ("", "Before anything changes, the last line says what will happen, and asks."),
    ];

    public static TextPlace Make()
    {
        var help = new TextPlace("Keys");
        foreach (var (keys, meaning) in s_keys)
            help.Add($"  {keys,-26}{meaning}", Tone.Plain);
        return help;
    }
}
