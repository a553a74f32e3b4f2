using System.Diagnostics;

namespace Skep.Cli.Deploy;

/// <summary>What a deployment says as it goes. In a terminal a service has one line, which changes until it is done; elsewhere a line comes every few seconds at most.</summary>
/// <param name="write">Writes a line.</param>
internal sealed class DeployProgress(Action<string> write)
{
    private const string Above = "\e[1A\e[2K";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private readonly bool _isTerminal = !Console.IsOutputRedirected;
    private string _passing = "";
    private long _written = Stopwatch.GetTimestamp();

    /// <summary>Says what is done.</summary>
    public void Tell(string line)
    {
        write(_isTerminal && _passing.Length > 0 ? Above + line : line);
        (_passing, _written) = ("", Stopwatch.GetTimestamp());
    }

    /// <summary>Says how far something is.</summary>
    public void Show(string line)
    {
        if (line == _passing || (!_isTerminal && Stopwatch.GetElapsedTime(_written) < Pause))
            return;
        // A line that wraps could not be taken back.
        var shown = _isTerminal && Console.WindowWidth > 1 && line.Length >= Console.WindowWidth ? line[..(Console.WindowWidth - 1)] : line;
        write(_isTerminal && _passing.Length > 0 ? Above + shown : shown);
        (_passing, _written) = (line, Stopwatch.GetTimestamp());
    }
}
