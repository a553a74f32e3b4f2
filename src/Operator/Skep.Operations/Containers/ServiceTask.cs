using Skep.Docker;

namespace Skep.Operations.Containers;

/// <summary>What the managers say of one task.</summary>
/// <param name="Name">The name in docker service ps, such as web.2. For a global service it ends with the node's id.</param>
/// <param name="ContainerId">Null until there is a container.</param>
/// <param name="Error">Why it failed or waits; empty when all is well.</param>
public sealed record ServiceTask(string Id, string Name, string NodeId, TaskState State, string? ContainerId, string Error,
    DateTimeOffset Created)
{
    public bool IsRunning => State == TaskState.Running && ContainerId is not null;

    public bool HasEnded => State >= TaskState.Complete;

    /// <summary>Null unless it has failed.</summary>
    public DateTimeOffset? Failed { get; init; }

    /// <param name="service">The name of its service.</param>
    public static ServiceTask From(Types.Task task, string service) => new(
        task.ID,
        task.NameIn(service),
        task.NodeID,
        task.Status.State,
        task.Status.ContainerStatus?.ContainerID is { Length: > 0 } container ? container : null,
        task.Status.Err,
        task.CreatedAt?.ToDateTimeOffset() ?? default)
    {
        Failed = task.HasFailed() ? task.Status.Timestamp?.ToDateTimeOffset() : null,
    };

    /// <summary>Whether a name means this task: web.2, or the container's own name, web.2.ID. Ids may be shortened.</summary>
    public bool IsCalled(string name)
    {
        var asked = name.Split('.');
        var own = Name.Split('.');
        return asked.Length is 2 or 3 && (asked[1] == own[1] || (asked[1].Length > 0 && own[1] == NodeId && NodeId.StartsWith(asked[1], StringComparison.Ordinal)))
            && (asked.Length == 2 || Id.StartsWith(asked[2], StringComparison.Ordinal));
    }
}
