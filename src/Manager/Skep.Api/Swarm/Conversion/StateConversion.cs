namespace Skep.Api.Swarm.Conversion;

/// <summary>Converts the states of tasks and nodes from SwarmKit's protocol to the API.</summary>
internal static class StateConversion
{
    public static TaskState ToApi(this Wire.TaskState state) => state switch
    {
        Wire.TaskState.New => TaskState.New,
        Wire.TaskState.Pending => TaskState.Pending,
        Wire.TaskState.Assigned => TaskState.Assigned,
        Wire.TaskState.Accepted => TaskState.Accepted,
        Wire.TaskState.Preparing => TaskState.Preparing,
        Wire.TaskState.Ready => TaskState.Ready,
        Wire.TaskState.Starting => TaskState.Starting,
        Wire.TaskState.Running => TaskState.Running,
        Wire.TaskState.Complete => TaskState.Complete,
        Wire.TaskState.Shutdown => TaskState.Shutdown,
        Wire.TaskState.Failed => TaskState.Failed,
        Wire.TaskState.Rejected => TaskState.Rejected,
        Wire.TaskState.Remove => TaskState.Remove,
        Wire.TaskState.Orphaned => TaskState.Orphaned,
        _ => TaskState.None,
    };

    public static NodeState ToApi(this Wire.NodeStatus.Types.State state) => state switch
    {
        Wire.NodeStatus.Types.State.Down => NodeState.Down,
        Wire.NodeStatus.Types.State.Ready => NodeState.Ready,
        Wire.NodeStatus.Types.State.Disconnected => NodeState.Disconnected,
        _ => NodeState.Unknown,
    };
}
