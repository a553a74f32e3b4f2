using Skep.Docker;

namespace Skep.View.Health;

/// <summary>Something that is wrong with the backups of a volume, or of the cluster.</summary>
/// <param name="Text">A clause.</param>
/// <param name="Command">The one that retries or explains it.</param>
/// <param name="Error">Why the command has failed, if it should be retried; otherwise null.</param>
public sealed record BackupFault(Cause Cause, string Text, RemedyCommand Command, string? Error = null);

/// <summary>What helps a backup that has failed or is late.</summary>
internal static class BackupAdvice
{
    public static readonly RemedyCommand SchedulerLogs = Run.Logs(VolumeLabels.Scheduler);

    /// <param name="node">That of the volume; null if it is not known.</param>
    public static (Remedy Remedy, SharedCause? Shared) For(BackupFault fault, string volume, string? node)
    {
        if (fault.Cause == Cause.BackupOverdue)
        {
            var restart = Remedy.Of($"{fault.Command} shows what the backup scheduler waits for")
                .Then($"If it hangs, {Run.Restart(VolumeLabels.Scheduler)} restarts it");
            return (restart, new(fault.Cause.Name, volume, Retry: null));
        }
        if (fault.Error?.TrimEnd('.') is not { } error)
            return (fault.Command, null);
        Remedy retry = $"retry with {fault.Command}";
        var remedy = BackupErrors.Classify(error) switch
        {
            BackupError.Locked => Remedy.Of($"if the restic process that holds the lock no longer runs, "
                + $"wait 30 minutes until its lock is stale, or remove the lock "
                + $"with {Run.AsAdmin("restic unlock --remove-all")} (see 'Read backups without Skep' in docs/guides/backups.md)")
                .Then($"Then {retry}"),
            BackupError.Denied => Remedy.Of($"if the storage has new credentials, "
                + $"export them (for S3: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; for SFTP, add --ssh-key) "
                + $"and repeat {Run.AsAdmin(VolumeLabels.UpCommand)}")
                .Then($"Then {retry}"),
            BackupError.Storage => Remedy.Of($"check that the storage works and is not full, then {retry}"),
            _ when fault.Cause == Cause.RestoreTestFailed => Remedy.Of($"fix the cause, then {retry}")
                .Then($"If the service cannot become healthy without the outside world, give its x-backup a {Run.AsDeveloper("check")}, "
                    + $"or set {Run.AsDeveloper("verify: never")}"),
            _ => Remedy.Of($"fix the cause, then {retry}"),
        };
        return (remedy, SharedCause.Of(error, volume, fault.Command, node, VolumeLabels.ClusterRepository));
    }
}
