using Skep.Leader.Scheduling;

namespace Skep.Leader.Namespaces;

/// <summary>What services ask for: their wanted tasks, and the limits of those. The numbers are not whole ones, since those of a request may be of any size.</summary>
public readonly record struct NamespaceUse(double Tasks, double NanoCpus, double MemoryBytes)
{
    public const string EdgeService = "skep-edge_edge";

    private static readonly string[] s_mostReplicas = [$"{Wire.AutomationLabels.Scale}.max", $"{Wire.AutomationLabels.Cronjob}.replicas"];

    public NamespaceUse Plus(NamespaceUse other) =>
        new(Tasks + other.Tasks, NanoCpus + other.NanoCpus, MemoryBytes + other.MemoryBytes);

    public NamespaceUse Minus(NamespaceUse other) =>
        new(Tasks - other.Tasks, NanoCpus - other.NanoCpus, MemoryBytes - other.MemoryBytes);

    public static NamespaceUse Of(ClusterState state, string space) =>
        Of(state, space, state.Services.Values.Select(service => service.Spec).Where(spec => Wire.FullName.IsIn(spec.Annotations.Name, space)));

    public static NamespaceUse Of(ClusterState state, string space, IEnumerable<Wire.ServiceSpec> services)
    {
        var (owner, sum) = (state.NodeOwnerFor(space), default(NamespaceUse));
        foreach (var spec in services.Where(spec => !IsEdge(spec) && !HasCompleted(state, spec)))
        {
            double tasks = spec.Replicated?.Replicas
                ?? (spec.ReplicatedJob is { } job
                    ? Math.Min(job.MaxConcurrent > 0 ? job.MaxConcurrent : ulong.MaxValue, job.TotalCompletions)
                    : NodesFor(state, owner, spec));
            // A paused service must be able to start again.
            var labels = spec.Annotations.Labels;
            if (tasks == 0)
                tasks = Docker.PauseNote.Of(labels)?.Replicas ?? Docker.RollbackStop.Parse(labels)?.Replicas ?? 0;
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

    /// <summary>Only admins change a namespace's reverse proxy, so it takes nothing from the team's quota.</summary>
    internal static bool IsEdge(Wire.ServiceSpec spec) => Wire.FullName.Short(spec.Annotations.Name) == EdgeService;

    /// <summary>Whether this is the present spec of a one-off job that has done its work. Any update starts it again.</summary>
    private static bool HasCompleted(ClusterState state, Wire.ServiceSpec spec) =>
        spec.ReplicatedJob is { } job && !Wire.AutomationLabels.HasSchedule(spec.Annotations)
        && state.ServiceByName(spec.Annotations.Name) is { } service && ReferenceEquals(service.Spec, spec)
        && (ulong)state.Tasks.OfService(service.Id).Count(task => task.IsDone
            && task.Spec.JobIteration == (service.JobStatus?.JobIteration?.Index ?? 0)) >= job.TotalCompletions;

    private static ulong NodesFor(ClusterState state, string? owner, Wire.ServiceSpec spec)
    {
        var constraints = Docker.Constraint.Of(spec.Task?.Placement?.Constraints);
        var nodes = state.Nodes.Values.Where(node => node.Owner == owner).ToList();
        // One that fits no node yet would otherwise be free, until somebody labels a node.
        return (ulong)Math.Max(
            Math.Min(1, nodes.Count), nodes.Count(node => Eligibility.Match(constraints, node, NodeRoles.Of(state, node))));
    }
}
