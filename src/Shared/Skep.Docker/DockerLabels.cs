namespace Skep.Docker;

/// <summary>Labels that the docker command gives to objects, and finds them by.</summary>
public static class DockerLabels
{
    /// <summary>The stack that an object belongs to.</summary>
    public const string Stack = "com.docker.stack.namespace";

    /// <summary>The project of a container or network of docker compose.</summary>
    public const string ComposeProject = "com.docker.compose.project";

    /// <summary>Skep's own, on a node: the namespace that it is to belong to.</summary>
    public const string Namespace = "skep.namespace";

    /// <summary>Skep's own, on a node: where ssh reaches it.</summary>
    public const string Host = "skep.host";

    /// <summary>Skep's own, on a service: when skep last deployed or restarted it.</summary>
    public const string Deployed = "skep.deploy.time";

    /// <summary>A hash of all that its project wants of a service.</summary>
    public const string DeployVersion = "skep.deploy.version";

    /// <summary>Skep's own, "true" on a node from which Skep removes the old images that it has deployed.</summary>
    public const string PruneImages = "skep.prune-images";

    /// <summary>The constraint that keeps a service of the whole cluster on the own nodes of one namespace.</summary>
    public static string OnNodesOf(string space) => $"node.labels.{Namespace}=={space}";

    /// <summary>Of the cluster: the MTU of the network between the nodes, for overlay networks that name none.</summary>
    public const string NetworkMtu = "skep.network.mtu";

    /// <summary>Of the cluster: "false" if <see cref="NetworkMtu"/> is not that of a WireGuard mesh.</summary>
    public const string NetworkMesh = "skep.network.mesh";

    /// <param name="cluster">The cluster's labels.</param>
    public static bool HasMesh(IReadOnlyDictionary<string, string>? cluster) =>
        cluster?.ContainsKey(NetworkMtu) == true && cluster.GetValueOrDefault(NetworkMesh) != "false";

    /// <summary>Of the cluster: "true" encrypts all new overlay networks.</summary>
    public const string NetworkEncrypted = "skep.network.encrypted";

    /// <summary>
    /// Skep's own, on a node as long as it is drained by skep and not by somebody else. Its value is the availability that the node had before, and gets back: at the end of
    /// the work, or by the next run when that one was cut off.
    /// </summary>
    public const string Drained = "skep.drained";

    /// <summary>On a node that autoscaling has paused: the leader moves its tasks away. It ends with the pause.</summary>
    public const string Emptying = "skep.emptying";

    /// <summary>Skep's own, "true" on a service that runs on the nodes of namespaces too.</summary>
    public const string Everywhere = "skep.everywhere";

    /// <summary>Skep's own, on a global service whose tasks on managers are needed, so that skep drains none.</summary>
    public const string OnManagers = "skep.on-managers";

    /// <summary>The namespace that has a node, as admins see it; null for a common one. Those who live in a namespace see null for all their nodes.</summary>
    public static string? NamespaceOf(Types.Node node) => node.Spec.Labels?.GetValueOrDefault(Namespace);
}
