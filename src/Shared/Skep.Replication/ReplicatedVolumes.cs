using Skep.Wire;
using Phase = Skep.Wire.ReplicatedVolume.Types.Phase;
using State = Skep.Wire.ReplicatedVolume.Types.State;

namespace Skep.Replication;

/// <summary>Reads and changes the state's object. A change returns a copy.</summary>
public static class ReplicatedVolumes
{
    extension(ReplicatedVolume volume)
    {
        public Pairing Pairing => new(volume.Owner.NodeId, volume.Standby.NodeId, StateOf(volume.State), volume.Epoch, volume.Formed)
        {
            IsRestored = volume.RestoredAt != 0,
        };

        /// <summary>Whether the data is on the device. Before that, only the owner has it, so nothing may take over.</summary>
        public bool HasData => volume.Phase is Phase.InUse or Phase.Emptying;

        /// <returns>Null unless the node is the owner or the standby.</returns>
        public VolumeReplica? ReplicaOn(string node) =>
            volume.Owner.NodeId == node ? volume.Owner : volume.Standby.NodeId == node ? volume.Standby : null;

        /// <param name="added">The replica of a node that it does not have yet.</param>
        public ReplicatedVolume With(Pairing pairing, VolumeReplica? added = null)
        {
            var next = new ReplicatedVolume(volume)
            {
                Owner = (volume.ReplicaOn(pairing.Owner) ?? added)!.Clone(),
                Standby = (volume.ReplicaOn(pairing.Standby) ?? added)!.Clone(),
                State = pairing.State switch
                {
                    PairState.Paired => State.Paired,
                    PairState.TakingOver => State.TakingOver,
                    _ => State.Single,
                },
                Epoch = pairing.Epoch,
                Formed = pairing.Formed,
                RestoredAt = pairing.IsRestored ? volume.RestoredAt : 0,
                NextStandbyId = (pairing.Owner, pairing.Formed) == (volume.Owner.NodeId, volume.Formed) ? volume.NextStandbyId : "",
            };
            if (pairing.Owner != volume.Owner.NodeId)
                next.Owner.Status.IsServing = next.Standby.Status.IsServing = false;
            (next.Owner.HasAnswered, next.Standby.HasAnswered) = (false, false);
            return next;
        }

        /// <summary>For a change that leaves the pairing as it is.</summary>
        public ReplicatedVolume NextEpoch() => volume.With(volume.Pairing with { Epoch = volume.Epoch + 1 });
    }

    private static PairState StateOf(State state) => state switch
    {
        State.Paired => PairState.Paired,
        State.TakingOver => PairState.TakingOver,
        _ => PairState.Single,
    };
}
