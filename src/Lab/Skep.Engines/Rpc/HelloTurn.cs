using System.Net.Sockets;
using Skep.Rpc.Polling;

namespace Skep.Engines.Rpc;

/// <summary>
/// Lets only some engines connect and compute a TLS hello at a time. Real engines have a CPU each. Here, thousands of
/// new hellos would delay the handshakes that a manager has already answered, until those time out.
/// </summary>
internal sealed class HelloTurn : IDisposable
{
    private const int AtATime = 32;

    /// <summary>An engine whose manager is cut off must not hold up the others.</summary>
    private static readonly TimeSpan MaxLength = TimeSpan.FromMilliseconds(250);

    private static readonly SemaphoreSlim Turns = new(AtATime);

    private readonly CancellationTokenSource _timeout = new(MaxLength);
    private int _isOver;

    private HelloTurn() => _timeout.Token.Register(EndUnlessConnected);

    /// <summary>The socket that is connecting.</summary>
    public Socket? Socket { get; set; }

    public static async Task<HelloTurn> WaitAsync(CancellationToken cancellation)
    {
        await Turns.WaitAsync(cancellation).ConfigureAwait(false);
        return new HelloTurn();
    }

    public void Dispose()
    {
        _timeout.Dispose();
        End();
    }

    /// <summary>A connected socket waits only for this process, which is then too busy for more hellos.</summary>
    private void EndUnlessConnected()
    {
        if (Socket is not { } socket || TcpInfo.IsClosed(socket))
            End();
    }

    private void End()
    {
        if (Interlocked.Exchange(ref _isOver, 1) == 0)
            Turns.Release();
    }
}
