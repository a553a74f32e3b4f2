using System.Globalization;
using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>What everybody may know of a volume's backups. It stands in the labels of the secret that opens them.</summary>
/// <param name="Repository">Where they are, without a password.</param>
public sealed record BackupState(string Volume, string Repository)
{
    /// <summary>Backups without a schedule of the cluster are made daily or weekly.</summary>
    public static readonly TimeSpan Old = TimeSpan.FromDays(8);

    /// <summary>Part of the <see cref="Deadline"/>. The scheduler looks only from time to time, and a restore test may come first.</summary>
    public static readonly TimeSpan Slack = TimeSpan.FromMinutes(1);

    /// <summary>A backup may wait for others.</summary>
    private static readonly TimeSpan Late = TimeSpan.FromHours(6);

    /// <summary>The moment that the newest backup shows.</summary>
    public DateTimeOffset? Saved { get; init; }

    /// <summary>The bytes in it.</summary>
    public long Size { get; init; }

    /// <summary>For how many seconds it stopped the services.</summary>
    public double Away { get; init; }

    /// <summary>The part of the node's disk that was taken then, from 0 to 1.</summary>
    public double Disk { get; init; }

    /// <summary>When the cluster makes the next one.</summary>
    public DateTimeOffset? Due { get; init; }

    /// <summary>When that one is late, because the one after it is due too.</summary>
    public DateTimeOffset? Deadline { get; init; }

    /// <summary>When the services last ran with a restored backup.</summary>
    public DateTimeOffset? Verified { get; init; }

    /// <summary>Of the last backup.</summary>
    public BackupFailure? Failure { get; init; }

    /// <summary>Of the last restore that was tried.</summary>
    public BackupFailure? VerifyFailure { get; init; }

    /// <summary>When the storage was last freed of expired backups.</summary>
    public DateTimeOffset? Pruned { get; init; }

    /// <summary>Of the last attempt to remove expired backups.</summary>
    public BackupFailure? PruneFailure { get; init; }

    /// <summary>The last time that the volume lost most of its size.</summary>
    public BackupFailure? SizeDrop { get; init; }

    /// <returns>Null for other secrets.</returns>
    public static BackupState? Of(IReadOnlyDictionary<string, string>? labels)
    {
        return labels?.GetValueOrDefault(VolumeLabels.Backup) is not { } volume ? null : new(volume, Text(VolumeLabels.Repository))
        {
            Saved = TimeOf(Text(VolumeLabels.Saved)),
            Size = (long)Number(VolumeLabels.Size),
            Away = Number(VolumeLabels.Away),
            Disk = Number(VolumeLabels.Disk),
            Due = TimeOf(Text(VolumeLabels.Due)),
            Deadline = TimeOf(Text(VolumeLabels.Deadline)),
            Verified = TimeOf(Text(VolumeLabels.Verified)),
            Failure = FailureOf(VolumeLabels.Failure),
            VerifyFailure = FailureOf(VolumeLabels.VerifyFailure),
            Pruned = TimeOf(Text(VolumeLabels.Pruned)),
            PruneFailure = FailureOf(VolumeLabels.PruneFailure),
            SizeDrop = FailureOf(VolumeLabels.SizeDrop),
        };

        string Text(string label) => labels.GetValueOrDefault(label) ?? "";
        double Number(string label) => double.TryParse(Text(label), CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number : 0;
        BackupFailure? FailureOf(string label) => Text(label).Split(' ', 2) is [var time, var reason] && TimeOf(time) is { } at ? new(at, reason) : null;
    }

    /// <summary>That of the cluster's own backup.</summary>
    /// <param name="labels">Those of <see cref="VolumeLabels.KeySecret"/>.</param>
    public static BackupState OfCluster(IReadOnlyDictionary<string, string>? labels) =>
        Of(new Dictionary<string, string>(labels ?? new Dictionary<string, string>()) { [VolumeLabels.Backup] = VolumeLabels.ClusterRepository })!;

    /// <param name="secrets">The labels of each secret.</param>
    public static IReadOnlyDictionary<string, BackupState> ByVolume(IEnumerable<IReadOnlyDictionary<string, string>?> secrets) =>
        secrets.Select(Of).OfType<BackupState>().DistinctBy(state => state.Volume).ToDictionary(state => state.Volume);

    /// <summary>For a volume that waits for its first backup.</summary>
    /// <param name="due">Null if that is not known.</param>
    public static string FirstBackupText(string volume, DateTimeOffset? due) => $"{volume} has no backup yet. "
        + (due is { } time ? FormattableString.Invariant($"The first one is due at {time.UtcDateTime:yyyy-MM-dd HH:mm} UTC. ") : "")
        + $"To make one now: skep volume backup {volume}";

    /// <summary>Whether the backup that is due has used half of its time.</summary>
    public bool IsSlow(DateTimeOffset now) => !(Saved >= Due) && Deadline > Due && now - Due > (Deadline - Due - Slack) / 2;

    /// <param name="node">The name of the volume's node, if it is known.</param>
    public IEnumerable<BackupFault> Faults(string? node, DateTimeOffset now)
    {
        RemedyCommand Skep(string verb) => Run.AsAdmin($"skep volume {verb} {Volume}");
        RemedyCommand MoveOr(string forFolder) =>
            Run.AsAdmin(SavedFolder.Parse(Volume) is null ? $"skep volume move {Volume} NODE" : forFolder);
        if (Failure is not null)
        {
            var text = $"the last backup of {Volume} failed: {Failure.Reason}";
            yield return BackupErrors.NeedsForce(Failure.Reason)
                ? new(Cause.BackupFailed, text, Skep("snapshots"))
                : new(Cause.BackupFailed, text, Skep("backup"), Failure.Reason);
        }
        else if (Due is { } due && (now - due > Late || (Deadline > due && now > Deadline && !(Saved >= due))))
        {
            yield return new(Cause.BackupOverdue, $"the backup of {Volume} is {ServiceProblems.Ago(now - due)} overdue",
                BackupAdvice.SchedulerLogs);
        }
        if (VerifyFailure is { Reason: var reason })
            yield return new(Cause.RestoreTestFailed, $"the restore test of {Volume} failed: {reason}", Skep("verify"), reason);
        if (PruneFailure is not null && Failure is null)
        {
            yield return new(Cause.PruneFailed, $"old backups of {Volume} are not removed: {PruneFailure.Reason.TrimEnd('.')}. "
                + "Check that the storage is not full. For append-only storage, set keep: all", Skep("snapshots"));
        }
        if (now - SizeDrop?.At < Old)
            yield return new(Cause.SizeDropped, $"the volume {SizeDrop!.Reason}", Skep("snapshots"));
        if (Repository.StartsWith($"node:{node}/", StringComparison.Ordinal))
        {
            yield return new(Cause.BackupOnSameNode,
                $"the volume {Volume} and its backups are both on {node}, and would be lost together",
                MoveOr(VolumeLabels.UpCommand));
        }
        if (Disk >= DataProblems.FullDisk)
        {
            yield return new(Cause.DiskFull,
                string.Create(CultureInfo.InvariantCulture, $"the disk with {Volume} was {Disk:P0} full at its last backup"),
                MoveOr("skep volume ls"));
        }
    }

    private static DateTimeOffset? TimeOf(string text) => DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var time) ? time : null;
}

public sealed record BackupFailure(DateTimeOffset At, string Reason)
{
    private const int Longest = 600;

    /// <summary>As a label has it.</summary>
    public override string ToString() => $"{At:O} {Reason[..Math.Min(Reason.Length, Longest)].ReplaceLineEndings(" ")}";
}
