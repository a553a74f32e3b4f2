namespace Skep.Operations;

/// <summary>Progress of a wait. In a terminal it is one line that changes; elsewhere a line comes every few seconds at most.</summary>
public sealed class StatusLine(OperationContext context)
{
    private const string ErasePrevious = "\e[1A\e[2K";
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private string _status = "";
    private long _writtenAt = context.Clock.GetTimestamp();

    /// <summary>Writes a line that stays.</summary>
    public void Report(string line) => Write(line, status: "");

    /// <summary>Writes a line that the next one replaces.</summary>
    public void Show(string line)
    {
        var width = context.TerminalWidth?.Invoke();
        if (line == _status || (width is null && context.Clock.GetElapsedTime(_writtenAt) < s_interval))
            return;
        // A line that wraps could not be erased.
        Write(width > 1 && line.Length >= width ? line[..(width.Value - 1)] : line, status: line);
    }

    private void Write(string text, string status)
    {
        context.Report(context.TerminalWidth is not null && _status.Length > 0 ? ErasePrevious + text : text);
        (_status, _writtenAt) = (status, context.Clock.GetTimestamp());
    }
}
