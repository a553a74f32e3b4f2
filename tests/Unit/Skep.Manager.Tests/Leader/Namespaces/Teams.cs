using Skep.Leader.Nodes;
using Skep.Manager;
using Skep.Wire;

namespace Skep.UnitTests.Leader.Namespaces;

/// <summary>What an admin does with namespaces.</summary>
internal static class Teams
{
    /// <summary>Namespace a has the nodes a1 and a2, b has b1, and s shares the common node c1.</summary>
    public static LoopHarness Cluster()
    {
        var cluster = new LoopHarness(() => [.. ManagerRules.Create().Where(rule => rule is not MissingNodesRule)]);
        cluster.PutNamespace("s", _ => { });
        foreach (var space in (string[])["a", "b"])
            cluster.PutNamespace(space, spec => spec.OwnNodes = true);
        foreach (var node in (string[])["a1", "a2", "b1", "c1"])
            cluster.Move(cluster.AddNode(node), node[0] == 'c' ? null : node[..1]);
        cluster.Advance(TimeSpan.FromSeconds(15));
        return cluster;
    }

    public static void PutNamespace(this LoopHarness cluster, string name, Action<NamespaceSpec> change)
    {
        var present = cluster.State.Namespaces.GetValueOrDefault(name);
        var spec = present?.Spec.Clone() ?? new();
        change(spec);
        cluster.Call<ClusterNamespace>(new PutNamespaceRequest { Name = name, Version = present?.Meta.Version, Spec = spec });
    }

    public static void Move(this LoopHarness cluster, string nodeId, string? space)
    {
        var node = cluster.State.Nodes[nodeId].Clone();
        node.Spec.Annotations = space is null ? new() : new() { Labels = { [FullName.Label] = space } };
        cluster.Call<UpdateNodeResponse>(new UpdateNodeRequest { NodeId = nodeId, NodeVersion = node.Meta.Version, Spec = node.Spec });
    }

    public static string CreateNetwork(this LoopHarness cluster, string name, string driver = "overlay") =>
        cluster.Call<CreateNetworkResponse>(new CreateNetworkRequest { Spec = new() { Annotations = new() { Name = name }, Attachable = true, DriverConfig = new() { Name = driver } } }).Network.Id;

    public static ServiceSpec OnPort(string name, uint port = 80) => Specs.Replicated(name, 2, spec => spec.Endpoint = new() { Ports = { new PortConfig { PublishedPort = port, TargetPort = 80 } } });

    public static string NodesOf(this LoopHarness cluster, string serviceId) => string.Join(' ', cluster.RunningTasksOf(serviceId).Select(task => task.NodeId).Order());

    public static string MeshOf(this LoopHarness cluster, string nodeId) =>
        string.Join(' ', cluster.State.Nodes[nodeId].Attachments.Where(attachment => attachment.Network.Spec.Ingress).Select(attachment => attachment.Network.Spec.Annotations.Name));
}
