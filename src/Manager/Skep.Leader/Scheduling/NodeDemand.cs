using Skep.Leader.Holding;

namespace Skep.Leader.Scheduling;

/// <summary>
/// The requirements of a spec for the node itself, regardless of the tasks on it. They are equal for specs that require the same. Several names are separated by
/// commas, and missing requirements are empty, so that comparing 100,000 services with few requirements creates no garbage.
/// </summary>
/// <param name="Owner">Whose node it must be; null if anybody's will do.</param>
/// <param name="Pin">The records of its volumes; null if there are none.</param>
internal readonly record struct NodeDemand(
    string Constraints, string Platforms, string VolumeDrivers, string NetworkDrivers, string LogDriver, bool ClusterVolume,
    string? Owner, VolumePin? Pin, bool AllowsUntrusted, int Priority)
{
    /// <summary>The ID of the service whose held room it may use; null for none.</summary>
    public string? RoomHolder { get; init; }

    public LastResort? LastResort { get; init; }

    public static NodeDemand Of(ClusterState state, TaskRecord task, LastResort? lastResort = null)
    {
        var spec = task.Spec.Spec;
        var mounts = spec.Container is { Mounts.Count: > 0 } container ? container.Mounts : null;
        var serviceId = task.Spec.ServiceAnnotations.Labels.GetValueOrDefault(Docker.VolumeLabels.TrialOf, task.ServiceId);
        return new NodeDemand(
            spec.Placement is { Constraints.Count: > 0 } constrained ? constrained.Constraints.ToString() : "",
            spec.Placement is { Platforms.Count: > 0 } bound ? bound.Platforms.ToString() : "",
            mounts is null ? "" : string.Join(',', mounts.Where(m => m.Type == Wire.Mount.Types.Type.Volume).Select(m => m.VolumeOptions?.DriverConfig?.Name ?? "").Where(name => name.Length > 0 && name != "local").Distinct()),
            DriversOf(state, task.Attachments),
            spec.LogDriver?.Name is { } log && log != "none" ? log : "",
            mounts is not null && mounts.Any(m => m.Type == Wire.Mount.Types.Type.Cluster),
            // The node itself has asked for an attachment. A service's present labels count, as a change of them makes no new tasks.
            task.IsAttachment ? null : state.NodeOwnerFor((state.TaskSpecOf(task.ServiceId) ?? task.Spec).ServiceAnnotations),
            VolumePin.Of(state, task),
            UntrustedTasks.Allow(state, task),
            Priorities.ServicePriority.Of(state, task))
        {
            RoomHolder = state.Services.GetValueOrDefault(serviceId).HoldsRoom() ? serviceId : null,
            LastResort = lastResort,
        };
    }

    private static string DriversOf(ClusterState state, IReadOnlyList<Attachment> attachments)
    {
        var drivers = "";
        for (var i = 0; i < attachments.Count; i++)
        {
            if (state.Networks.GetValueOrDefault(attachments[i].NetworkId)?.DriverState?.Name is not { Length: > 0 } name || name == drivers)
                continue;
            if (drivers.Length == 0)
                drivers = name;
            else if (!drivers.Split(',').Contains(name))
                drivers = $"{drivers},{name}";
        }
        return drivers;
    }
}
