using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Counts the requests of each client where a route limits them.</summary>
internal sealed class ClientRates
{
    private const int MostClients = 100_000;

    /// <summary>When each client will have used up nothing.</summary>
    private readonly ConcurrentDictionary<(string Limit, IPAddress Client), long> _free = new();

    /// <returns>How long the client must wait; zero if the request may pass.</returns>
    public TimeSpan WaitOf(RateLimit limit, IPAddress client)
    {
        if (_free.Count >= MostClients)
            _free.Clear();
        var (now, each) = (Stopwatch.GetTimestamp(), (long)(Stopwatch.Frequency / limit.PerSecond));
        for (var key = (limit.Name, PlaceOf(client)); ;)
        {
            var isKnown = _free.TryGetValue(key, out var free);
            var next = Math.Max(free, now) + each;
            var wait = next - now - ((double)each * limit.Burst);
            if (wait > 0)
                return Stopwatch.GetElapsedTime(0, (long)wait);
            if (isKnown ? _free.TryUpdate(key, next, free) : _free.TryAdd(key, next))
                return TimeSpan.Zero;
        }
    }

    /// <summary>With IPv6, everybody has as many addresses as they like within one network.</summary>
    private static IPAddress PlaceOf(IPAddress client) => client.AddressFamily == AddressFamily.InterNetworkV6 ? new IPAddress([.. client.GetAddressBytes().AsSpan(0, 8), .. new byte[8]]) : client;
}
