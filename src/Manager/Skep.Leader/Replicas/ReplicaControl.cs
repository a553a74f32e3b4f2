using Skep.Docker;
using Skep.Leader.Control;
using Skep.Leader.Scheduling;
using Skep.Replication;
using Skep.Wire;
using Phase = Skep.Wire.ReplicatedVolume.Types.Phase;

namespace Skep.Leader.Replicas;

/// <summary>What admins ask of replicated volumes. A repeated request changes nothing.</summary>
internal static class ReplicaControl
{
    public static ReplicatedVolume Replicate(Turn turn, ReplicateVolumeRequest request)
    {
        if (request.Size is < ReplicaLabels.MinSize or > ReplicaLabels.MaxSize)
            throw Refusals.InvalidArgument("a replicated volume's size must be from 64M to 1T");
        return turn.State.Replicas.ByName(request.Name) is null ? Create(turn, request)
            : Update(turn, Find(turn, request.Name), request.Size);
    }

    public static ReplicatedVolume Unreplicate(Turn turn, UnreplicateVolumeRequest request)
    {
        if (turn.State.Replicas.ByName(request.Name) is not { } volume)
            return new();
        if (!request.Force && Find(turn, request.Name).Phase == Phase.Emptying && !request.Discard)
            return volume;
        if (request.Discard && ReplicaTasks.ServicesOf(turn.State, volume.Name)
            .FirstOrDefault(service => !VolumePin.CopiesVolumes(service.Spec.Annotations)) is { } user)
            throw Refusals.FailedPrecondition($"{user.Spec.Annotations.Name} uses {volume.Name}. Remove the service first");
        var next = volume.NextEpoch();
        next.Phase = volume.HasData && !request.Force && !request.Discard ? Phase.Emptying : Phase.Removed;
        next.IsAbandoned = request.Force;
        next.Epoch = Math.Max(next.Epoch, next.RestoredAt);
        next.RestoredAt = 0;
        return Put(turn, next);
    }

    public static ReplicatedVolume Move(Turn turn, MoveReplicaRequest request)
    {
        var volume = request.Force ? turn.State.Replicas.ByName(request.Name) : Find(turn, request.Name);
        if (volume is not { HasData: true })
            throw Refusals.FailedPrecondition($"the volume {request.Name} is not replicated, or is being converted");
        if (request.StandbyId.Length > 0)
            return ReplaceStandby(turn, Find(turn, request.Name), request.StandbyId);
        if (request.Force)
            return Force(turn, volume, request.NodeId);
        if (request.NodeId == volume.Owner.NodeId)
            return volume;
        if (request.NodeId != volume.Standby.NodeId)
            throw Refusals.FailedPrecondition($"only {volume.Standby.Hostname} has a copy of {volume.Name}. Replace that standby first");
        RequireFit(turn, volume.Name, request.NodeId);
        return ReplicaHosts.CanTakeOver(turn.State, volume) && Arbiter.HandOver(volume.Pairing) is { } moved
            ? Put(turn, volume.With(moved))
            : throw Refusals.FailedPrecondition($"{volume.Standby.Hostname} is not in sync. See: skep status");
    }

    public static ReplicatedVolume Put(Turn turn, ReplicatedVolume volume)
    {
        turn.Emit(new Mutation { PutReplicatedVolume = volume });
        return volume;
    }

    private static ReplicatedVolume Find(Turn turn, string name) => turn.State.Replicas.ByName(name) switch
    {
        { RestoredAt: not 0 } => throw Refusals.FailedPrecondition(
            $"the hosts of {name} have not answered since the cluster was restored. See: skep status"),
        var volume => volume ?? throw Refusals.NotFound("replicated volume", name),
    };

    private static void RequireFit(Turn turn, string volume, string nodeId)
    {
        if (ReplicaHosts.ObstacleOn(turn.State, volume, nodeId) is not StandbyObstacle.None and var obstacle)
        {
            var name = turn.State.Nodes.GetValueOrDefault(nodeId)?.Description?.Hostname ?? nodeId;
            throw Refusals.FailedPrecondition($"{name} cannot take {volume}, because it {ReplicationStatus.Describe(obstacle)}");
        }
    }

    private static ReplicatedVolume ReplaceStandby(Turn turn, ReplicatedVolume volume, string nodeId)
    {
        if (nodeId == (volume.NextStandbyId.Length > 0 ? volume.NextStandbyId : volume.Standby.NodeId))
            return volume;
        if (!ReplicaRecords.IsServed(volume) || !ReplicaHosts.IsReady(turn.State, volume.Owner))
            throw Refusals.FailedPrecondition($"{volume.Owner.Hostname} does not serve {volume.Name}. See: skep status");
        RequireFit(turn, volume.Name, nodeId);
        return ReplicaHosts.CanPair(turn.State.Nodes[volume.Owner.NodeId], turn.State.Nodes[nodeId])
            ? Put(turn, new(volume.NextEpoch()) { NextStandbyId = nodeId == volume.Standby.NodeId ? "" : nodeId })
            : throw Refusals.FailedPrecondition($"a standby must be another host in the owner's site with '{ReplicaLabels.FileKey}: true'");
    }

