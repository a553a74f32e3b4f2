using Skep.Docker;
using Skep.Docker.Access;
using Skep.Wire;

namespace Skep.Leader.Recovery;

/// <summary>What the holder of expired leases has left unfinished.</summary>
/// <param name="Leases">The first one guards the work. The leader ends them all before it begins.</param>
public abstract record AbandonedWork(IReadOnlyList<Config> Leases)
{
    /// <summary>The leases that guard unfinished work. The holder of any other lease may sleep, and then go on.</summary>
    public static IReadOnlyList<Config> GuardingLeases(ClusterState state) =>
        [.. In(state, [.. state.Configs.Values.Where(IsHeldLease)]).SelectMany(work => work.Leases).DistinctBy(lease => lease.Id)];

    public static bool MayBeCausedBy(Change change) => change switch
    {
        ConfigChange { New: { } config } => config.Spec.Annotations.Labels.ContainsKey(RecordLabels.Kind),
        ServiceChange { New: { } service } => service.Spec.Annotations.Labels.ContainsKey(VolumeLabels.Pause),
        _ => false,
    };

    public static IReadOnlyList<AbandonedWork> In(ClusterState state, IReadOnlyList<Config> expired)
    {
        var byName = expired.Where(lease => lease.Spec.Annotations.Label(LeaseLabels.Recover) != "false")
            .ToDictionary(lease => lease.Spec.Annotations.Name);
        return byName.Count == 0 ? [] : [.. AbandonedPause.In(state, byName), .. AbandonedRelease.In(state, byName)];
    }

    public static bool IsHeldLease(Config? config) => config?.Spec.Annotations is { } lease
        && lease.Label(RecordLabels.Kind) == RecordLabels.Lease && lease.Label(LeaseLabels.Token) is [_, ..];

    public LeaseStamp? StampIn(ClusterState state) => LeaseStamp.Of(state, Leases[0]);

    /// <summary>Decides what the managers can know. The program that does the work checks the project itself.</summary>
    /// <param name="hasAccess">Whether the stamp's credential is still valid.</param>
    /// <returns>With no doubt, the role to act in.</returns>
    public (RecoveryDoubt Doubt, Permit? Permit) Judge(ClusterState state, bool hasAccess)
    {
        var (lease, stamp) = (Leases[0].Spec.Annotations, StampIn(state));
        var doubt = lease.Label(LeaseLabels.Stamp) == LeaseStamp.Restored ? RecoveryDoubt.ClusterRestored
            : lease.Label(LeaseLabels.Recover) is null ? RecoveryDoubt.OldRecord
            : stamp is null ? RecoveryDoubt.NoStamp
            : !hasAccess ? RecoveryDoubt.Revoked
            : state.Cluster.IsPaused() ? RecoveryDoubt.Paused
            : DoubtOf(state, stamp.Permit);
        return (doubt, doubt == RecoveryDoubt.None ? stamp!.Permit : null);
    }

    protected abstract RecoveryDoubt DoubtOf(ClusterState state, Permit permit);
}
