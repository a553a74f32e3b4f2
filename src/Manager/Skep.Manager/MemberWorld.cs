using Grpc.Core;
using Skep.Dispatch;

namespace Skep.Manager;

/// <summary>What a manager needs from outside. skepd passes the real clock and network, the simulation its own.</summary>
public sealed record MemberWorld
{
    public required TimeProvider Time { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    /// <summary>Returns as many unpredictable bytes as it is asked for. Ids are made from them.</summary>
    public required Func<int, byte[]> NewBytes { get; init; }

    /// <summary>Returns the channel to the manager with this Raft id; null when its address is not known.</summary>
    public required Func<ulong, ChannelBase?> ChannelTo { get; init; }

    /// <summary>Where the leader's loop runs; null: on the scheduler that starts it.</summary>
    public TaskScheduler? LoopScheduler { get; init; }

    /// <summary>Says whether this machine had time to spare since the last call.</summary>
    public Func<bool> HasTimeToSpare { get; init; } = () => true;

    /// <inheritdoc cref="Skep.Dispatch.Sessions.NodeSessions.IsBehind"/>
    public Func<bool> IsBehind { get; init; } = () => false;

    /// <summary>Wraps the manager for the parts that serve nodes. A test can break a promise here.</summary>
    public Func<IManager, IManager> SeenByNodes { get; init; } = manager => manager;

    public DispatchOptions Dispatch { get; init; } = new();

    public ManagerErrands Errands { get; init; } = new();
}
