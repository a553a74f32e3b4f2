using Skep.Docker;

namespace Skep.Images;

/// <summary>What the registry's tasks tell about its copies.</summary>
internal static class StoreTasks
{
    public static bool IsRunning(Types.Task task) => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running };

    /// <summary>Whether it has had a container, and so has left a volume on its node.</summary>
    public static bool HasStarted(Types.Task task) =>
        task.Status.State is TaskState.Starting or TaskState.Running || task.Status.ContainerStatus?.ContainerID.Length > 0;

    /// <summary>Its addresses on the network that the replicas share.</summary>
    public static IEnumerable<string> AddressesOf(Types.Task task) => (task.NetworksAttachments ?? [])
        .Where(attachment => !attachment.Network.Spec.Ingress)
        .SelectMany(attachment => attachment.Addresses ?? [])
        .Select(address => address.Split('/')[0]);

    /// <summary>The nodes on which a repair must start replicas to get the images back, the latest first.</summary>
    /// <param name="manager">The node on which the repair starts anyway, and which is made active for it; null if none.</param>
    /// <exception cref="CommandException">All nodes with a copy are unavailable.</exception>
    public static IReadOnlyList<string> NodesToRecover(IEnumerable<Types.Node> nodes, IEnumerable<Types.Task> tasks, string? manager)
    {
        var byId = nodes.ToDictionary(node => node.ID);
        var holders = tasks
            .Where(task => HasStarted(task) && task.Status.State != TaskState.Starting && byId.ContainsKey(task.NodeID))
            .OrderByDescending(task => task.Status.Timestamp?.ToDateTimeOffset())
            .Select(task => byId[task.NodeID])
            .Distinct()
            .ToList();
        var usable = holders.FindAll(node => node.ID == manager || node.TakesTasks());
        if (holders is [{ Description.Hostname: var name } latest, ..] && usable.Count == 0)
        {
            var (state, remedy) = latest.Status.State == NodeState.Ready
                ? ($"whose availability is {latest.Spec.Availability}", $"Run 'docker node update --availability active {name}'")
                : ("which is down", "Start that node");
            throw new CommandException(
                $"the images of the built-in registry are on {name}, {state}. {remedy}, and try again. To start with an "
                + $"empty registry instead: docker stack rm {StoreService.Stack}, then skep image up");
        }
        return [.. usable.Select(node => node.ID).Where(id => id != manager).Take(RegistryReplicas.Max - 1)];
    }
}
