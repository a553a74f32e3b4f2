using Skep.Dispatch.Assignments;
using Skep.Dispatch.Statuses;

namespace Skep.Dispatch;

/// <summary>Times and limits of the dispatcher. The defaults are stock's unless a comment says otherwise.</summary>
public sealed record DispatchOptions
{
    /// <summary>Heartbeat periods vary by this much either way, so that thousands of nodes do not send them at once.</summary>
    public TimeSpan HeartbeatJitter { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>See <see cref="Heartbeats.GraceFactor"/>.</summary>
    public int GraceFactor { get; init; } = Heartbeats.GraceFactor;

    /// <summary>How long a node whose heartbeat is overdue still counts as alive when messages from it are unread. Then the check is repeated.</summary>
    public TimeSpan UnreadPatience { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a silent node counts as alive, at most, while connections wait for their handshakes.</summary>
    public TimeSpan MaxSilenceWhileBehind { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>While this many nodes wait for the leader to register them, no engine's TLS handshake begins.</summary>
    public int MaxWaitingRegistrations { get; init; } = 32;

    /// <summary>The time after which a failed report to the leader is repeated. It doubles with each failure, up to <see cref="LastRepeat"/>.</summary>
    public TimeSpan FirstRepeat { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest time between two repeats.</summary>
    public TimeSpan LastRepeat { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a node that asks for its assignments waits until the leader says what is committed.</summary>
    public TimeSpan BarrierPatience { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How many nodes one manager sends to others in a second, at most. Each costs a registration and a complete assignment there.</summary>
    public int MaxMovesPerSecond { get; init; } = 100;

    /// <summary>A node that was sent to another manager stays there at least this long, whatever its share.</summary>
    public TimeSpan TimeBetweenMoves { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How many task statuses one input has at most: half of what the leader takes in a turn, since it takes an input whole.</summary>
    public int MaxStatusesPerInput { get; init; } = 2_000;

    /// <summary>More than <see cref="MaxRegistrations"/> sessions of one node within this time are refused.</summary>
    public TimeSpan RegistrationWindow { get; init; } = TimeSpan.FromSeconds(8);

    public int MaxRegistrations { get; init; } = 3;

    /// <summary>How long changes are gathered before a node is told (stock: 100 ms).</summary>
    public TimeSpan AssignmentBatching { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// How long the network attachment of a plain container is held back, as stock's batching does. The session stream must
    /// bring the node's own address first: an engine waits for that only with service tasks, and fails an attachment.
    /// </summary>
    public TimeSpan AttachmentDelay { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest time between two messages to a node during a burst, see <see cref="SendSchedule"/>. Tasks of small services do not wait for it.</summary>
    public TimeSpan BurstInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How many changes one assignments message has at most. The rest follows in the next.</summary>
    public int MaxChangesPerMessage { get; init; } = 500;

    /// <summary>How long statuses are gathered before the leader gets them (stock: 100 ms).</summary>
    public TimeSpan StatusBatching { get; init; } = TimeSpan.FromMilliseconds(30);

    /// <summary>How many engines report at a time under load, see <see cref="ReportThrottle"/>: enough to keep the processors busy, few enough for their caches.</summary>
    public int ReportsAtATime { get; init; } = 16;

    /// <summary>
    /// How many reports an admitted engine makes before others may. That is a whole backlog, so that some nodes are soon
    /// free for small services.
    /// </summary>
    public int ReportsInARow { get; init; } = 1024;

    /// <summary>How many readers of service logs there are at a time, at most. Each takes one more stream of every engine that it asks.</summary>
    public int MaxLogReaders { get; init; } = 64;

    /// <summary>How long a reader that does not follow waits until a node begins to send.</summary>
    public TimeSpan LogPatience { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>How long a reader of logs waits until another manager says which nodes it asks.</summary>
    public TimeSpan PeerPatience { get; init; } = TimeSpan.FromSeconds(10);
}
