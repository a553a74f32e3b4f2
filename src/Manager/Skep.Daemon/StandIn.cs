using Skep.Api.Engine;
using Skep.Api.Hosting;
using Skep.Client;

namespace Skep.Daemon;

/// <summary>The engine answers on skepd's sockets while skepd is away: <c>skepd stand-in</c>, which packaging/skepd/skepd-away.service runs. It reads no settings, which may be what keeps skepd away.</summary>
internal static class StandIn
{
    public const string Command = "stand-in";

    /// <summary>Who connects while skepd restarts waits for it, and is not told by the engine that there is no cluster.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(600);

    /// <summary>Runs until the process is ended.</summary>
    public static async Task<int> RunAsync()
    {
        await Task.Delay(Patience);
        await Task.WhenAll(InheritedSockets.All.Select(async socket =>
        {
            // Who cannot reach the engine loses the connection, and reads that there is no docker daemon.
            using var relay = new Relay(async cancellation => await EngineAddress.Default.ConnectAsync(cancellation), _ => { });
            relay.Listen(socket);
            await relay.RunAsync(CancellationToken.None);
        }));
        // Without a socket there is nothing to stand in for.
        return 1;
    }
}
