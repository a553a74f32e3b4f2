using Skep.Leader.Affinity;
using Skep.Leader.Rebalancing;
using Skep.Wire;

namespace Skep.Leader.Priorities;

/// <summary>Reads the priority of a service, and says which services are never evicted.</summary>
public static class ServicePriority
{
    /// <summary>What its label asks for.</summary>
    public static int Of(Annotations? service) => Docker.PriorityLabel.Of(service?.Labels);

    /// <summary>What counts now: the service's present label, up to the cap of its namespace.</summary>
    public static int Of(ClusterState state, TaskRecord task) =>
        Of(state, (state.TaskSpecOf(task.ServiceId) ?? task.Spec).ServiceAnnotations);

    /// <inheritdoc cref="Of(ClusterState, TaskRecord)"/>
    public static int Of(ClusterState state, Annotations service) =>
        Of(service) is > 0 and var asked && state.Namespaces.TryGetValue(service.Namespace, out var space)
            ? Math.Min(asked, space.Spec.MaxPriority)
            : Of(service);

    /// <summary>Why a waiting task with this affinity does not evict a task with this spec; null if it may.</summary>
    internal static string? Protection(Service service, TaskSpec task, ServiceAffinity? affinity) =>
        Protection(service.Spec, task) ?? (IsTied(service, affinity) ? "an affinity rule ties it to the waiting task" : null);

    internal static bool IsTied(Service service, ServiceAffinity? affinity) =>
        affinity?.Links.Any(link => link.Owner.Id == service.Id || link.Target?.Id == service.Id) == true;

    /// <summary>Why a task with this spec is never evicted; null if it may be.</summary>
    public static string? Protection(ServiceSpec service, TaskSpec task)
    {
        var annotations = service.Annotations;
        if (service is not { Global: null, GlobalJob: null })
            return "it runs on every node";
        if (Docker.VolumeLabels.IsSkeps(annotations.Labels))
            return "it is one of Skep's own services";
        if (task.Container?.Mounts.FirstOrDefault(Movability.IsData) is { } data)
            return $"it has data in {data.Target}";
        // That label is how users protect the data in an image's VOLUME, which managers cannot see.
        if (annotations.Flag(AutomationLabels.Rebalance) == false)
            return $"its label {AutomationLabels.Rebalance} is false";
        return task.Restart?.Condition == RestartPolicy.Types.RestartCondition.None
            && annotations.Label(Docker.PriorityLabel.Name) is null
            ? "its tasks run only once, and it sets no priority"
            : null;
    }
}
