using Grpc.Core;
using Skep.Dispatch;
using Skep.Errands.Faults;
using Skep.Errands.Load;
using Skep.Errands.Repositories;
using Skep.Errands.Volumes;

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

    /// <summary>Who hears of faults; null: nobody.</summary>
    public FaultOutlet? Faults { get; init; }

    /// <summary>Who measures loads; null: nothing is rebalanced or scaled.</summary>
    public ILoadSource? Loads { get; init; }

    /// <summary>Who deploys the repositories that are followed; null: nobody.</summary>
    public IRepositories? Repositories { get; init; }

    /// <summary>Null if volume records are confirmed only by hand.</summary>
    public VolumeConfirmer? Volumes { get; init; }
}
