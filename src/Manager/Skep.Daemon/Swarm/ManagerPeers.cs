using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Dispatch;
using Skep.Security.Managers;

namespace Skep.Daemon.Swarm;

/// <summary>The other managers and the channels to them. Addresses come from the state or, until the state has them, from swarm.json.</summary>
internal sealed class ManagerPeers(SwarmFile remembered, StateStore store, ManagerCertificate certificate, ClusterTrust trust) : IManagerPeers, IDisposable
{
    private readonly ConcurrentDictionary<string, GrpcChannel> _channels = new();

    /// <summary>Every other manager with a vote, with a channel to it.</summary>
    public IReadOnlyList<ManagerPeer> Others =>
        [.. store.Read(state => state.Managers.Values.Where(manager => manager.IsVoter && manager.RaftId != remembered.RaftId).ToList())
            .Select(manager => new ManagerPeer(manager.Id, Open(manager.Addr)))];

    /// <summary>The channel to a Raft member; null when its address is not known.</summary>
    public ChannelBase? ChannelOf(ulong raftId)
    {
        var address = store.Read(state => state.Managers.Values.FirstOrDefault(manager => manager.RaftId == raftId))?.Addr ?? remembered.Peers.FirstOrDefault(peer => peer.RaftId == raftId)?.Addr;
        return address is null ? null : Open(address);
    }

    public void Dispose()
    {
        foreach (var channel in _channels.Values)
            channel.Dispose();
    }

    private GrpcChannel Open(string address)
    {
        if (_channels.TryGetValue(address, out var open))
            return open;
        CloseFormer();
        return _channels.GetOrAdd(address, static (to, own) => ManagerChannel.Open(to, own.certificate, own.trust), (certificate, trust));
    }

    /// <summary>Closes the channels to addresses that no manager has any more.</summary>
    private void CloseFormer()
    {
        var present = store.Read(state => state.Managers.Values.Select(manager => manager.Addr).Concat(remembered.Peers.Select(peer => peer.Addr)).ToHashSet());
        foreach (var former in _channels.Keys.Where(address => !present.Contains(address)))
        {
            if (_channels.TryRemove(former, out var channel))
                channel.Dispose();
        }
    }
}
