using Google.Protobuf;
using Skep.Docker;
using Skep.Replication;
using Skep.Wire;
using Disk = Skep.Wire.ReplicaStatus.Types.Disk;
using Phase = Skep.Wire.ReplicatedVolume.Types.Phase;

namespace Skep.Leader.Replicas;

/// <summary>
/// Makes a volume's record follow its replicas, whoever has written it. So commands and health find the owner as they find
/// the node of any volume.
/// </summary>
public static class ReplicaRecords
{
    public static IEnumerable<(string Volume, string Owner, ReplicationStatus Status)> StatusesIn(ClusterState state) =>
        state.Replicas.Values.Where(volume => volume.Phase != Phase.Removed)
            .Select(volume => (volume.Name, volume.Owner.Hostname, StatusOf(state, volume)));

    internal static VolumeRecord? Find(ClusterState state, string name) => Parse(ConfigOf(state, name));

    internal static bool IsServed(ReplicatedVolume volume) => volume is { Phase: Phase.InUse, RestoredAt: 0, Owner.Status.IsServing: true };

    /// <param name="converted">The volume, if its services have just got another file system.</param>
    internal static void Update(Turn turn, string name, ReplicatedVolume? converted)
    {
        var (present, volume) = (ConfigOf(turn.State, name), turn.State.Replicas.ByName(name));
        var old = Parse(present);
        if (old is null && volume is null)
            return;
        var record = old is null
            ? new(name, turn.Ids.NextId(), volume!.Owner.NodeId, volume.Owner.Hostname)
            : old with { Volume = name, Source = null };
        if (volume is not null && record.NodeId != volume.Owner.NodeId)
            record = record.Advance(turn.Now) with { NodeId = volume.Owner.NodeId, Hostname = volume.Owner.Hostname };
        if (converted?.IsAbandoned == true)
            record = record.Behind(record.Generation) with { IsMissing = true };
        // Its backups continue in a new series, because they know the former directory.
        else if (converted is not null)
            record = record.Advance(turn.Now) with { Id = turn.Ids.NextId(), Lineage = null };
        // The pairing says which copy is current.
        if (volume?.HasData == true)
            record = record with { Doubt = VolumeDoubt.None, Unchecked = default, Diverged = default };

        var status = volume is null ? null : StatusOf(turn.State, volume);
        if (record with { IsReplicated = status is not null } == old && ReplicationStatus.Parse(present!.Spec.Annotations.Labels) == status)
            return;
        var config = present?.Clone()
            ?? new() { Id = turn.Ids.NextId(), Spec = new() { Data = ByteString.CopyFrom(VolumeRecord.Content) } };
        var others = (config.Spec.Annotations?.Labels ?? [])
            .Where(label => !label.Key.StartsWith(VolumeRecord.LabelPrefix, StringComparison.Ordinal));
        var labels = record.ToLabels().Concat(status?.ToLabels() ?? []).UnionBy(others, label => label.Key).ToDictionary();
        config.Spec.Annotations = new() { Name = record.ConfigName, Labels = { labels } };
        turn.Emit(new Mutation { PutConfig = new() { Config = config } });
    }

    private static Config? ConfigOf(ClusterState state, string name) =>
        state.Configs.ByName(RecordLabels.NameOf(name, RecordLabels.Volume));

    private static VolumeRecord? Parse(Config? config) =>
        VolumeRecord.Parse(config?.Spec.Annotations.Labels, config?.Meta?.UpdatedAt?.ToDateTimeOffset());

    private static ReplicationStatus StatusOf(ClusterState cluster, ReplicatedVolume volume)
    {
        var state = volume switch
        {
            { RestoredAt: not 0 } => ReplicationState.Unconfirmed,
            { Phase: Phase.Creating } => ReplicationState.Creating,
            { Phase: Phase.Filling } => ReplicationState.Converting,
            { Phase: Phase.Emptying } => ReplicationState.Reverting,
            { Owner.Status.IsServing: false } => ReplicationState.Unavailable,
            { Owner.Status.PeerDisk: Disk.Inconsistent } => ReplicationState.Resyncing,
            {
                State: ReplicatedVolume.Types.State.Paired,
                NextStandbyId: "",
                Owner.Status: { Disk: Disk.UpToDate, PeerDisk: Disk.UpToDate },
                Standby.Status: { Disk: Disk.UpToDate, PeerDisk: Disk.UpToDate },
            } => ReplicationState.InSync,
            _ => ReplicationState.Single,
        };
        return new(state, volume.FilesystemSize, volume.Standby.NodeId, volume.Standby.Hostname)
        {
            Percent = state switch { ReplicationState.Resyncing => volume.Owner.Status.Percent, ReplicationState.InSync => 100, _ => 0 },
            IsGrowing = volume.FilesystemSize < volume.Size,
            IsReplacing = volume.NextStandbyId.Length > 0,
            Obstacle = volume.HasData ? ReplicaHosts.ObstacleOn(cluster, volume.Name, volume.Standby.NodeId) : StandbyObstacle.None,
            Error = string.Join("; ", new[] { volume.Owner, volume.Standby }.Where(replica => replica.Status.Error.Length > 0)
                .Select(replica => $"{replica.Hostname}: {replica.Status.Error}")),
        };
    }
}
