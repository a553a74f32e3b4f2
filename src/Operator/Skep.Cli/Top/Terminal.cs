using System.Text;

namespace Skep.Cli.Top;

/// <summary>The terminal as a screen. It gets back what it showed before.</summary>
internal sealed class Terminal : IDisposable
{
    private const string Begin = "\e[?1049h\e[?25l";
    private const string End = "\e[?25h\e[?1049l";

    private readonly bool _hasColours = Environment.GetEnvironmentVariable("NO_COLOR") is null or "";
    private readonly bool _wasControlCInput = Console.TreatControlCAsInput;

    public Terminal() => Enter();

    public static int Width => Math.Max(20, Console.WindowWidth);

    public static int Height => Math.Max(8, Console.WindowHeight);

    /// <summary>That of the cluster's name (<see cref="View.ClusterName.Colours"/>).</summary>
    public string ClusterColour { get; set; } = "";

    /// <summary>Writes all lines at once, over those that were there, so that nothing flickers.</summary>
    public void Draw(IReadOnlyList<Line> lines)
    {
        var text = new StringBuilder("\e[H");
        var width = Width;
        for (var index = 0; index < Math.Min(lines.Count, Height); index++)
        {
            text.Append(index == 0 ? "" : "\r\n");
            Append(text, lines[index], width);
        }
        Console.Out.Write(text.Append("\e[J"));
    }

    /// <summary>Gives the terminal to another program for a while.</summary>
    public async Task LendAsync(Func<Task> use)
    {
        Dispose();
        try
        {
            await use();
        }
        finally
        {
            Enter();
        }
    }

    public void Dispose()
    {
        Console.Out.Write(End);
        Console.TreatControlCAsInput = _wasControlCInput;
    }

    private static void Enter()
    {
        Console.TreatControlCAsInput = true;
        Console.Out.Write(Begin);
    }

    private void Append(StringBuilder text, Line line, int width)
    {
        var room = width;
        var background = line.IsSelected ? ";7" : "";
        foreach (var (piece, tone) in line.Pieces)
            Append(piece, tone);
        if (line.Right.Text is { Length: > 0 } right && right.Length < room)
            Append(new string(' ', room - right.Length) + right, line.Right.Tone);
        if (line.IsSelected)
            Append(new string(' ', room), Tone.Plain);
        text.Append("\e[0m\e[K");

        void Append(string piece, Tone tone)
        {
            var shown = piece.Length <= room ? piece : piece[..room];
            room -= shown.Length;
            text.Append("\e[0").Append(background).Append(_hasColours && !line.IsSelected ? ColourOf(tone) : "").Append('m').Append(Printable(shown));
        }
    }

    /// <summary>The sixteen colours that every terminal has, in the shades that its owner chose.</summary>
    private string ColourOf(Tone tone) => tone switch
    {
        Tone.Faint => ";90",
        Tone.Good => ";32",
        Tone.Warning => ";33",
        Tone.Critical => ";31",
        Tone.Title => ";1",
        Tone.Cluster => ClusterColour switch { "red" => ";97;41", "yellow" => ";30;43", "green" => ";97;42", "blue" => ";97;44", "purple" => ";97;45", "grey" => ";97;100", _ => ";7" },
        _ => "",
    };

    /// <summary>Names and errors come from nodes. None of them may control the operator's terminal.</summary>
    private static string Printable(string text) => text.Any(char.IsControl) ? string.Concat(text.Select(letter => char.IsControl(letter) ? ' ' : letter)) : text;
}
