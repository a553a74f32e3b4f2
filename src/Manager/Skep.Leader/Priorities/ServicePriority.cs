using System.Globalization;
using Skep.Leader.Automation;
using Skep.Leader.Rebalancing;
using Skep.Wire;

namespace Skep.Leader.Priorities;

/// <summary>Reads the priority of a service, and says which services are never evicted.</summary>
public static class ServicePriority
{
    private const int Max = Docker.DockerLabels.MaxPriority;

    /// <summary>What its label asks for. An invalid one, which a stock manager has accepted, counts as none.</summary>
    public static int Of(Annotations? service) => Parse(service.Label(AutomationLabels.Priority)) ?? 0;

    /// <summary>What counts now: the service's present label, up to the cap of its namespace.</summary>
    public static int Of(ClusterState state, TaskRecord task) =>
        Of(state, (state.TaskSpecOf(task.ServiceId) ?? task.Spec).ServiceAnnotations);

    /// <inheritdoc cref="Of(ClusterState, TaskRecord)"/>
    public static int Of(ClusterState state, Annotations service) =>
        Of(service) is > 0 and var asked && state.Namespaces.TryGetValue(service.Namespace, out var space)
            ? Math.Min(asked, space.Spec.MaxPriority)
            : Of(service);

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
        return task.Restart?.Condition == RestartPolicy.Types.RestartCondition.None && annotations.Label(AutomationLabels.Priority) is null
            ? "its tasks run only once, and it sets no priority"
            : null;
    }

    /// <exception cref="FormatException">The label is invalid.</exception>
    internal static void Validate(ServiceSpec spec)
    {
        var labels = new LabelGroup(spec.Annotations, AutomationLabels.Priority);
        if (spec.Annotations.Labels.Keys.Any(name => name.StartsWith($"{AutomationLabels.Priority}.", StringComparison.Ordinal))
            || (labels[""] is { } text && Parse(text) is null))
        {
            throw labels.Wrong("", $"a whole number from -{Max} to {Max}, such as x-priority: 100");
        }
    }

    private static int? Parse(string? text) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) && value is >= -Max and <= Max
            ? value
            : null;
}
