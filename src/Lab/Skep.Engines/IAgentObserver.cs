namespace Skep.Engines;

/// <summary>Is told what agents see and do, so that it can be counted. One observer may serve many agents. Calls come from any thread and must be quick. What an observer does not define, it does not care about.</summary>
public interface IAgentObserver
{
    /// <summary>A manager has registered the node.</summary>
    void SessionOpened(string manager) { }

    /// <summary>A session, or an attempt to open one, has ended.</summary>
    /// <param name="manager">The manager's host:port; empty when the node knew no manager.</param>
    void SessionEnded(string manager, bool wasOpen, string reason) { }

    /// <summary>A heartbeat was answered, or the session was given up because no answer came.</summary>
    /// <param name="roundTrip">The time from the call until then.</param>
    /// <param name="late">Whether there was no answer in time, or more than the grace has passed since the last one.</param>
    void HeartbeatEnded(TimeSpan roundTrip, bool late) { }

    /// <summary>One call with this many task statuses was answered.</summary>
    void StatusesSent(int count) { }

    /// <param name="from">The former state; null when the task is new to the node.</param>
    void TaskMoved(Wire.TaskState? from, Wire.TaskState to) { }

    /// <summary>The node was told to shut down a task that had not ended.</summary>
    void TaskStopped() { }

    /// <param name="wasWanted">Whether the task should still run: the node was not asked to shut it down first.</param>
    void TaskRemoved(Wire.TaskState state, bool wasWanted) { }

    /// <summary>A task was lost with its node's power.</summary>
    void TaskLost(Wire.TaskState state) { }
}
