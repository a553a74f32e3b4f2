namespace Skep.Docker;

/// <summary>
/// How many replicas the built-in registry has. skepd's leader makes the number follow the nodes. Stock managers cannot,
/// so there it is always <see cref="Max"/>, and spare replicas stay pending until a node joins.
/// </summary>
public static class RegistryReplicas
{
    public const int Max = 3;

    /// <summary>Grows with the available nodes. Shrinks only when nodes were drained or removed, and the rest has copies.</summary>
    /// <param name="available">The nodes that take tasks now.</param>
    /// <param name="members">These, and the nodes that are down or paused.</param>
    /// <param name="running">The replicas that have a complete copy.</param>
    public static ulong Fit(ulong replicas, int available, int members, int running)
    {
        var (least, most) = (OnNodes(available), OnNodes(members));
        return replicas < least ? least : (ulong)running >= most ? Math.Min(replicas, most) : replicas;
    }

    /// <summary>One replica on each of so many nodes, within the limits.</summary>
    public static ulong OnNodes(int nodes) => (ulong)Math.Clamp(nodes, 1, Max);

    /// <summary>The nodes that can have a replica, now or when they return.</summary>
    public static IEnumerable<Types.Node> Members(Types.ServiceSpec spec, IEnumerable<Types.Node> nodes) => nodes.Where(node =>
        node.Spec.Availability != "drain" && DockerLabels.NamespaceOf(node) is null
        && (spec.TaskTemplate.Placement?.Platforms is not { Count: > 0 } platforms || platforms.Exists(platform =>
            platform.OS == node.Description.Platform.OS && platform.Architecture == node.Description.Platform.Architecture)));

    /// <summary>How many replicas of a service wait for a node to join. Only the registry has such replicas.</summary>
    public static ulong Spare(Types.Service service, IEnumerable<Types.Node> nodes)
    {
        ArgumentNullException.ThrowIfNull(service);
        return service.Spec is { Name: BuiltInRegistry.Service, Mode.Replicated.Replicas: Max }
            ? Max - OnNodes(Members(service.Spec, nodes).Count())
            : 0;
    }

    /// <summary>Leaves out the pending tasks of spare replicas, which are no problem.</summary>
    public static IEnumerable<Types.Task> WithoutSpare(
        IEnumerable<Types.Task> tasks, IEnumerable<Types.Service> services, IEnumerable<Types.Node> nodes)
    {
        if (services.FirstOrDefault(service => service.Spec.Name == BuiltInRegistry.Service) is not { } registry)
            return tasks;
        var spare = tasks
            .Where(task => task.ServiceID == registry.ID && task is { NodeID: "", DesiredState: TaskState.Running or TaskState.Ready })
            .Take((int)Spare(registry, nodes))
            .Select(task => task.ID)
            .ToHashSet();
        return tasks.Where(task => !spare.Contains(task.ID));
    }
}
