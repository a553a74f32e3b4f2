using Skep.Docker;

namespace Skep.Dispatch.Sessions;

/// <summary>Tells whether many of this manager's trusted nodes are silent at once. The manager itself may then be cut off.</summary>
/// <param name="isHeard">Whether a recorded session is here, and has no overdue heartbeat.</param>
internal sealed class SilenceCount(IManager manager, Func<HeldSession, bool> isHeard, TimeProvider time)
{
    /// <summary>Thousands of nodes may time out within seconds, and counting takes a pass over all of them.</summary>
    private static readonly TimeSpan CacheTime = TimeSpan.FromSeconds(1);

    /// <summary>"Few" lets nodes be marked down, so it is kept only briefly, and longer where counting costs more.</summary>
    private static readonly TimeSpan FewCacheTimePerNode = TimeSpan.FromMicroseconds(10);

    private readonly Lock _lock = new();
    private (bool AreMany, long CountedAt, TimeSpan Life) _last;

    public bool AreMany()
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_last.CountedAt) >= _last.Life)
            {
                var (areMany, nodes) = manager.Store.Read(state => (AreManyIn(state), state.Sessions.Count));
                _last = (areMany, time.GetTimestamp(), areMany ? CacheTime : nodes * FewCacheTimePerNode);
            }
            return _last.AreMany;
        }
    }

    private bool AreManyIn(ClusterState state)
    {
        var own = state.Sessions.Values.Where(session => session.Run == manager.Self.Run && state.Trusts(session.NodeId)
            && state.Nodes.GetValueOrDefault(session.NodeId) is { Status.State: not Wire.NodeStatus.Types.State.Down }).ToList();
        return SilentNodes.AreMany(own.Count(session => !isHeard(session)), own.Count);
    }
}
