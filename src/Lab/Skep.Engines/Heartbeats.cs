using Skep.Engines.Rpc;

namespace Skep.Engines;

/// <summary>Tells all agents of a process when their heartbeats are due, with a single timer.</summary>
public sealed class HeartbeatClock : IDisposable
{
    /// <summary>A small part of the half second by which managers spread the periods.</summary>
    private static readonly TimeSpan Grain = TimeSpan.FromMilliseconds(50);

    private readonly DueQueue<(Heartbeats Heartbeats, int Turn)> _due;

    public HeartbeatClock(TimeProvider time) => _due = new DueQueue<(Heartbeats Heartbeats, int Turn)>(static due => due.Heartbeats.Due(due.Turn), Grain, time);

    public void Dispose() => _due.Dispose();

    internal void Add(Heartbeats heartbeats, int turn, TimeSpan delay) => _due.Add((heartbeats, turn), delay);
}

/// <summary>Sends a session's heartbeats: one at once, and each next one when the manager wants it. The session fails when an answer does not come in time.</summary>
internal sealed class Heartbeats(ManagerConnection connection, Func<bool> hasUnread, string sessionId, HeartbeatClock clock, IAgentObserver observer, TimeProvider time, Action<RpcException> failed)
{
    /// <summary>The time limit for an answer, the same as in engines.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How much longer to wait, again and again, while the answer may lie unread.</summary>
    private static readonly TimeSpan UnreadPatience = TimeSpan.FromSeconds(1);

    /// <summary>Managers wait for this many periods before a silent node is down.</summary>
    private const int GraceFactor = 3;

    private readonly UnaryCall<Wire.HeartbeatResponse> _call = new(Wire.HeartbeatResponse.Parser);
    private readonly Wire.HeartbeatRequest _request = new() { SessionId = sessionId };
    private TimeSpan _grace = TimeSpan.MaxValue;
    private long _lastAnswer = time.GetTimestamp();
    private long _lastSent;

    /// <summary>Each heartbeat takes two turns of the clock. When an odd turn ends, the answer is due; when an even one ends, the next heartbeat is.</summary>
    private int _turn;

    private volatile bool _hasEnded;

    public void Begin() => _ = BeatAsync();

    /// <summary>Sends no more heartbeats.</summary>
    public void End() => _hasEnded = true;

    /// <summary>The clock calls this when the time of a turn is over.</summary>
    public void Due(int turn)
    {
        if (_hasEnded || Volatile.Read(ref _turn) != turn)
            return;
        if (turn % 2 == 0)
            _ = BeatAsync();
        // A real engine has a machine to itself and reads at once. An agent must not lose its session because thousands share this process.
        else if (hasUnread())
            clock.Add(this, turn, UnreadPatience);
        else
            GiveUp();
    }

    private void GiveUp()
    {
        observer.HeartbeatEnded(time.GetElapsedTime(_lastSent), late: true);
        failed(new RpcException(new Status(StatusCode.DeadlineExceeded, "a heartbeat was not answered in time")));
    }

    private async Task BeatAsync()
    {
        var sent = _lastSent = time.GetTimestamp();
        clock.Add(this, Interlocked.Increment(ref _turn), AnswerTimeout);
        try
        {
            var answer = await _call.InvokeAsync(connection, RpcMethod.Heartbeat, _request).ConfigureAwait(false);
            var answered = time.GetTimestamp();
            observer.HeartbeatEnded(time.GetElapsedTime(sent, answered), late: time.GetElapsedTime(_lastAnswer, answered) > _grace);
            _lastAnswer = answered;
            var period = answer.Period.ToTimeSpan();
            _grace = period * GraceFactor;
            clock.Add(this, Interlocked.Increment(ref _turn), period);
        }
        catch (RpcException e)
        {
            failed(e);
        }
    }
}
