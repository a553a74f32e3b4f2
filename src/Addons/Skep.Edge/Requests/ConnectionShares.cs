using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Skep.Edge.Requests;

/// <summary>Sees that nobody takes all connections. One client may have half of them; of the other half, each gets a twentieth.</summary>
/// <param name="most">How many there may be in all.</param>
internal sealed class ConnectionShares(int most)
{
    private readonly ConcurrentDictionary<IPAddress, int> _open = new();
    private int _all;

    /// <summary>Whether an address is that of a load balancer, which has the connections of all clients.</summary>
    public Func<IPAddress, bool> IsExempt { get; init; } = _ => false;

    /// <summary>Closes a connection. It also gets the reason.</summary>
    public Action<ConnectionContext, string> Refuse { get; init; } = (connection, _) => connection.Abort();

    public ConnectionDelegate Limit(ConnectionDelegate next) => async connection =>
    {
        if (connection.RemoteEndPoint is not IPEndPoint { Address: var client } || IsExempt(client))
        {
            await next(connection);
            return;
        }
        var (all, own) = (Interlocked.Increment(ref _all), _open.AddOrUpdate(client, 1, static (_, count) => count + 1));
        try
        {
            if (MayHave(all, own))
                await next(connection);
            else
                Refuse(connection, $"{TrustedProxies.Unmapped(client)} has used up its share of the {most} connections");
        }
        finally
        {
            Interlocked.Decrement(ref _all);
            // The last one takes the entry away, unless another one has just come.
            if (_open.AddOrUpdate(client, 0, static (_, count) => count - 1) == 0)
                _open.TryRemove(new(client, 0));
        }
    };

    internal bool MayHave(int all, int own) => all <= most / 2 || own <= most / 20;
}
