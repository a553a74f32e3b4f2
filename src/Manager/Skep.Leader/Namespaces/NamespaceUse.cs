namespace Skep.Leader.Namespaces;

/// <summary>What services ask for: their wanted tasks, and the limits of those. The numbers are not whole ones, since those of a request may be of any size.</summary>
public readonly record struct NamespaceUse(double Tasks, double NanoCpus, double MemoryBytes)
{
    private static readonly string[] s_mostReplicas = [$"{Wire.AutomationLabels.Scale}.max", $"{Wire.AutomationLabels.Cronjob}.replicas"];

    public static NamespaceUse Of(ClusterState state, string space) =>
        Of(state, space, state.Services.Values.Select(service => service.Spec).Where(spec => Wire.FullName.IsIn(spec.Annotations.Name, space)));

    public static NamespaceUse Of(ClusterState state, string space, IEnumerable<Wire.ServiceSpec> services)
    {
        var (owner, nodes, sum) = (state.NodeOwnerFor(space), default(int?), default(NamespaceUse));
        foreach (var spec in services)
        {
            double tasks = spec.Replicated?.Replicas
                ?? (spec.ReplicatedJob is { } job ? Math.Min(job.MaxConcurrent > 0 ? job.MaxConcurrent : ulong.MaxValue, job.TotalCompletions) : (ulong)(nodes ??= state.Nodes.Values.Count(node => node.Owner == owner)));
            // The managers make so many by themselves.
            tasks = Math.Max(tasks, Wire.AutomationLabels.HasSchedule(spec.Annotations) ? 1 : 0);
            foreach (var label in s_mostReplicas)
                tasks = Math.Max(tasks, ulong.TryParse(Wire.AutomationLabels.Label(spec.Annotations, label), out var most) ? most : 0);
            var (limits, reserved) = (spec.Task?.Resources?.Limits, spec.Task?.Resources?.Reservations);
            sum = new(
                sum.Tasks + tasks,
                sum.NanoCpus + (tasks * Math.Max(limits?.NanoCpus ?? 0, reserved?.NanoCpus ?? 0)),
                sum.MemoryBytes + (tasks * Math.Max(limits?.MemoryBytes ?? 0, reserved?.MemoryBytes ?? 0)));
        }
        return sum;
    }
}
