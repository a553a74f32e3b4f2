using System.Text.RegularExpressions;
using Skep.Docker;

namespace Skep.View.Health;

/// <summary>What helps a backup that has failed or is late.</summary>
internal static partial class BackupAdvice
{
    public const string SchedulerLogs = $"docker service logs {VolumeLabels.Scheduler}";

    private const string Unlock = "if that restic no longer runs, wait 30 minutes until its lock is stale, or remove it with "
        + "`restic unlock --remove-all` (see 'Read backups without Skep' in docs/guides/backups.md). Then";

    /// <param name="fault">A clause, with any error behind a colon.</param>
    /// <param name="command">The one that retries or explains it.</param>
    /// <param name="node">That of the volume; null if it is not known.</param>
    public static (string Remedy, SharedCause? Shared) For(string fault, string command, string volume, string? node)
    {
        if (command == SchedulerLogs)
        {
            return ($"`{command}` shows what it waits for. If it hangs, `docker service update --force {VolumeLabels.Scheduler}` restarts it",
                new(command, volume, Retry: null));
        }
        if (command.Split(' ') is not [_, _, "backup" or "verify", ..])
            return ($"`{command}`", null);
        var error = fault.Split(": ", 2)[^1].TrimEnd('.');
        var fix = error.Contains("already locked", StringComparison.Ordinal) ? Unlock
            : Refusal().IsMatch(error) ? $"if the storage has new credentials, give them to `{VolumeLabels.UpCommand}`. Then"
            : StorageError().IsMatch(error) ? "check that the storage works and is not full, then"
            : "fix the cause, then";
        return ($"{fix} retry with `{command}`", SharedCause.Of(error, volume, $"`{command}`", node, VolumeLabels.ClusterRepository));
    }

    [GeneratedRegex(@"\b40[13]\b|unauthorized|forbidden|access ?denied|access ?key|credentials|signature|publickey", RegexOptions.IgnoreCase)]
    private static partial Regex Refusal();

    [GeneratedRegex(@"\(50\d\)|\b50\d [A-Z]|[Qq]uota")]
    private static partial Regex StorageError();
}
