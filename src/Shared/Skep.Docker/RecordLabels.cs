using System.Security.Cryptography;
using System.Text;

namespace Skep.Docker;

/// <summary>
/// Releases, volume records and leases are configs with these labels. They have no stack label, so docker stack rm leaves
/// them. The labels do not begin with "skep.", which managers of 0.2.0 refuse in a namespace.
/// </summary>
public static class RecordLabels
{
    public const string Prefix = "io.skep.";

    /// <summary>
    /// Its value is <see cref="Release"/>, <see cref="Volume"/>, <see cref="Lease"/> or <see cref="Backup"/>.
    /// </summary>
    public const string Kind = $"{Prefix}record";

    /// <summary>The project that a release or a volume belongs to.</summary>
    public const string Project = $"{Prefix}project";

    /// <summary>The number of a release. The labels with its other properties begin with it.</summary>
    public const string ReleaseNumber = $"{Prefix}{Release}";

    /// <summary>The project of a one-off container's service, which has no stack label.</summary>
    public const string RunProject = $"{Prefix}run.project";

    /// <summary>Of a release whose content the managers have not checked: true for a deployer's, or else operator.</summary>
    public const string ByDeployer = $"{ReleaseNumber}.by-deployer";

    /// <summary>Of a volume's lease: its holder is the deployer of a project that only mounts the volume.</summary>
    public const string Borrower = $"{Prefix}{Lease}.borrower";

    public const string Release = "release";
    public const string Volume = "volume";
    public const string Lease = "lease";
    public const string Backup = "backup";

    /// <summary>Ends the name of a volume record that names no current copy. See <see cref="VolumeRecord.Source"/>.</summary>
    public const string Storage = "storage";

    /// <summary>The kinds of lease that last for a whole deployment, and for a whole volume command.</summary>
    public const string ProjectLease = "project";
    public const string DataLease = "data";

    private const int MaxNameLength = 64;
    private const int HashLength = 8;

    /// <summary>Whether a name from a record can stand in a command. A deployer may have written any text there.</summary>
    public static bool IsPlainName(string name) => name is [var first, ..] && char.IsAsciiLetterOrDigit(first)
        && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-' or '.');

    /// <summary>The name of a lease's config.</summary>
    public static string LeaseOf(string kind, string subject) => NameOf(subject, $"{kind}.{Lease}");

    /// <summary>The name of a release's config.</summary>
    public static string ReleaseOf(string project, int number) => NameOf(project, FormattableString.Invariant($"{Release}-{number}"));

    /// <summary>The config's name. Config names are short and ignore case, so other subjects get a hash.</summary>
    public static string NameOf(string subject, string suffix)
    {
        ArgumentNullException.ThrowIfNull(subject);
        ArgumentNullException.ThrowIfNull(suffix);
        var plain = string.Concat(subject.Where(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-' or '.'))
            .TrimStart('_', '-', '.')
            .ToLowerInvariant();
        var room = MaxNameLength - suffix.Length - 1;
        if (plain == subject && plain.Length <= room)
            return $"{plain}.{suffix}";
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(subject)))[..HashLength];
        return $"{plain[..Math.Min(plain.Length, room - HashLength - 1)]}-{hash}.{suffix}".TrimStart('-');
    }
}
