using System.Diagnostics;

namespace Skep.Client;

/// <summary>Uses a process as a connection: written bytes go to its standard input, and reads return its standard output.</summary>
/// <param name="failure">Makes the exception for a process that ended without an answer.</param>
public sealed class ProcessStream(Process process, Func<(int ExitCode, string Errors), Exception> failure)
    : SequentialStream(FileAccess.ReadWrite)
{
    private readonly Stream _input = process.StandardInput.BaseStream;
    private readonly Stream _output = process.StandardOutput.BaseStream;
    private readonly Task<string> _errors = ProcessText.ReadAsync(process, process.StandardError);
    private bool _hasAnswered;

    public bool HasExited => process.HasExited;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await _output.ReadAsync(buffer, cancellationToken);
        // TLS reads nothing at first, only to wait.
        if (buffer.Length == 0)
            return 0;
        if (read == 0 && !_hasAnswered)
            await ThrowIfFailedAsync(cancellationToken);
        _hasAnswered = true;
        return read;
    }

    /// <summary>Tells the process that nothing more will be written. It may still answer.</summary>
    public void EndWrites() => _input.Close();

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await _input.WriteAsync(buffer, cancellationToken);
            await _input.FlushAsync(cancellationToken);
        }
        catch (IOException) when (!_hasAnswered)
        {
            await ThrowIfFailedAsync(cancellationToken);
            throw;
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) => WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    private async Task ThrowIfFailedAsync(CancellationToken cancellation)
    {
        await process.WaitForExitAsync(cancellation);
        if (process.ExitCode != 0)
            throw new IOException("the connection was closed", failure((process.ExitCode, await _errors)));
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            if (!process.HasExited)
                process.Kill();
            process.Dispose();
        }
        base.Dispose(disposing);
    }
}
