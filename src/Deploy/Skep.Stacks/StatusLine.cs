using Skep.Work;

namespace Skep.Stacks;

/// <summary>Progress of a wait. In a terminal it is one line that changes; elsewhere a new line comes every few seconds.</summary>
/// <param name="terminalWidth">Null unless the output is a terminal.</param>
public sealed class StatusLine(Action<string> write, TimeProvider clock, Func<int>? terminalWidth = null)
{
    private const string ErasePrevious = "\e[1A\e[2K";

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(500);

    private string _status = "";
    private long _writtenAt = clock.GetTimestamp();
    private long _changedAt;

    /// <summary>Writes a line that stays.</summary>
    public void Report(string line) => Write(line, status: "");

    /// <summary>Writes a line that the next one replaces. If it stays the same, it is repeated with its age.</summary>
    public void Show(string line)
    {
        var (width, isSame) = (terminalWidth?.Invoke(), line == _status);
        var age = isSame ? clock.GetElapsedTime(_changedAt) : TimeSpan.Zero;
        // A long wait must not flood the log of a pipeline.
        var pause = width is null ? (age / 10 > s_interval ? age / 10 : s_interval) : isSame ? s_interval : TimeSpan.Zero;
        if (clock.GetElapsedTime(_writtenAt) < pause)
            return;
        if (!isSame)
            _changedAt = clock.GetTimestamp();
        var text = isSame ? $"{line} ({(int)age.TotalSeconds} s)" : line;
        // A line that wraps could not be erased.
        Write(width > 1 && text.Length >= width ? text[..(width.Value - 1)] : text, status: line);
    }

    /// <summary>Shows a status for as long as the work takes, unless it is quick.</summary>
    public async Task<T> DuringAsync<T>(Task<T> work, Func<string> status)
    {
        await DuringAsync((Task)work, status);
        return await work;
    }

    /// <inheritdoc cref="DuringAsync{T}"/>
    public async Task DuringAsync(Task work, Func<string> status)
    {
        while (!await work.EndsWithinAsync(s_tick, clock))
            Show(status());
        await work;
    }

    private void Write(string text, string status)
    {
        write(terminalWidth is not null && _status.Length > 0 ? ErasePrevious + text : text);
        (_status, _writtenAt) = (status, clock.GetTimestamp());
    }
}
