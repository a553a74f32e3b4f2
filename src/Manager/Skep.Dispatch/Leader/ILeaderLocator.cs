namespace Skep.Dispatch.Leader;

/// <summary>Knows which manager leads, according to the log, and how to reach it.</summary>
public interface ILeaderLocator
{
    /// <summary>The leader; null when there is none, or when this manager leads.</summary>
    LeaderAddress? Leader { get; }

    /// <summary>Whether any manager leads, this one included.</summary>
    bool HasLeader { get; }
}

/// <summary>Another manager that leads.</summary>
/// <param name="Replaced">Fires when this manager knows that the leader was replaced, and no longer expects its answers.</param>
public sealed record LeaderAddress(ChannelBase Channel, CancellationToken Replaced);
