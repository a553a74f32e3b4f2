using Skep.Replication;
using Skep.Wire;

namespace Skep.Leader.Replicas;

/// <summary>The services and tasks that mount replicated volumes.</summary>
public static class ReplicaTasks
{
    /// <summary>
    /// The spec that the engine gets. Services name the plain volume, so a release, a rollback or docker stack deploy
    /// cannot lead them away from the data. A host that may not serve the volume fails to mount it.
    /// </summary>
    /// <returns>Null if it mounts no replicated volume.</returns>
    public static TaskSpec? ForEngine(ClusterState state, TaskSpec spec)
    {
        if (!HasData(state, spec))
            return null;
        spec = spec.Clone();
        foreach (var mount in spec.Container.Mounts)
        {
            if (VolumeOf(state, mount) is not { HasData: true } volume)
                continue;
            mount.Source = Docker.ReplicaLabels.EngineVolumeOf(volume.Id);
            (mount.VolumeOptions ??= new()).DriverConfig = new()
            {
                Name = "local",
                Options = { ["type"] = "ext4", ["device"] = Docker.ReplicaLabels.DeviceOf(volume.Id) },
            };
        }
        return spec;
    }

    /// <summary>Whether it mounts a volume whose data is replicated. Only that volume then places it, and no constraint.</summary>
    public static bool HasData(ClusterState state, TaskSpec spec) =>
        state.Replicas.Count > 0 && spec.Container?.Mounts.Any(mount => VolumeOf(state, mount)?.HasData == true) == true;

    /// <summary>The images that a node would run after a failover.</summary>
    public static IEnumerable<StandbyImage> ImagesFor(ClusterState state, string node) =>
        from volume in state.Replicas.Values
        where volume.Standby.NodeId == node && volume.HasData
        from service in ServicesOf(state, volume.Name)
        where !Scheduling.VolumePin.CopiesVolumes(service.Spec.Annotations)
        let container = service.Spec.Task.Container
        select new StandbyImage { Name = container.Image, RegistryAuth = container.PullOptions?.RegistryAuth ?? "" };

    internal static ReplicatedVolume? VolumeOf(ClusterState state, Mount mount) =>
        mount.Type == Mount.Types.Type.Volume ? state.Replicas.ByName(mount.Source) : null;

    internal static IEnumerable<Service> ServicesOf(ClusterState state, string volume) =>
        state.Services.MayMount(volume).Where(service => Mounts(service.Spec.Task, volume));

    /// <summary>The tasks on a replica's node that have not ended, also those of removed or changed services.</summary>
    internal static IEnumerable<TaskRecord> On(ClusterState state, VolumeReplica replica, string volume) =>
        state.Tasks.OnNode(replica.NodeId)
            .Where(task => task is { State: >= Wire.TaskState.Assigned, IsTerminal: false } && Mounts(task.Spec.Spec, volume));

    private static bool Mounts(TaskSpec? spec, string volume) =>
        spec?.Container?.Mounts.Any(mount => mount.Type == Mount.Types.Type.Volume && mount.Source == volume) == true;
}
