using System.Collections.Concurrent;
using Grpc.Core;
using Skep.Log.Replication;

namespace Skep.Log.Transport;

/// <summary>Sends messages to the other members over gRPC: one permanent stream to each, and one call for each snapshot.</summary>
/// <param name="channelOf">Returns the channel to a member; null if its address is unknown.</param>
public sealed class GrpcTransport(Func<ulong, ChannelBase?> channelOf, TimeProvider time, ILogger logger) : ITransport, IAsyncDisposable
{
    private readonly ConcurrentDictionary<ulong, RaftPeer> _peers = new();
    private readonly CancellationTokenSource _closing = new();
    private Replica? _replica;

    /// <summary>Sets the replica whose messages are sent. Messages before that are dropped.</summary>
    public void Attach(Replica replica) => _replica = replica;

    public void Send(IReadOnlyList<Message> messages)
    {
        if (_replica is not { } replica || _closing.IsCancellationRequested)
            return;
        foreach (var message in messages)
        {
            var peer = _peers.GetOrAdd(message.To, id => new RaftPeer(id, replica, channelOf, time, logger, _closing.Token));
            peer.Send(message);
        }
    }

    /// <summary>Closes the connections to members that have left the group.</summary>
    public async Task KeepOnlyAsync(Membership membership)
    {
        ArgumentNullException.ThrowIfNull(membership);
        foreach (var (id, peer) in _peers)
        {
            if (!membership.Contains(id) && _peers.TryRemove(KeyValuePair.Create(id, peer)))
                await peer.DisposeAsync().ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        foreach (var peer in _peers.Values)
            await peer.DisposeAsync().ConfigureAwait(false);
        _closing.Dispose();
    }
}
