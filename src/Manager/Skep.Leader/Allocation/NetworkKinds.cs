using Google.Protobuf.Collections;

namespace Skep.Leader.Allocation;

/// <summary>The kinds of networks, and which services and tasks use them, by SwarmKit's rules.</summary>
public static class NetworkKinds
{
    /// <summary>Marks the swarm's names for networks that every node has by itself: host and bridge.</summary>
    public const string PredefinedLabel = "com.docker.swarm.predefined";

    public const string Overlay = "overlay";

    public static bool IsIngress(Wire.Network network) =>
        network.Spec.Ingress || (network.Spec.Annotations?.Name == "ingress" && network.Spec.Annotations.Labels.ContainsKey("com.docker.swarm.internal"));

    /// <param name="owner">Whose nodes it joins; see <see cref="Wire.Node.Owner"/>.</param>
    public static Wire.Network? IngressOf(ClusterState state, string owner) => state.Networks.Values.FirstOrDefault(network => IsIngress(network) && network.Spec.Annotations.Namespace == owner);

    public static bool IsPredefined(Wire.Network network) =>
        network.Spec.Annotations?.Labels.GetValueOrDefault(PredefinedLabel) == "true";

    /// <summary>True for drivers whose networks each node creates by itself. The cluster knows only their names.</summary>
    public static bool IsNodeLocalDriver(string driver) => driver is "bridge" or "host" or "ipvlan" or "macvlan";

    public static string DriverOf(Wire.Network network) => network.Spec.DriverConfig?.Name is { Length: > 0 } name ? name : Overlay;

    /// <summary>True if the allocator has finished with the network.</summary>
    public static bool IsAllocated(Wire.Network network) => network.DriverState is not null;

    public static bool IsAllocatedOverlay(Wire.Network network) => network.DriverState is { } driver && !IsNodeLocalDriver(driver.Name);

    /// <summary>True if the service publishes a port on every node of the cluster.</summary>
    public static bool NeedsIngress(Wire.ServiceSpec spec) =>
        spec.Endpoint is { } endpoint && endpoint.Ports.Any(p => p.PublishMode == Wire.PortConfig.Types.PublishMode.Ingress);

    public static RepeatedField<Wire.NetworkAttachmentConfig> Of(Wire.ServiceSpec spec) => Of(spec.Task, spec);

    /// <summary>The networks in the task's spec, or in the service's spec, where old clients put them.</summary>
    public static RepeatedField<Wire.NetworkAttachmentConfig> Of(Wire.TaskSpec? task, Wire.ServiceSpec? service)
    {
        if (task is { Networks.Count: > 0 } || service is null)
            return task?.Networks ?? [];
#pragma warning disable CS0612 // Deprecated on the wire, but still sent by old clients.
        return service.Networks;
#pragma warning restore CS0612
    }
}
