using System.Buffers.Binary;

namespace Skep.Client;

/// <summary>One line of a task's output. The time is there if it was asked for.</summary>
public sealed record LogLine(bool IsError, string? Time, string NodeId, string TaskId, ReadOnlyMemory<byte> Text);

/// <summary>The managers have sent all the logs that they got, but some are missing.</summary>
public sealed class IncompleteLogException(string message) : CommandException(message);

/// <summary>
/// Reads the answer of the Docker API to /services/ID/logs with details: each line has a header of 8 bytes (its stream, and its length), and then
/// "[TIME ]NAME=VALUE,NAME=VALUE TEXT", where two of the names say which task on which node it was.
/// </summary>
public static class LogStream
{
    private const int HeaderLength = 8;
    private const int Error = 3;

    /// <summary>In bytes. skepd accepts no longer ones from engines.</summary>
    private const uint LongestLine = 16 << 20;

    /// <exception cref="CommandException">The managers could not get all the logs. The message says why.</exception>
    public static async IAsyncEnumerable<LogLine> ReadAsync(Stream stream, bool hasTimes, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var (kind, line) in ReadFramesAsync(stream, cancellation))
            yield return kind == Error ? throw Incomplete(line) : Parse(line, kind == 2, hasTimes);
    }

    /// <summary>The parts behind the headers, each with the number of its stream. Commands in containers answer so too.</summary>
    public static async IAsyncEnumerable<(byte Kind, byte[] Content)> ReadFramesAsync(Stream stream, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        var header = new byte[HeaderLength];
        while (await stream.ReadAtLeastAsync(header, HeaderLength, throwOnEndOfStream: false, cancellation) == HeaderLength)
        {
            var length = BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(4));
            if (length > LongestLine)
                throw new CommandException(
                    $"invalid log stream: it has a line of {length} bytes. Check that -H names a manager's Docker API");
            var line = new byte[length];
            await stream.ReadExactlyAsync(line, cancellation);
            yield return (header[0], line);
        }
    }

    private static IncompleteLogException Incomplete(byte[] reason) => new(Encoding.UTF8.GetString(reason).Trim());

    internal static LogLine Parse(ReadOnlyMemory<byte> line, bool isError, bool hasTime)
    {
        var time = hasTime ? NextWord(ref line) : null;
        var details = NextWord(ref line).Split(',').Select(detail => detail.Split('=', 2)).Where(detail => detail.Length == 2).ToLookup(detail => detail[0], detail => detail[1]);
        string Id(string of) => details[$"com.docker.swarm.{of}.id"].FirstOrDefault() ?? "";
        return new LogLine(isError, time, Id("node"), Id("task"), line);
    }

    private static string NextWord(ref ReadOnlyMemory<byte> line)
    {
        var end = line.Span.IndexOf((byte)' ');
        var word = Encoding.UTF8.GetString(end < 0 ? line.Span : line.Span[..end]);
        line = end < 0 ? default : line[(end + 1)..];
        return word;
    }
}
