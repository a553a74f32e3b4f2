using Types = Skep.Docker.Types;

namespace Skep.UnitTests.Images;

/// <summary>The built-in registry's objects, as the Docker API lists them.</summary>
internal static class RegistryCluster
{
    public const string Name = "skep-images_store";

    public static Types.Node Node(string name, string availability = "active", string state = "ready", string address = "192.0.2.1") => new()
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
    public static Types.Task Replica(string node, string state = "running", string address = "10.0.1.2") => new()
    {
        ID = Guid.NewGuid().ToString(),
        ServiceID = Name,
        NodeID = node,
        DesiredState = state is "shutdown" or "rejected" ? "shutdown" : "running",
        Status = new() { State = state, ContainerStatus = new() { ContainerID = state is "pending" or "rejected" ? "" : "c" } },
        NetworksAttachments = [new() { Addresses = [$"{address}/24"] }],
    };
}
