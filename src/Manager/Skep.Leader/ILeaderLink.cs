namespace Skep.Leader;

/// <summary>The connection to the leader, for a manager that does not lead.</summary>
public interface ILeaderLink
{
    /// <summary>Sends an input to the leader and waits for the answer.</summary>
    /// <exception cref="LeadershipLostException">No leader is known, it could not be reached, or it no longer leads. The input was certainly not done.</exception>
    /// <exception cref="ControlException">The input was refused; or Unavailable: the leader was lost and the outcome is unknown.</exception>
    Task<LeaderAnswer> SubmitAsync(Input input, CancellationToken cancellation);

    /// <summary>Completes when a leader is known or this manager leads.</summary>
    /// <param name="lane">The lane of the input that was refused.</param>
    /// <param name="patience">The longest time to wait.</param>
    /// <exception cref="ControlException">Unavailable: there was no leader in that time.</exception>
    Task WaitForLeaderAsync(InputLane lane, TimeSpan patience, CancellationToken cancellation);
}

/// <summary>The leader's answer to an input.</summary>
/// <param name="Version">The state version that contains the input's changes.</param>
public readonly record struct LeaderAnswer(object? Value, ulong Version);
