using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Skep.Volumes.Worker;

/// <summary>Times TCP handshakes, because firewalls may drop pings.</summary>
internal static class RoundTrip
{
    /// <summary>Every node's engine listens there, and firewalls admit the other nodes.</summary>
    public const int EnginePort = 7946;

    private const int Samples = 20;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    /// <returns>The shortest, which a busy CPU has delayed least.</returns>
    /// <exception cref="IOException">It does not answer.</exception>
    public static async Task<TimeSpan> MeasureAsync(IPEndPoint peer)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        var shortest = TimeSpan.MaxValue;
        try
        {
            for (var count = 0; count < Samples; count++)
            {
                using var socket = new Socket(peer.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                var began = Stopwatch.GetTimestamp();
                await socket.ConnectAsync(peer, timeout.Token);
                shortest = TimeSpan.FromTicks(Math.Min(shortest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
            }
            return shortest;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return shortest < s_timeout ? shortest : throw new IOException($"{peer} does not answer", e);
        }
    }
}
