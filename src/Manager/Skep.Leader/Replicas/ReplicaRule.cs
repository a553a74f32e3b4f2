using Skep.Docker;
using Skep.Leader.Holding;
using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;
using Skep.Replication;
using Skep.Wire;
using Phase = Skep.Wire.ReplicatedVolume.Types.Phase;

namespace Skep.Leader.Replicas;

/// <summary>
/// Makes tasks, records and held room follow the replicated volumes. It does so in the turn of the change, whatever the budget, so a
/// new leader has nothing to catch up on.
/// </summary>
public sealed class ReplicaRule(RestartSupervisor restarts) : IRule
{
    private readonly WorkSet<string> _names = new();
    private readonly Dictionary<string, ReplicatedVolume> _converted = [];
    private ClusterState _state = new();
    private bool _mayHaveEnded;

    public bool HasWork => _names.Count > 0 || _mayHaveEnded;

    /// <summary>A restore changes the state without a leader.</summary>
    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _state = state;
        foreach (var name in state.Replicas.Values.Select(volume => volume.Name).Order(StringComparer.Ordinal))
            _names.Add(name);
    }

    public void Note(Change change)
    {
        switch (change)
        {
            case ReplicaChange replica:
                _names.Add(replica.Either.Name);
                _mayHaveEnded |= replica.New?.Phase == Phase.Removed;
                if (replica is { Old: { } old, New: { } volume } && old.HasData != volume.HasData)
                    _converted[volume.Name] = volume;
                break;
            case ServiceChange { New.Spec.Task.Container.Mounts: { } mounts } when _state.Replicas.Count > 0:
                foreach (var mounted in mounts.Select(mount => ReplicaTasks.VolumeOf(_state, mount)).OfType<ReplicatedVolume>())
                    _names.Add(mounted.Name);
                break;
            case NodeChange node when _state.Replicas.Count > 0:
                _mayHaveEnded |= node.New is null;
                foreach (var kept in _state.Replicas.Values.Where(one => one.Standby.NodeId == node.Either.Id))
                    _names.Add(kept.Name);
                break;
            case ConfigChange config:
                NoteRecord(config.Old);
                NoteRecord(config.New);
                break;
        }
    }

    public void Run(Turn turn)
    {
        while (_names.TryTake(out var name))
        {
            ReplicaRecords.Update(turn, name, _converted.Remove(name, out var converted) ? converted : null);
            if (turn.State.Replicas.ByName(name) is { RestoredAt: 0, Phase: not Phase.Creating } volume)
                Evict(turn, volume);
            var holders = ReplicaTasks.ServicesOf(turn.State, name).Select(service => HeldRooms.WithReplicaRooms(turn.State, service));
            foreach (var service in holders.OfType<Service>().OrderBy(service => service.Id, StringComparer.Ordinal).ToList())
                turn.Emit(new Mutation { PutService = new() { Service = service }, KeepsUpdatedAt = true });
        }
        if (_mayHaveEnded)
            RemoveEnded(turn);
        _mayHaveEnded = false;
    }

    private void NoteRecord(Config? config)
    {
        if (config?.Spec?.Annotations is { Namespace: "" } annotations
            && (_state.Replicas.Count > 0 || annotations.Labels.ContainsKey(ReplicationStatus.Prefix))
            && VolumeRecord.Parse(annotations.Labels) is { } record
            && (record.IsReplicated || _state.Replicas.ByName(record.Volume) is not null))
            _names.Add(record.Volume);
    }

    private void Evict(Turn turn, ReplicatedVolume volume)
    {
        var (state, batch) = (turn.State, new TaskBatch(turn));
        var tasks = ReplicaTasks.On(state, volume.Standby, volume.Name)
            .Concat(volume.Phase == Phase.InUse ? [] : ReplicaTasks.On(state, volume.Owner, volume.Name));
        foreach (var task in tasks.OrderBy(task => task.Id, StringComparer.Ordinal).ToList())
        {
            var isDeposed = task.NodeId == volume.Standby.NodeId;
            var service = state.Services.GetValueOrDefault(task.ServiceId);
            var isJob = service?.Spec.Replicated is null || VolumePin.CopiesVolumes(task.Spec.ServiceAnnotations);
            // A replacement would wait for a task on a dead node. This one can finish no write.
            if (isDeposed && (isJob || volume.State != ReplicatedVolume.Types.State.Paired))
                Reject(batch, task, volume);
            else if (!isJob && task.IsWanted)
                restarts.Restart(batch, service!, task);
        }
        batch.Flush();
    }

    private static void Reject(TaskBatch batch, TaskRecord task, ReplicatedVolume volume)
    {
        var status = task.Status.ToWire();
        status.State = Wire.TaskState.Rejected;
        status.Message = "task rejected after a failover";
        status.Err = $"the volume {volume.Name} has failed over to {volume.Owner.Hostname}";
        status.Timestamp = SwarmTime.ToWire(batch.Now);
        batch.SetStatus(task, status);
    }

    private static void RemoveEnded(Turn turn)
    {
        bool IsDone(VolumeReplica replica) => replica.HasAnswered || !turn.State.Nodes.ContainsKey(replica.NodeId);
        var ended = turn.State.Replicas.Values
            .Where(volume => volume is { Phase: Phase.Removed, RestoredAt: 0 } && IsDone(volume.Owner) && IsDone(volume.Standby));
        foreach (var id in ended.Select(volume => volume.Id).Order(StringComparer.Ordinal).ToList())
            turn.Emit(new Mutation { RemoveReplicatedVolume = new() { Id = id } });
    }
}
