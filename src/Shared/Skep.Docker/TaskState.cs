namespace Skep.Docker;

/// <summary>The states of a task, in the order in which it passes through them.</summary>
[JsonConverter(typeof(TaskStateConverter))]
public enum TaskState
{
    /// <summary>The API gives no state, or one that this version does not know.</summary>
    None,
    New,
    Pending,
    Assigned,
    Accepted,
    Preparing,
    Ready,
    Starting,
    Running,
    Complete,
    Shutdown,
    Failed,
    Rejected,
    Remove,
    Orphaned,
}
