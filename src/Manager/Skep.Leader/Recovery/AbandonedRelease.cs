using Skep.Docker;
using Skep.Docker.Access;
using Skep.Wire;

namespace Skep.Leader.Recovery;

/// <summary>A project's latest release, which its command has neither finished nor undone.</summary>
public sealed record AbandonedRelease(IReadOnlyList<Config> Leases, Config Record) : AbandonedWork(Leases)
{
    public ReleaseLabels Labels => LabelsOf(Record);

    public string Namespace => Record.Spec.Annotations.Namespace;

    public string Digest => LeaseLabels.DigestOf(Record.Spec.Data.Span);

    /// <param name="expired">By name.</param>
    internal static IEnumerable<AbandonedRelease> In(ClusterState state, IReadOnlyDictionary<string, Config> expired)
    {
        var projects = state.Configs.Values.Where(IsRelease)
            .GroupBy(config => FullName.Of(
                RecordLabels.LeaseOf(RecordLabels.ProjectLease, LabelsOf(config).Project), config.Spec.Annotations.Namespace));
        foreach (var releases in projects.OrderBy(project => project.Key, StringComparer.Ordinal))
        {
            if (!expired.TryGetValue(releases.Key, out var lease))
                continue;
            var holder = lease.Spec.Annotations;
            var ofVolumes = expired.Values.Where(other => other.Id != lease.Id && IsVolumeLeaseOf(holder, other.Spec.Annotations));
            var work = new AbandonedRelease([lease, .. ofVolumes], releases.MaxBy(config => LabelsOf(config).Number)!);
            var isHolders = holder.Label(LeaseLabels.Recover) is null
                ? work.Labels.Outcome == "deploying"
                : holder.Label(LeaseLabels.Release) == work.Digest;
            if (work.Labels is { IsUnfinished: true, Outcome: not "succeeded" } && isHolders)
                yield return work;
        }
    }

    protected override RecoveryDoubt DoubtOf(ClusterState state, Permit permit) =>
        permit.Namespace != Namespace ? RecoveryDoubt.NotAllowed
        : state.Secrets.Values.Select(secret => FollowedRepository.Of(secret.Spec.Annotations)).Any(WillRetry) ? RecoveryDoubt.GitOps
        : RecoveryDoubt.None;

    private static ReleaseLabels LabelsOf(Config config) => new(config.Spec.Annotations.Labels);

    private static bool IsRelease(Config config) =>
        LabelsOf(config) is { Number: > 0 } labels && RecordLabels.IsPlainName(labels.Project)
        && FullName.Short(config.Spec.Annotations.Name) == RecordLabels.ReleaseOf(labels.Project, labels.Number);

    private static bool IsVolumeLeaseOf(Annotations holder, Annotations other) =>
        FullName.Short(other.Name).EndsWith($".{RecordLabels.Volume}.{RecordLabels.Lease}", StringComparison.Ordinal)
        && other.Namespace == holder.Namespace && other.Label(LeaseLabels.Holder) == holder.Label(LeaseLabels.Holder);

    private bool WillRetry(FollowedRepository? followed) => followed?[FollowedRepository.StateLabel] == FollowedRepository.Deploying
        && followed[FollowedRepository.CommitLabel] == Labels.Commit;
}
