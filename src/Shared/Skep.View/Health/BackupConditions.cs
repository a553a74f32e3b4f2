using Skep.Docker;

namespace Skep.View.Health;

/// <summary>Whether the backups that somebody counts on succeeded in time.</summary>
internal static class BackupConditions
{
    private const string Kind = "backup";

    /// <summary>The cluster is backed up daily.</summary>
    private static readonly TimeSpan s_clusterAge = TimeSpan.FromDays(2);

    public static IEnumerable<Condition> OfVolumes(HealthFacts facts)
    {
        Problem[] stopped = facts.Named(VolumeLabels.Scheduler) is not { Wanted: 0, Mode: "replicated" } scheduler ? [] :
        [
            new(Cause.ScaledToZero, Severity.Warning, Subject.Of(scheduler),
                $"{scheduler.Name} is scaled to 0, so no scheduled backup is made.",
                Run.Scale(scheduler.Name, 1), scheduler.UpdatedAt),
        ];
        return
            from volume in facts.Data.Volumes
            where volume.Backup is not null || volume.IsScheduled
            let saved = volume.Backup?.Saved
            let condition = Condition.Of(Kind, volume.Name, facts.ServicesById[volume.ServiceId].Application,
                volume.IsScheduled && stopped.Length > 0 ? stopped : volume.Faults,
                volume.Backup?.IsSlow(facts.Now) == true
                    ? $"The backup of {volume.Name} was due {facts.Ago(volume.Backup.Due!.Value)}, and is not done yet."
                    : null,
                saved is null ? BackupState.FirstBackupText(volume.Name, volume.Backup?.Due)
                    : $"The last backup succeeded {facts.Ago(saved.Value)}.",
                saved ?? facts.Now)
            select UntilSaved(condition, saved);
    }

    public static IEnumerable<Condition> OfCluster(HealthFacts facts)
    {
        if (facts.ClusterBackup is not { } backup)
            yield break;
        Problem[] causes = [];
        if (ClusterFault(backup, facts) is { } fault)
        {
            var (remedy, shared) = BackupAdvice.For(fault, "the cluster's own backup", node: null);
            causes = [new(fault.Cause, Severity.Warning, Subject.Cluster, $"{fault.Text}.",
                remedy) { IsAboutData = true, Shared = shared }];
        }
        var evidence = backup.Saved is { } saved
            ? $"The last backup succeeded {facts.Ago(saved)}."
            : "The cluster has no backup yet. To make one now: skep cluster backup";
        yield return UntilSaved(Condition.Of(Kind, "cluster", "", causes, doubt: null, evidence, backup.Saved ?? facts.Now), backup.Saved);
    }

    private static Condition UntilSaved(Condition condition, DateTimeOffset? saved) =>
        saved is null && condition.State == Condition.Good ? condition with { State = Condition.Pending } : condition;

    private static BackupFault? ClusterFault(BackupState backup, HealthFacts facts)
    {
        if (backup.Failure?.Reason.TrimEnd('.') is { } reason)
            return new(Cause.BackupFailed, $"The last backup of the cluster failed: {reason}", Run.AsAdmin("skep cluster backup"),
                reason);
        return backup.Saved is { } saved && facts.Now - saved > s_clusterAge
            ? new(Cause.BackupOverdue, $"The last backup of the cluster was {facts.Ago(saved)}", BackupAdvice.SchedulerLogs)
            : null;
    }
}
