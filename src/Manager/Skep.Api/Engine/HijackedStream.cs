using System.IO.Pipelines;
using System.Net.Sockets;

namespace Skep.Api.Engine;

/// <summary>
/// Copies the bytes of one hijacked connection in both directions. When the client ends its input, the engine's input ends, and the output goes on. When the engine
/// ends its output, the connection ends. An error on one side closes the other one.
/// </summary>
/// <param name="output">The engine's bytes after the head of its answer.</param>
/// <param name="engine">The connection to the engine. This class closes its sending side.</param>
internal sealed class HijackedStream(IDuplexPipe client, Stream output, Socket engine, Action cutClient)
{
    private const int BufferBytes = 64 << 10;

    public async Task RunAsync()
    {
        using var over = new CancellationTokenSource();
        var input = CopyInputAsync(over.Token);
        var clean = await CopyOutputAsync();
        await over.CancelAsync();
        if (!clean) cutClient();
        await input;
    }

    /// <summary>Copies from the client to the engine, until the client ends its input or <paramref name="over"/> fires.</summary>
    private async Task CopyInputAsync(CancellationToken over)
    {
        try
        {
            while (true)
            {
                var read = await client.Input.ReadAsync(over);
                foreach (var segment in read.Buffer)
                {
                    var rest = segment;
                    while (!rest.IsEmpty) rest = rest[await engine.SendAsync(rest, SocketFlags.None, over)..];
                }
                client.Input.AdvanceTo(read.Buffer.End);
                if (read.IsCompleted) break;
            }
            engine.Shutdown(SocketShutdown.Send);
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.Shutdown or SocketError.ConnectionReset or SocketError.ConnectionAborted)
        {
            // The engine accepts no more input, but may still send output.
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or SocketException or ObjectDisposedException or InvalidOperationException)
        {
            engine.Dispose(); // the client is gone, so the output is not needed
        }
    }

    /// <summary>Copies from the engine to the client. Returns true when the engine has ended its output, and false when either side failed.</summary>
    private async Task<bool> CopyOutputAsync()
    {
        try
        {
            while (true)
            {
                var n = await output.ReadAsync(client.Output.GetMemory(BufferBytes));
                if (n == 0) return true;
                client.Output.Advance(n);
                var flushed = await client.Output.FlushAsync();
                if (flushed.IsCompleted) return false;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or SocketException or ObjectDisposedException or InvalidOperationException)
        {
            return false;
        }
    }
}
