using Skep.Leader.Control;
using Skep.Leader.Orchestration;
using Skep.Replication;
using Skep.Wire;
using Disk = Skep.Wire.ReplicaStatus.Types.Disk;
using Phase = Skep.Wire.ReplicatedVolume.Types.Phase;
using Request = Skep.Wire.ReplicaReport.Types.Request;

namespace Skep.Leader.Replicas;

/// <summary>Answers the agents. They keep all timers, so a new leader needs nothing but the state.</summary>
internal static class ReplicaReports
{
    private const int MaxErrorLength = 300;

    public static ReplicaAnswer Answer(Turn turn, ReplicaReport report)
    {
        if (!turn.State.Replicas.TryGetValue(report.VolumeId, out var present))
            return new();
        if (present.ReplicaOn(report.NodeId) is null)
        {
            return Docker.ReplicaLabels.IsHost(turn.State.Nodes.GetValueOrDefault(report.NodeId)?.Spec.Annotations?.Labels)
                ? new() { Volume = new(present) { Secret = "" } }
                : new();
        }

        var volume = WithStatus(present, report);
        var decided = volume.RestoredAt != 0 ? AfterRestore(volume, report)
            : report.Epoch == volume.Epoch ? Decide(turn, volume, report)
            : null;
        volume = decided ?? volume;
        if (!volume.Equals(present))
            ReplicaControl.Put(turn, volume);
        return new()
        {
            Volume = volume.ReplicaOn(report.NodeId) is null ? new(volume) { Secret = "" } : volume,
            IsGranted = report.Request == Request.Grant && decided is not null && present.RestoredAt == 0,
            IsIdle = volume.Phase is Phase.Filling or Phase.Emptying && !ReplicaTasks.On(turn.State, volume.Owner, volume.Name).Any(),
        };
    }

    private static ReplicatedVolume WithStatus(ReplicatedVolume present, ReplicaReport report)
    {
        var volume = present.Clone();
        var replica = volume.ReplicaOn(report.NodeId)!;
        var status = report.Status ?? throw Refusals.InvalidArgument();
        replica.Status = new()
        {
            Disk = status.Disk,
            PeerDisk = status.PeerDisk,
            // It may have lost the volume and got it back since it looked.
            IsServing = status.IsServing && report.NodeId == volume.Owner.NodeId
                && (report.Epoch == volume.Epoch || replica.Status.IsServing),
            Percent = Math.Clamp(status.Percent, 0, 100),
            Size = status.Size,
            Serial = Math.Max(status.Serial, replica.Status.Serial),
            Error = string.Concat(status.Error.Where(letter => !char.IsControl(letter)).Take(MaxErrorLength)),
        };
        return volume;
    }

    /// <returns>Null if nothing follows from the report.</returns>
    private static ReplicatedVolume? Decide(Turn turn, ReplicatedVolume volume, ReplicaReport report)
    {
        var (pairing, node, epoch) = (volume.Pairing, report.NodeId, report.Epoch);
        var isOwner = node == pairing.Owner;
        ReplicatedVolume? With(Pairing? next) => next is null ? null : volume.With(next);
        if (volume.Phase == Phase.Removed)
        {
            volume.ReplicaOn(node)!.HasAnswered |= report.Request == Request.PhaseDone;
            return null;
        }
        return report.Request switch
        {
            Request.Grant => isOwner || volume.HasData ? With(Arbiter.Grant(pairing, node, epoch)) : null,
            Request.Promoted when isOwner && volume.IsForced => new(volume.NextEpoch()) { IsForced = false },
            Request.Promoted => With(Arbiter.ConfirmPromotion(pairing, node, epoch)),
            Request.Synced => With(Arbiter.ConfirmSync(pairing, node, epoch)),
            Request.NewStandby when ReplicaHosts.ChooseStandby(turn.State, volume) is { } standby
                && Arbiter.ReplaceStandby(pairing, node, epoch, standby.Id) is { } next =>
                new(volume.With(next, ReplicaHosts.ReplicaOn(standby))) { Secret = turn.Ids.NextId() },
            // The next standby cannot be had any more, so the owner returns to the present one.
            Request.NewStandby when isOwner && volume.NextStandbyId.Length > 0 => new(volume.NextEpoch()) { NextStandbyId = "" },
            Request.PhaseDone when isOwner && volume.Phase != Phase.InUse => new(volume.NextEpoch()) { Phase = After(volume.Phase) },
            Request.Grown when isOwner && volume.FilesystemSize < volume.Size => new(volume.NextEpoch()) { FilesystemSize = volume.Size },
            Request.None when !isOwner && NeedsHandOver(turn.State, volume) => With(Arbiter.HandOver(pairing)),
            Request.None when isOwner && volume is { HasData: true, NextStandbyId: "" } && !turn.State.Nodes.ContainsKey(pairing.Standby)
                && ReplicaHosts.ChooseStandby(turn.State, volume) is { } next => new(volume.NextEpoch()) { NextStandbyId = next.Id },
            _ => null,
        };
    }

    private static Phase After(Phase phase) => phase switch
    {
        Phase.Creating => Phase.Filling,
        Phase.Filling => Phase.InUse,
        _ => Phase.Removed,
    };

    /// <summary>The standby has just shown that it is alive and connected.</summary>
    private static bool NeedsHandOver(ClusterState state, ReplicatedVolume volume) =>
        volume.HasData && ReplicaHosts.CanTakeOver(state, volume)
        && (NodeStates.CannotRunTasks(state.Nodes.GetValueOrDefault(volume.Owner.NodeId)) || volume.Standby.Status.PeerDisk == Disk.Failed);

    /// <summary>The volume follows the newest one that its hosts know, until both hosts of that one have answered.</summary>
    private static ReplicatedVolume? AfterRestore(ReplicatedVolume volume, ReplicaReport report)
    {
        if (report.RestoredAt != volume.RestoredAt)
            return null;
        if (report.Known is { Owner.Status: not null, Standby.Status: not null } known
            && (known.Id, known.Name, known.Slot) == (volume.Id, volume.Name, volume.Slot) && known.Epoch > volume.Epoch)
        {
            var former = volume;
            volume = new(known) { RestoredAt = former.RestoredAt };
            foreach (var replica in new[] { volume.Owner, volume.Standby })
                (replica.HasAnswered, replica.Status.IsServing) = (former.ReplicaOn(replica.NodeId)?.HasAnswered == true, false);
        }
        // A replaced host has no secret to tell.
        else if (volume.Secret.Length == 0 && report.Known?.Formed == volume.Formed)
        {
            volume.Secret = report.Known.Secret;
        }
        volume.ReplicaOn(report.NodeId)?.HasAnswered = true;
        var answered = new[] { volume.Owner, volume.Standby }.Where(replica => replica.HasAnswered).Select(replica => replica.NodeId);
        return Arbiter.Resume(volume.Pairing, [.. answered], volume.RestoredAt) is { } resumed ? volume.With(resumed) : volume;
    }
}
