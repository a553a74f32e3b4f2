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
        Trouble[] stopped = facts.Named(VolumeLabels.Scheduler) is not { Wanted: 0, Mode: "replicated" } scheduler ? [] :
        [
            new("warning", "service", scheduler.Id, scheduler.Name, $"{scheduler.Name} is scaled to 0, so no scheduled backup is made.",
                $"`docker service scale {scheduler.Name}=1`", Since: scheduler.UpdatedAt),
        ];
        return
            from volume in facts.Data.Volumes
            where volume.Backup is not null || volume.IsScheduled
            let saved = volume.Backup?.Saved
            select Condition.Of(Kind, volume.Name, facts.ServicesById[volume.ServiceId].Application,
                volume.IsScheduled && stopped.Length > 0 ? stopped : volume.Faults,
                volume.Backup?.IsSlow(facts.Now) == true ? $"The backup of {volume.Name} was due {facts.Ago(volume.Backup.Due!.Value)}, and is not done yet." : null,
                saved is null ? "Its first backup is not due yet." : $"The last backup succeeded {facts.Ago(saved.Value)}.", saved ?? facts.Now);
    }

    public static Condition OfCluster(BackupState backup, HealthFacts facts)
    {
        static Trouble About(string text, string command)
        {
            var (remedy, shared) = BackupAdvice.For(text, command, "the cluster's own backup", node: null);
            return new("warning", "cluster", "", "cluster", text, remedy) { IsAboutData = true, Shared = shared };
        }
        Trouble[] causes = backup.Failure is { } failure ? [About($"The last backup of the cluster failed: {failure.Reason.TrimEnd('.')}.", "skep cluster backup")]
            : facts.Now - backup.Saved > s_clusterAge ? [About($"The last backup of the cluster was {facts.Ago(backup.Saved!.Value)}.", BackupAdvice.SchedulerLogs)]
            : [];
        return Condition.Of(Kind, "cluster", "", causes, doubt: null,
            backup.Saved is { } saved ? $"The last backup succeeded {facts.Ago(saved)}." : "Its first backup is not due yet.", backup.Saved ?? facts.Now);
    }
}
