namespace Skep.Hosts.Doctor;

/// <summary>Data that a task keeps on its node, and that stays behind when the node is drained.</summary>
/// <param name="Mount">Such as "volume db_data" or "bind mount /srv/db".</param>
/// <param name="IsMovable">Whether skep node empty takes it along.</param>
public sealed record LocalData(string NodeId, string Service, string Mount, bool IsMovable)
{
    public override string ToString() => $"{Mount} of {Service}";

    public static IReadOnlyList<LocalData> Find(IEnumerable<Types.Service> services, IEnumerable<Types.Task> tasks)
    {
        var tasksByService = tasks.Where(task => task.NodeID.Length > 0).ToLookup(task => task.ServiceID);
        var found =
            from service in services
            where !IsSkepAgent(service)
            from task in CurrentTasks(tasksByService[service.ID])
            from mount in task.Spec.ContainerSpec?.Mounts ?? []
            where IsLocal(mount)
            select new LocalData(task.NodeID, service.Spec.Name, Describe(mount), CanMove(service, mount));
        return [.. found.Distinct()];
    }

    /// <summary>The last task of a slot counts even if it has ended: a job or a crashed database needs its data again.</summary>
    private static IEnumerable<Types.Task> CurrentTasks(IEnumerable<Types.Task> tasks) => tasks
        .GroupBy(task => task.Place())
        .SelectMany(slot => slot
            .OrderByDescending(task => task.CreatedAt)
            .Where((task, index) => index == 0 || TaskFacts.From(task).IsAlive));

    private static bool IsLocal(Types.Mount mount) => mount.Type switch
    {
        "volume" => mount.VolumeOptions?.DriverConfig?.Options?.GetValueOrDefault("type") is not ("nfs" or "nfs4" or "cifs" or "tmpfs"),
        "bind" => !mount.ReadOnly && Path.GetExtension(mount.Source) is not (".sock" or ".socket"),
        _ => false,
    };

    private static string Describe(Types.Mount mount) => mount switch
    {
        { Type: "bind" } => $"bind mount {mount.Source}",
        { Source: "" } => $"anonymous volume {mount.Target}",
        _ => $"volume {mount.Source}",
    };

    private static bool CanMove(Types.Service service, Types.Mount mount) =>
        mount is { Type: "volume", Source.Length: > 0 } && !IsGlobal(service) && !VolumeLabels.IsSkeps(service.Spec.Labels);

    private static bool IsSkepAgent(Types.Service service) => IsGlobal(service) && VolumeLabels.IsSkeps(service.Spec.Labels);

    private static bool IsGlobal(Types.Service service) => service.Spec.Mode is not { Global: null, GlobalJob: null };
}
