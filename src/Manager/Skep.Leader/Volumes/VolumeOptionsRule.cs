using Google.Protobuf;
using Skep.Docker;
using Skep.Leader.Permissions;

namespace Skep.Leader.Volumes;

/// <summary>
/// Writes a <see cref="VolumeOptionsRecord"/> when a service stops naming a volume's options. It does so in the same turn,
/// whatever the budget, so a new leader has nothing to catch up on.
/// </summary>
public sealed class VolumeOptionsRule : IRule
{
    private readonly Queue<VolumeOptionsRecord> _dropped = new();

    public bool HasWork => _dropped.Count > 0;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
    }

    public void Note(Change change)
    {
        if (change is not ServiceChange { Old.Spec: { Task.Container.Mounts.Count: > 0 } old } service
            || ReferenceEquals(old, service.New?.Spec))
            return;
        foreach (var record in VolumeClaims.OptionsIn(old).Except(VolumeClaims.OptionsIn(service.New?.Spec)))
            _dropped.Enqueue(record);
    }

    public void Run(Turn turn)
    {
        while (_dropped.TryDequeue(out var record))
        {
            var present = turn.State.Configs.ByName(record.ConfigName);
            var known = VolumeOptionsRecord.Parse(record.ConfigName, present?.Spec.Annotations.Labels);
            if (known == record || known?.IsShare == false)
                continue;
            var config = present?.Clone()
                ?? new() { Id = turn.Ids.NextId(), Spec = new() { Data = ByteString.CopyFrom(VolumeOptionsRecord.Content) } };
            config.Spec.Annotations = new() { Name = record.ConfigName, Labels = { record.ToLabels() } };
            turn.Emit(new Mutation { PutConfig = new() { Config = config } });
        }
    }
}
