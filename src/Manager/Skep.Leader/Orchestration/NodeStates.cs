namespace Skep.Leader.Orchestration;

/// <summary>What the state of a node means for its tasks.</summary>
internal static class NodeStates
{
    /// <summary>True if the node is removed, down or drained: its tasks are lost or must leave. A node in state UNKNOWN keeps its tasks.</summary>
    public static bool CannotRunTasks(Wire.Node? node) => node is null || IsDown(node) || IsDrained(node);

    /// <summary>The tasks that may need a replacement. Some may come twice.</summary>
    public static IEnumerable<TaskRecord> TasksInQuestion(ClusterState state) => state.Tasks.Unsteady
        .Concat(state.Tasks.NodeIds.Where(id => CannotRunTasks(state.Nodes.GetValueOrDefault(id))).SelectMany(state.Tasks.OnNode));

    public static bool IsDown(Wire.Node node) => node.Status?.State == Wire.NodeStatus.Types.State.Down;

    public static bool IsDrained(Wire.Node node) => node.Spec.Availability == Wire.NodeSpec.Types.Availability.Drain || node.Move != Wire.Node.Types.Move.Settled;

    public static bool IsPaused(Wire.Node node) => node.Spec.Availability == Wire.NodeSpec.Types.Availability.Pause;
}