    private static ReplicatedVolume Create(Turn turn, ReplicateVolumeRequest request)
    {
        var state = turn.State;
        if (!RecordLabels.IsPlainName(request.Name) || !VolumeRecord.AppliesTo(request.Name, null, null, null)
            || FullName.OwnerOfVolume(request.Name) is not null || SavedFolder.Parse(request.Name) is not null)
            throw Refusals.InvalidArgument("only a plain named volume outside the namespaces can be replicated");
        if (state.Managers.Values.Count(manager => manager.IsMember) < ReplicaLabels.MinManagers)
            throw Refusals.FailedPrecondition($"a replicated volume needs {ReplicaLabels.MinManagers} managers");
        var (owner, standby) = (state.Nodes.GetValueOrDefault(request.OwnerId), state.Nodes.GetValueOrDefault(request.StandbyId));
        if (owner is null || standby is null || !ReplicaHosts.IsHost(owner) || !ReplicaHosts.CanPair(owner, standby))
            throw Refusals.FailedPrecondition($"replication needs two ready hosts in one site with '{ReplicaLabels.FileKey}: true'");
        if (ReplicaRecords.Find(state, request.Name) is { } record && (record.NodeId != owner.Id || record.BlocksTasks))
            throw Refusals.FailedPrecondition($"{request.Name} is not on that node, is being copied, or may be an old copy");
        if (Enumerable.Range(0, ReplicaLabels.MaxVolumes).Except(state.Replicas.Values.Select(other => other.Slot)).ToList()
            is not [var slot, ..])
            throw Refusals.FailedPrecondition($"the cluster has reached its limit of {ReplicaLabels.MaxVolumes} replicated volumes");
        return Put(turn, new()
        {
            Id = turn.Ids.NextId(),
            Name = request.Name,
            Size = request.Size,
            FilesystemSize = request.Size,
            Slot = slot,
            Owner = ReplicaHosts.ReplicaOn(owner),
            Standby = ReplicaHosts.ReplicaOn(standby),
            Epoch = 1,
            Formed = 1,
            Secret = turn.Ids.NextId(),
        });
    }

    /// <summary>Grows the volume, or cancels its growth or its conversion back.</summary>
    private static ReplicatedVolume Update(Turn turn, ReplicatedVolume volume, long size)
    {
        if (size == volume.Size && volume.Phase != Phase.Emptying)
            return volume;
        if (!volume.HasData)
            throw Refusals.FailedPrecondition($"{volume.Name} is being converted. Try again when that has ended, or deploy without "
                + $"{ReplicaLabels.ComposeKey} to cancel it");
        if (size < volume.FilesystemSize)
            throw Refusals.FailedPrecondition($"the replicated volume {volume.Name} cannot shrink");
        // The owner grows the file system only once the leader knows that both files are large enough.
        bool IsTooSmall(VolumeReplica replica) => replica.Status.Size > 0 && replica.Status.Size < volume.Size;
        if (size != volume.Size && volume.FilesystemSize < volume.Size && !IsTooSmall(volume.Owner) && !IsTooSmall(volume.Standby))
            throw Refusals.FailedPrecondition($"{volume.Name} is growing to {volume.Size >> 20}M. Try again when that has ended");
        return Put(turn, new(volume.NextEpoch()) { Size = size, Phase = Phase.InUse });
    }

    /// <summary>The copies become a new pair, so the other host sets its copy aside instead of having it overwritten.</summary>
    private static ReplicatedVolume Force(Turn turn, ReplicatedVolume volume, string nodeId)
    {
        if (volume.IsForced && volume.Owner.NodeId == nodeId)
            return volume;
        var node = turn.State.Nodes.GetValueOrDefault(nodeId) ?? throw Refusals.NotFound("node", nodeId);
        // A host that has rejoined has a new node ID.
        var chosen = volume.ReplicaOn(nodeId)
            ?? Array.Find([volume.Owner, volume.Standby], replica => replica.Hostname == node.Description?.Hostname);
        if (chosen is null || !ReplicaHosts.IsHost(node))
            throw Refusals.FailedPrecondition($"only {volume.Owner.Hostname} and {volume.Standby.Hostname} have a copy of {volume.Name}");
        if (chosen.Status.Disk is ReplicaStatus.Types.Disk.Inconsistent or ReplicaStatus.Types.Disk.Failed || chosen.Status.Size == 0)
            throw Refusals.FailedPrecondition($"the copy of {volume.Name} on {chosen.Hostname} is incomplete, so it cannot be used");
        if (volume is { RestoredAt: 0, Owner.Status.IsServing: true } && ReplicaHosts.IsReady(turn.State, volume.Owner))
            throw Refusals.FailedPrecondition($"{volume.Owner.Hostname} serves {volume.Name}. To change that: skep volume move");
        var other = ReferenceEquals(chosen, volume.Owner) ? volume.Standby : volume.Owner;
        var epoch = Math.Max(volume.Epoch + 1, volume.RestoredAt);
        var next = volume.With(new(nodeId, other.NodeId, PairState.Single, epoch, epoch), ReplicaHosts.ReplicaOn(node));
        (next.IsForced, next.Secret, next.Owner.Status.IsServing) = (true, turn.Ids.NextId(), false);
        return Put(turn, next);
    }
}
