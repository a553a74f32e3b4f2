using Microsoft.Win32.SafeHandles;
using Skep.Client;

namespace Skep.Operations.Containers;

/// <summary>Where logs are printed. Its errors are told apart from those of the connection to the managers.</summary>
public sealed class LogOutput(Stream stream)
{
    private const int BrokenPipe = 32;

    /// <summary>The console's own stream ignores that a pipe has lost its reader, so a followed log would never end.</summary>
    public static LogOutput Stdout(bool follows) =>
        new(follows && Console.IsOutputRedirected
            && new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0) is { CanSeek: false } pipe
            ? pipe
            : Console.OpenStandardOutput());

    /// <exception cref="OperationCanceledException">The reader has read enough, as head does.</exception>
    public async Task WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        try
        {
            await stream.WriteAsync(bytes, cancellation);
        }
        catch (IOException e) when (e.HResult == BrokenPipe)
        {
            throw new OperationCanceledException();
        }
        catch (IOException e)
        {
            throw new CommandException($"cannot write the logs: {e.Message}");
        }
    }
}
