using System.Security.Cryptography;

namespace Skep.Compose;

/// <summary>The files beside the Compose file.</summary>
public interface IProjectFiles
{
    /// <summary>The project's folder.</summary>
    string Folder { get; }

    /// <summary>The owner of the project's folder, who has usually cloned it.</summary>
    CheckoutOwner Owner => default;

    /// <returns>Null if there is nothing at the path.</returns>
    /// <param name="skipped">Folders below it, whose content is left out.</param>
    ProjectPath? Look(string path, IReadOnlyCollection<string> skipped);

    /// <summary>
    /// Whether a path outside of the project's folder belongs to the project and not to a node: a small text file such
    /// as ../settings.py, or any path in the same Git repository.
    /// </summary>
    bool IsBeside(string path);

    /// <summary>The value of a variable; null if it is not set.</summary>
    string? Variable(string name);
}

/// <summary>What differs between two people's checkouts of the same files.</summary>
/// <param name="IsGroupWritable">Whether the umask leaves files writable for their group.</param>
public readonly record struct CheckoutOwner(uint Uid, uint Gid, bool IsGroupWritable);

/// <summary>A file, or a folder with all that is in it.</summary>
/// <param name="Entries">The file or folder itself, then its content, with parents before their children.</param>
/// <param name="Problem">Why only the first entry was read, and that without content; null if all were.</param>
public sealed record ProjectPath(IReadOnlyList<ProjectEntry> Entries, string? Problem = null)
{
    public const long MaxBytes = 100L << 20;
    public const int MaxEntries = 100_000;

    public ProjectEntry Root => Entries[0];

    public bool IsFolder => Root.Kind == EntryKind.Folder;

    public IEnumerable<ProjectEntry> Files => Entries.Where(entry => entry.Kind != EntryKind.Folder);

    /// <summary>What a volume with it holds.</summary>
    internal IReadOnlyList<ProjectEntry> VolumeEntries => IsFolder
        ? Entries
        : [new("", EntryKind.Folder, ProjectEntry.UsualFolderMode, 0, 0, []), Root with { Path = Docker.VolumeLabels.SingleFile }];
}

public enum EntryKind
{
    File,
    Folder,
    Link,
}

/// <param name="Path">Relative to the mounted path; empty for that itself.</param>
/// <param name="Content">For a symbolic link, its target.</param>
public sealed record ProjectEntry(string Path, EntryKind Kind, uint Mode, uint Uid, uint Gid, byte[] Content)
{
    internal const uint UsualFolderMode = 0b111_101_101;

    /// <summary>Whether the repository has it only encrypted.</summary>
    public bool IsDecrypted { get; init; }

    internal byte[] Hash { get; } = SHA256.HashData(Content);

    internal string Name => Path[(Path.LastIndexOf('/') + 1)..];

    internal bool IsPublic => (Mode & 0b100) != 0;
}
