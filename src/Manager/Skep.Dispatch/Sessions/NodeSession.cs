using Skep.Dispatch.Assignments;
using Skep.Dispatch.Statuses;

namespace Skep.Dispatch.Sessions;

/// <summary>One registration of one node with this manager. It ends when the node registers again, is removed, or falls silent.</summary>
public sealed class NodeSession : IDisposable
{
    /// <summary>The part of the grace period after which a heartbeat is overdue. One is due after a third of it.</summary>
    private const double OverdueShare = 0.4;

    private readonly TimeProvider _time;
    private readonly ITimer _silence;
    private readonly CancellationTokenSource _end = new();
    private int _reporting;
    private long _heardAt;
    private long _graceTicks;

    internal NodeSession(string nodeId, string id, TimeSpan grace, TimeProvider time, Action<NodeSession> onSilence)
    {
        NodeId = nodeId;
        Id = id;
        (_time, _heardAt, _graceTicks) = (time, time.GetTimestamp(), grace.Ticks);
        _silence = time.CreateTimer(state => onSilence((NodeSession)state!), this, grace, Timeout.InfiniteTimeSpan);
        Ended = _end.Token;
    }

    public string NodeId { get; }

    /// <summary>The node sends this id with every call. It means nothing to the node.</summary>
    public string Id { get; }

    /// <summary>Fires when the session is over, so that its streams end.</summary>
    public CancellationToken Ended { get; }

    /// <summary>Before this time (by <see cref="TimeProvider.GetTimestamp"/>) the node is not sent to another manager, so that it does not move too often.</summary>
    internal TimeSpan MovableFrom { get; init; }

    /// <summary>When the node last reported a task, on the clock of <see cref="MovableFrom"/>.</summary>
    internal TimeSpan ReportedAt { get; set; } = TimeSpan.MinValue;

    /// <summary>The id of the manager that the node is sent to; null while it stays.</summary>
    internal string? MovesTo { get; set; }

    /// <summary>How the node's reports are throttled.</summary>
    internal ReportThrottle.Reporter Reporter { get; } = new();

    internal UrgentTasks Urgent { get; } = new();

    /// <summary>The address at which an engine on this host finds this manager; else null. The address for others may lead over a router that does not lead back.</summary>
    internal (string ManagerId, string Address)? ManagerBeside { get; set; }

    /// <summary>Whether the node has sent something that this manager has not read yet.</summary>
    internal Func<bool> HasUnread { get; set; } = static () => false;

    /// <summary>The time since the last heartbeat.</summary>
    internal TimeSpan Silence => _time.GetElapsedTime(Volatile.Read(ref _heardAt));

    internal bool IsOverdue => Silence.Ticks > OverdueShare * Volatile.Read(ref _graceTicks);

    internal void Beat(TimeSpan grace)
    {
        Volatile.Write(ref _heardAt, _time.GetTimestamp());
        Volatile.Write(ref _graceTicks, grace.Ticks);
        Wait(grace);
    }

    /// <summary>Sets the time until the silence is looked at again.</summary>
    internal void Wait(TimeSpan time)
    {
        if (!Ended.IsCancellationRequested)
            _silence.Change(time, Timeout.InfiniteTimeSpan);
    }

    internal void End()
    {
        _silence.Dispose();
        // The caller may be the thread that applies the log. The waiting streams are only signalled, and continue on their own scheduler.
        _end.Cancel();
    }

    /// <summary>True for the caller that may report the session to the leader. Only one may do so at a time.</summary>
    internal bool BeginReport() => Interlocked.Exchange(ref _reporting, 1) == 0;

    internal void EndReport() => Volatile.Write(ref _reporting, 0);

    public void Dispose()
    {
        End();
        _end.Dispose();
    }
}
