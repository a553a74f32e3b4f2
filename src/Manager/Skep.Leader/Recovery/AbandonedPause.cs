using Skep.Docker;
using Skep.Docker.Access;
using Skep.Wire;

namespace Skep.Leader.Recovery;

/// <summary>Volumes whose services a move, backup or restore has stopped, and not started again.</summary>
/// <param name="Volumes">Their names on the engines.</param>
public sealed record AbandonedPause(IReadOnlyList<Config> Leases, IReadOnlyList<string> Volumes) : AbandonedWork(Leases)
{
    public IEnumerable<Service> StoppedIn(ClusterState state) => state.Services.Values
        .Where(service => IsStopped(service) && VolumesOf(service).Intersect(Volumes).Any())
        .OrderBy(service => service.Spec.Annotations.Name, StringComparer.Ordinal);

    /// <param name="expired">By name.</param>
    internal static IEnumerable<AbandonedPause> In(ClusterState state, IReadOnlyDictionary<string, Config> expired) =>
        from volume in state.Services.Values.Where(IsStopped).SelectMany(VolumesOf)
            .Union(RecordsIn(state).Where(one => one.Record is { IsHeld: true, IsImporting: false }).Select(one => one.Volume))
            .Order(StringComparer.Ordinal)
        let lease = expired.GetValueOrDefault(RecordLabels.LeaseOf(RecordLabels.Volume, volume))
        where lease is not null
        group (lease, volume) by (lease.Spec.Annotations.Label(LeaseLabels.Holder), LeaseStamp.Of(state, lease)) into command
        select new AbandonedPause([.. command.Select(one => one.lease)], [.. command.Select(one => one.volume)]);

    protected override RecoveryDoubt DoubtOf(ClusterState state, Permit permit) =>
        permit != Permit.All ? RecoveryDoubt.NotAllowed : RecoveryDoubt.None;

    private static bool IsStopped(Service service) => service.Spec.Annotations.Labels.ContainsKey(VolumeLabels.Pause);

    private static IEnumerable<string> VolumesOf(Service service) =>
        (service.Spec.Task?.Container?.Mounts ?? []).Select(mount => mount.Source).Where(source => source.Length > 0);

    private static IEnumerable<(string Volume, VolumeRecord Record)> RecordsIn(ClusterState state) =>
        from config in state.Configs.Values
        let record = VolumeRecord.Parse(config.Spec.Annotations.Labels)
        where record is not null
        let space = config.Spec.Annotations.Namespace
        select (space.Length == 0 ? record.Volume : FullName.VolumesOf(space) + record.Volume, record);
}
