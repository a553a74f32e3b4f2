using Grpc.Core;
using Skep.Dispatch.Leader;

namespace Skep.Manager;

/// <summary>The leader of the cluster, as this manager's log knows it, and the channel to it.</summary>
/// <param name="channelTo">See <see cref="MemberWorld.ChannelTo"/>.</param>
public sealed class CurrentLeader(ulong self, Func<ulong, ChannelBase?> channelTo, TimeProvider time) : ILeaderLocator, IDisposable
{
    /// <summary>How long calls to a former leader may still wait. If it lives, it answers that it has not taken them; if it hangs, it never answers.</summary>
    private static readonly TimeSpan AnswerPatience = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private CancellationTokenSource _leads = NewToken(time);
    private ulong _raftId;
    private ulong _lastOther;

    /// <summary>The Raft id of the leader; 0 when none is known.</summary>
    public ulong RaftId => Volatile.Read(ref _raftId);

    /// <summary>The Raft id of the last leader other than this manager; 0 if there was none.</summary>
    public ulong LastOther => Volatile.Read(ref _lastOther);

    public bool HasLeader => RaftId != 0;

    public LeaderAddress? Leader
    {
        get
        {
            lock (_lock)
                return _raftId == 0 || _raftId == self || channelTo(_raftId) is not { } channel ? null : new LeaderAddress(channel, _leads.Token);
        }
    }

    /// <summary>The log calls this when the leader changes; 0 means that there is none.</summary>
    public void OnChanged(ulong raftId)
    {
        CancellationTokenSource former;
        lock (_lock)
        {
            former = _leads;
            _leads = NewToken(time);
            Volatile.Write(ref _raftId, raftId);
            if (raftId != 0 && raftId != self)
                Volatile.Write(ref _lastOther, raftId);
        }
        former.CancelAfter(AnswerPatience);
    }

    public void Dispose() => _leads.Cancel();

    private static CancellationTokenSource NewToken(TimeProvider time) => new(Timeout.InfiniteTimeSpan, time);
}
