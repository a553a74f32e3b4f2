using Skep.Docker;

namespace Skep.Dispatch.Sessions;

/// <summary>Tells whether many of this manager's nodes are silent at once. The manager itself may then be cut off.</summary>
/// <param name="isHeard">Whether a recorded session is here, and has no overdue heartbeat.</param>
internal sealed class SilenceCount(IManager manager, Func<HeldSession, bool> isHeard, TimeProvider time)
{
    /// <summary>Thousands of nodes may time out within seconds, and counting takes a pass over all of them.</summary>
    private static readonly TimeSpan CacheTime = TimeSpan.FromSeconds(1);

    private long _manyAt;

    public bool AreMany()
    {
        if (Volatile.Read(ref _manyAt) is not 0 and var counted && time.GetElapsedTime(counted) < CacheTime)
            return true;
        if (!manager.Store.Read(AreManyIn))
            return false;
        Volatile.Write(ref _manyAt, time.GetTimestamp());
        return true;
    }

    private bool AreManyIn(ClusterState state)
    {
        var own = state.Sessions.Values.Where(session => session.Run == manager.Self.Run
            && state.Nodes.GetValueOrDefault(session.NodeId) is { Status.State: not Wire.NodeStatus.Types.State.Down }).ToList();
        return SilentNodes.AreMany(own.Count(session => !isHeard(session)), own.Count);
    }
}
