using Skep.Docker;
using Skep.Leader.Replicas;
using Skep.Wire;

namespace Skep.Leader.Scheduling;

/// <summary>The volume records that tie a task to a node. It is a linked list so that it compares by value.</summary>
internal sealed record VolumePin(VolumeRecord Record, VolumePin? Next)
{
    public IEnumerable<VolumeRecord> Records
    {
        get
        {
            for (var pin = this; pin is not null; pin = pin.Next)
                yield return pin.Record;
        }
    }

    /// <summary>A record that keeps the task from every node; null if none does.</summary>
    public VolumeRecord? Held => Record.BlocksTasks ? Record : Next?.Held;

    /// <summary>Whether a replicated volume places the task, so that constraints do not count.</summary>
    public bool IsReplicated => Record.IsReplicated || Next?.IsReplicated == true;

    /// <returns>Null if no record applies.</returns>
    public static VolumePin? Of(ClusterState state, TaskRecord task) =>
        Of(state, task.Spec.ServiceAnnotations, task.Spec.Spec, isGlobal: task.Slot == 0);

    /// <summary>The records that apply to the tasks of a service or job.</summary>
    /// <param name="isGlobal">Its volumes are per node, so only storage records apply.</param>
    public static VolumePin? Of(ClusterState state, Annotations service, TaskSpec spec, bool isGlobal = false)
    {
        if (spec.Container is not { Mounts: { Count: > 0 } mounts })
            return null;
        // A helper must not get the plain volume while that is being copied in.
        if (CopiesVolumes(service))
        {
            return mounts.Select(mount => ReplicaTasks.VolumeOf(state, mount)).FirstOrDefault(volume =>
                volume?.Phase is ReplicatedVolume.Types.Phase.Filling or ReplicatedVolume.Types.Phase.Emptying) is { } converted
                ? new(OfReplica(converted, null), null)
                : null;
        }
        VolumePin? pin = null;
        foreach (var mount in mounts)
        {
            // A storage record names no node. It only blocks.
            if (StorageNameOf(service, mount) is { } name
                && Read(state, service.Namespace, name, RecordLabels.Storage) is { } storage && At(mount, storage).BlocksTasks)
                pin = new(storage with { Hostname = string.Concat(mount.Source.Where(letter => !char.IsWhiteSpace(letter))) }, pin);
        }
        for (var i = mounts.Count - 1; i >= 0; i--)
        {
            if (ReplicaTasks.VolumeOf(state, mounts[i]) is { Phase: not ReplicatedVolume.Types.Phase.Creating } replicated)
                pin = new(OfReplica(replicated, Read(state, "", replicated.Name)), pin);
            else if (!isGlobal && VolumeOf(service, mounts[i]) is { } volume && Find(state, service.Namespace, volume) is { } record)
                pin = new(At(mounts[i], record), pin);
        }
        return pin;
    }

    /// <summary>Says why a service's task waits for the record's node, which is null if it was removed.</summary>
    public string Explain(NodeLoad? node, Annotations service, NodeFilters filters)
    {
        if (Held is { } held)
            return VolumeWait.Of(held).ToString();
        // A team writes its own records, and must learn nothing about the nodes of others through them.
        var obstacle = service.Namespace.Length > 0 && node?.Node.Owner != filters.OfNode.Owner ? VolumeWait.NodeForeign
            : node is null ? VolumeWait.NodeRemoved
            : NodeObstacle.Format(filters.ObstaclesOn(node));
        return new VolumeWait(Record.Volume, Record.Hostname, obstacle).ToString();
    }

    public static bool MayApplyTo(TaskSpec spec) =>
        spec.Container is { Mounts.Count: > 0 } container
        && container.Mounts.Any(mount => CanHaveRecord(mount) || HoldsData(mount) || mount.Type == Mount.Types.Type.Bind);

