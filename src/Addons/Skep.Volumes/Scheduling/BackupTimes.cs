using Skep.Cron;
using Skep.View;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Scheduling;

/// <summary>When work on a volume is due. It follows from what was done last, so times that were missed are made up for, once.</summary>
internal static class BackupTimes
{
    /// <summary>What failed is tried again after this time, unless its schedule comes first.</summary>
    private static readonly TimeSpan BackupRetry = TimeSpan.FromHours(1);
    private static readonly TimeSpan VerifyRetry = TimeSpan.FromDays(1);

    /// <summary>When a backup that is due has missed its turn. One that is made up for has a whole turn too.</summary>
    public static DateTimeOffset? Deadline(DateTimeOffset? due, IEnumerable<BackupPolicy> policies, DateTimeOffset now) =>
        due is not { } time ? null : policies.Min(policy => policy.Schedule?.After(time > now ? time : policy.Schedule.After(now) ?? now))?.ToUniversalTime() + BackupState.Slack;

    public static DateTimeOffset? NextBackup(BackupRecord record, IEnumerable<BackupPolicy> policies) =>
        record.State is { Saved: null, Failure: null } && record.Labels.ContainsKey(Docker.VolumeLabels.Relocated)
            ? record.Made
            : policies.Min(policy => Next(policy.Schedule, record.State.Saved ?? record.Made, record.State.Failure, BackupRetry));

    /// <summary>The first backup is tried at once. All services start for a trial, so each of them can forbid it.</summary>
    public static DateTimeOffset? NextVerify(BackupRecord record, IReadOnlyList<BackupPolicy> policies) => record.State.Saved is null || policies.Any(policy => policy.Verify is null) ? null
        : policies.Min(policy => Next(policy.Verify, record.State.Verified ?? DateTimeOffset.UnixEpoch, record.State.VerifyFailure, VerifyRetry));

    private static DateTimeOffset? Next(CronTimes? schedule, DateTimeOffset done, BackupFailure? failure, TimeSpan retry) =>
        schedule is null ? null : new[] { schedule.After(failure?.At ?? done), failure?.At + retry }.Min()?.ToUniversalTime();
}
