namespace Skep.State;

/// <summary>The replicated volumes, by ID. There are few.</summary>
public sealed class ReplicaTable() : ObjectTable<Wire.ReplicatedVolume>(
    volume => volume.Id, (old, now) => new ReplicaChange(old, now), m => m.PutReplicatedVolume, m => m.RemoveReplicatedVolume?.Id,
    r => r.ReplicatedVolume, volume => new() { ReplicatedVolume = volume })
{
    /// <summary>Removed ones have given their name up.</summary>
    public Wire.ReplicatedVolume? ByName(string name) => Count == 0 ? null
        : Values.FirstOrDefault(volume => volume.Name == name && volume.Phase != Wire.ReplicatedVolume.Types.Phase.Removed);
}
