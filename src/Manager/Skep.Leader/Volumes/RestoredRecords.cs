using Google.Protobuf;
using Skep.Docker;
using Skep.Leader.Recovery;
using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Leader.Volumes;

/// <summary>
/// A restored state may be older than the data. Before a manager opens it, its volume records become unconfirmed, so that
/// no task starts on a volume until the nodes have been asked. Running tasks go on.
/// </summary>
public static class RestoredRecords
{
    public static void Unconfirm(StateStore store, DateTimeOffset now, Func<string> newId)
    {
        void Apply(Func<ClusterState, IEnumerable<Mutation>> decide)
        {
            if (store.Read(state => decide(state).ToList()) is [_, ..] mutations)
                store.Apply(new() { Format = 1, Time = SwarmTime.ToLog(now), Mutations = { mutations } });
        }
        Apply(state => Recorded(state).Concat(Unrecorded(state, newId))
            .Concat(RestoredStorage.Unconfirmed(state, newId)).Concat(Leases(state))
            .Select(config => new Mutation { PutConfig = new() { Config = config } }));
        Apply(state => state.Replicas.Values.OrderBy(volume => volume.Id, StringComparer.Ordinal)
            .Select(volume => new Mutation { PutReplicatedVolume = Restored(volume, now) }));
        Apply(StopStartingTasks);
    }

    /// <summary>Its hosts may know later epochs. The time is above all of them.</summary>
    internal static ReplicatedVolume Restored(ReplicatedVolume volume, DateTimeOffset now)
    {
        volume = new(volume) { RestoredAt = Math.Max(now.ToUnixTimeMilliseconds(), Math.Max(volume.Epoch, volume.RestoredAt) + 1) };
        volume.Owner.HasAnswered = volume.Standby.HasAnswered = false;
        return volume;
    }

    /// <summary>Their commands may have ended long ago, so the leader must not undo what they were doing.</summary>
    private static IEnumerable<Config> Leases(ClusterState state)
    {
        foreach (var lease in state.Configs.Values.Where(AbandonedWork.IsHeldLease).OrderBy(lease => lease.Id, StringComparer.Ordinal))
        {
            var changed = lease.Clone();
            changed.Spec.Annotations.Labels[LeaseLabels.Stamp] = LeaseStamp.Restored;
            yield return changed;
        }
    }

    /// <summary>Skep's own services copy their data from each other, and the helpers may need them.</summary>
    private static bool IsSkeps(string volume) => volume.StartsWith("skep-", StringComparison.Ordinal);

    private static IEnumerable<Config> Recorded(ClusterState state)
    {
        // A volume keeps its record when it is declared shared.
        var shared = state.Services.Values.SelectMany(service => service.Spec.Task.Container?.Mounts ?? [])
            .GroupBy(mount => mount.Source).Where(mounts => !mounts.Any(VolumePin.CanHaveRecord)).Select(mounts => mounts.Key).ToHashSet();
        foreach (var config in state.Configs.Values.OrderBy(config => config.Id, StringComparer.Ordinal))
        {
            var record = VolumeRecord.Parse(config.Spec.Annotations.Labels, config.Meta?.UpdatedAt?.ToDateTimeOffset());
            if (record is not { Source: null } || IsSkeps(record.Volume) || shared.Contains(record.Volume))
                continue;
            var changed = config.Clone();
            changed.Spec.Annotations.Labels.MergeFrom((record with { Doubt = VolumeDoubt.Unconfirmed }).ToLabels());
            yield return changed;
        }
    }

    /// <summary>A volume of docker stack deploy may have been moved too. It gets a record without an ID until that is known.</summary>
    private static IEnumerable<Config> Unrecorded(ClusterState state, Func<string> newId)
    {
        var uses =
            from service in state.Services.Values
            where service.Spec.Replicated is not null && !VolumeLabels.IsSkeps(service.Spec.Annotations.Labels)
            where VolumePin.Of(state, service.Spec.Annotations, service.Spec.Task) is null
            from mount in service.Spec.Task.Container?.Mounts.Where(VolumePin.CanHaveRecord) ?? []
            from task in state.Tasks.OfService(service.Id)
            where task.DesiredState == Wire.TaskState.Running && state.Nodes.ContainsKey(task.NodeId)
            group (task.NodeId, Updated: service.Meta?.UpdatedAt?.Seconds ?? 0) by mount.Source;
        foreach (var volume in uses.OrderBy(volume => volume.Key, StringComparer.Ordinal))
        {
            var node = state.Nodes[volume.First().NodeId];
            var record = new VolumeRecord(volume.Key, "", node.Id, node.Description?.Hostname ?? node.Id)
            {
                Doubt = VolumeDoubt.Unconfirmed,
                Generation = volume.Max(use => use.Updated),
            };
            if (volume.Any(use => use.NodeId != node.Id) || state.Configs.ByName(record.ConfigName) is not null)
                continue;
            var annotations = new Annotations { Name = record.ConfigName, Labels = { record.ToLabels() } };
            var spec = new ConfigSpec { Annotations = annotations, Data = ByteString.CopyFrom(VolumeRecord.Content) };
            yield return new() { Id = newId(), Spec = spec };
        }
    }

    /// <summary>An engine would start a task that had got its node just before the state was saved.</summary>
    private static IEnumerable<Mutation> StopStartingTasks(ClusterState state) =>
        from task in state.Tasks.All
        where task is { State: >= Wire.TaskState.Assigned and < Wire.TaskState.Running, DesiredState: <= Wire.TaskState.Complete }
        where VolumePin.Of(state, task)?.Held is not null
        orderby task.Id
        select new Mutation { SetTaskDesiredState = new() { TaskId = task.Id, DesiredState = Wire.TaskState.Shutdown } };
}
