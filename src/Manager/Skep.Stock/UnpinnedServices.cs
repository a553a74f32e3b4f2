using Skep.Docker;
using Skep.State;

namespace Skep.Stock;

/// <summary>The services that only a volume record keeps on the node with their data. Stock managers ignore records.</summary>
internal static class UnpinnedServices
{
    /// <returns>A sentence for each, with the command that pins it.</returns>
    public static IEnumerable<string> NotesOn(ClusterState state) =>
        from service in state.Services.Values
        where service.Spec is { Global: null, GlobalJob: null, Task.Container: not null }
        where NodeConstraint.NodeIn(service.Spec.Task.Placement?.Constraints) is null
        let record = service.Spec.Task.Container.Mounts.Select(mount => RecordOf(state, mount)).FirstOrDefault(record => record is not null)
        where record is not null
        let name = service.Spec.Annotations.Name
        orderby name
        select $"Docker's built-in managers may restart {name} without its volume {record.Volume}, "
            + $"which is on {record.Hostname}. "
            + $"To keep the service there: docker service update --constraint-add {NodeConstraint.Pin(record.NodeId)} {name}";

    private static VolumeRecord? RecordOf(ClusterState state, Wire.Mount mount) =>
        mount.Type == Wire.Mount.Types.Type.Volume
        && VolumeRecord.AppliesTo(mount.Source, mount.VolumeOptions?.DriverConfig?.Name, mount.VolumeOptions?.DriverConfig?.Options,
            mount.VolumeOptions?.Labels)
            ? VolumeRecord.Parse(state.Configs.ByName(RecordLabels.NameOf(mount.Source, RecordLabels.Volume))?.Spec.Annotations.Labels)
            : null;
}
