using System.Text.RegularExpressions;

namespace Skep.Docker;

/// <summary>Why a backup has failed. Restic and the storage give that only as text, which a label stores.</summary>
public enum BackupError
{
    Other,

    /// <summary>Another restic holds the repository's lock.</summary>
    Locked,

    /// <summary>The storage refuses the credentials.</summary>
    Denied,

    /// <summary>The storage fails, or is full.</summary>
    Storage,
}

public static partial class BackupErrors
{
    public static BackupError Classify(string message) =>
        message.Contains("already locked", StringComparison.Ordinal) ? BackupError.Locked
        : Denied().IsMatch(message) ? BackupError.Denied
        : Storage().IsMatch(message) ? BackupError.Storage
        : BackupError.Other;

    /// <summary>Whether a guard has refused the backup, and would do so again. Such a refusal names the flag that overrides it.</summary>
    public static bool NeedsForce(string message) => message.Contains("--force", StringComparison.Ordinal);

    [GeneratedRegex(
        @"\b40[13]\b|unauthorized|forbidden|access ?denied|access ?key|credentials|signature|publickey", RegexOptions.IgnoreCase)]
    private static partial Regex Denied();

    [GeneratedRegex(@"\(50\d\)|\b50\d [A-Z]|[Qq]uota")]
    private static partial Regex Storage();
}
