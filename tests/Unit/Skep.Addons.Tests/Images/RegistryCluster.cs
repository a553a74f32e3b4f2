using Skep.Docker;
using Types = Skep.Docker.Types;

namespace Skep.UnitTests.Images;

/// <summary>The built-in registry's objects, as the Docker API lists them.</summary>
internal static class RegistryCluster
{
    public const string Name = "skep-images_store";

    public static Types.Node Node(
        string name, string availability = "active", NodeState state = NodeState.Ready, string address = "192.0.2.1") =>
        new()
        {
            ID = name,
            Description = new() { Hostname = name },
            Spec = new() { Availability = availability },
            Status = new() { State = state, Addr = address },
        };

    public static Types.Service Service(ulong replicas, string name = Name, string image = "box:1") => new()
    {
        ID = name,
        Spec = new()
        {
            Name = name,
            Mode = new() { Replicated = new() { Replicas = replicas } },
            TaskTemplate = new() { ContainerSpec = new() { Image = image } },
        },
    };

    /// <param name="address">On the registry's network.</param>
    public static Types.Task Replica(string node, TaskState state = TaskState.Running, string address = "10.0.1.2") => new()
    {
        ID = Guid.NewGuid().ToString(),
        ServiceID = Name,
        NodeID = node,
        DesiredState = state is TaskState.Shutdown or TaskState.Rejected ? TaskState.Shutdown : TaskState.Running,
        Status = new()
        {
            State = state,
            ContainerStatus = new() { ContainerID = state is TaskState.Pending or TaskState.Rejected ? "" : "c" },
        },
        NetworksAttachments = [new() { Addresses = [$"{address}/24"] }],
    };
}