    /// <returns>The name of the storage record that a project's mount may have in its namespace; null if it can have none.</returns>
    public static string? StorageNameOf(Annotations service, Mount mount) =>
        HoldsData(mount) && service.Label(DockerLabels.Stack) is { } project
            ? Departure.NameOf(FullName.Short(project), InnerSourceOf(service, mount))
            : null;

    /// <summary>A mount's source as the service's namespace calls it.</summary>
    public static string InnerSourceOf(Annotations service, Mount mount) =>
        FullName.OwnerOfVolume(mount.Source) is var (space, volume) && space == service.Namespace ? volume : mount.Source;

    public static bool HasRecord(ClusterState state, Annotations service, Mount mount) =>
        CanHaveRecord(mount) && Find(state, service.Namespace, mount.Source) is not null;

    public static bool IsRecord(Config? config) => VolumeRecord.Parse(config?.Spec?.Annotations?.Labels) is not null;

    public static bool CanHaveRecord(Mount mount)
    {
        var driver = mount.VolumeOptions?.DriverConfig;
        return mount.Type == Mount.Types.Type.Volume
            && VolumeRecord.AppliesTo(mount.Source, driver?.Name, driver?.Options, mount.VolumeOptions?.Labels);
    }

    private static bool HoldsData(Mount mount) => Departure.AppliesTo(
        mount.Type switch { Mount.Types.Type.Bind => "bind", Mount.Types.Type.Volume => "volume", _ => "" },
        mount.Source, mount.Readonly, mount.VolumeOptions?.DriverConfig?.Options, mount.VolumeOptions?.Labels);

    /// <summary>Deployers write records, so the record can only hold the tasks back.</summary>
    private static VolumeRecord OfReplica(ReplicatedVolume volume, VolumeRecord? record) =>
        new(volume.Name, volume.Id, volume.Owner.NodeId, volume.Owner.Hostname)
        {
            IsReplicated = true,
            IsHeld = record?.IsHeld == true,
            Doubt = ReplicaRecords.IsServed(volume) ? VolumeDoubt.None : VolumeDoubt.Unconfirmed,
        };

    /// <summary>Storage that was left blocks only the writers at its former path. Others may copy its data.</summary>
    private static VolumeRecord At(Mount mount, VolumeRecord record) =>
        record is { Doubt: VolumeDoubt.Left, Left: { } left } && (mount.Readonly || mount.Target != left.Target)
            ? record with { Doubt = VolumeDoubt.None }
            : record;

    /// <returns>The name under which the mount can have a record; null if it cannot.</returns>
    private static string? VolumeOf(Annotations service, Mount mount) => CanHaveRecord(mount) ? mount.Source
        : mount.Type == Mount.Types.Type.Bind ? SavedFolder.Of(service.Name, service.Labels, mount.Source)?.Volume
        : null;

    /// <summary>The helpers of skep volume must run beside both copies of a volume.</summary>
    public static bool CopiesVolumes(Annotations service) =>
        FullName.Short(service.Labels.GetValueOrDefault(DockerLabels.Stack, "")) == VolumeLabels.Stack;

    /// <param name="source">The volume's name on the engines, which has a prefix if it belongs to a namespace.</param>
    private static VolumeRecord? Find(ClusterState state, string space, string source)
    {
        // A restored state, or a skep before 0.5.0, may hold a namespace's volume with a record outside.
        if (Read(state, "", source) is { } record && (space.Length == 0 || record.BlocksTasks))
            return record;
        // A service outside the namespaces can mount their volumes too.
        return FullName.OwnerOfVolume(source) is var (owner, volume) ? Read(state, owner, volume) : null;
    }

    /// <summary>Only the config with the record's own name counts, so a volume never has two records.</summary>
    private static VolumeRecord? Read(ClusterState state, string space, string volume, string kind = RecordLabels.Volume)
    {
        var config = state.Configs.ByName(FullName.Of(RecordLabels.NameOf(volume, kind), space));
        return VolumeRecord.Parse(config?.Spec.Annotations.Labels) is { } record && record.Volume == volume
            ? record with { IsReplicated = false }
            : null;
    }
}
