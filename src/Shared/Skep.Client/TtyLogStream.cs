using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Skep.Work;

namespace Skep.Client;

/// <summary>
/// Reads the log of a service with a TTY, with times and details. It is like a <see cref="LogStream"/> without headers,
/// so a line ends with its newline, or where the time and details of the next one begin.
/// </summary>
internal static partial class TtyLogStream
{
    /// <summary>The last output of a task may have no newline. It is shown when nothing follows for this time.</summary>
    private static readonly TimeSpan PartialLineDelay = TimeSpan.FromSeconds(1);

    /// <remarks>What a broken connection leaves of its last line is dropped.</remarks>
    public static async IAsyncEnumerable<LogLine> ReadAsync(
        Stream stream, TimeProvider clock, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var buffer = new byte[16 << 10];
        // Latin-1 has one character for each byte.
        var pending = "";
        while (true)
        {
            var reading = stream.ReadAsync(buffer, cancellation).AsTask();
            if (Prefix().IsMatch(pending) && !await reading.EndsWithinAsync(PartialLineDelay, clock))
            {
                yield return Parse(pending);
                pending = "";
            }
            var count = await reading;
            pending += Encoding.Latin1.GetString(buffer, 0, count);
            var start = 0;
            for (int end; (end = EndOfLine(pending, start)) > 0; start = end)
                yield return Parse(pending[start..end]);
            pending = pending[start..];
            if (count > 0)
                continue;
            if (Prefix().IsMatch(pending))
                yield return Parse(pending);
            yield break;
        }
    }

    /// <returns>0 if it has not come yet.</returns>
    private static int EndOfLine(string text, int start)
    {
        if (start == text.Length)
            return 0;
        var afterNewline = text.IndexOf('\n', start) + 1;
        var next = Prefix().Match(text, start + 1, (afterNewline > 0 ? afterNewline : text.Length) - start - 1);
        return next.Success ? next.Index : afterNewline;
    }

    private static LogLine Parse(string line) => Prefix().Match(line) is { Success: true, Index: 0 }
        ? LogStream.Parse(Encoding.Latin1.GetBytes(line), isError: false, hasTime: true)
        : new(IsError: false, Time: null, NodeId: "", TaskId: "", Encoding.Latin1.GetBytes(line));

    [GeneratedRegex(@"[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}\.[0-9]{9}Z [^ \n]*com\.docker\.swarm\.task\.id=[^ \n]+ ")]
    private static partial Regex Prefix();
}
