using Skep.Planning.Specs;

namespace Skep.Planning.Databases;

/// <summary>
/// Recognises databases that are mounted as single files. A program creates their journals, such as app.db-wal, beside
/// them. That is in the container's own file system, which goes with its task.
/// </summary>
public static class DatabaseFiles
{
    private static readonly string[] s_databaseExtensions =
        [".db", ".db3", ".s3db", ".sl3", ".sqlite", ".sqlite3", ".sqlitedb", ".duckdb", ".ddb", ".litedb"];

    private static readonly string[] s_textExtensions =
        [".json", ".yaml", ".yml", ".toml", ".ini", ".conf", ".cfg", ".env", ".xml", ".txt", ".csv", ".log", ".pem"];

    public static bool HasDatabaseName(string path) => HasExtension(path, s_databaseExtensions);

    /// <summary>Decides by the header of SQLite, DuckDB or BoltDB, and otherwise by the names. BoltDB has no journals.</summary>
    public static bool IsDatabase(ReadOnlySpan<byte> content, params IEnumerable<string> names)
    {
        ReadOnlySpan<byte> bolt = [0xED, 0xDA, 0x0C, 0xED];
        return content.StartsWith("SQLite format 3\0"u8) || Has(content, 8, "DUCK"u8)
            || (!Has(content, 16, bolt) && names.Any(HasDatabaseName));
    }

    /// <summary>The journals that SQLite, DuckDB and LiteDB would keep for a file, always in this order.</summary>
    public static IReadOnlyList<string> JournalsOf(string path) =>
    [
        $"{path}-wal", $"{path}-wal2", $"{path}-shm", $"{path}-journal", $"{path}.wal",
        $"{path[..^Path.GetExtension(path).Length]}-log{Path.GetExtension(path)}",
    ];

    public static bool IsJournal(string path) =>
        Array.Exists(["-wal", "-wal2", "-shm", "-journal", ".wal"], suffix =>
            path.EndsWith(suffix, StringComparison.Ordinal) && HasDatabaseName(path[..^suffix.Length]));

    /// <summary>Whether it is a file of the project that has a volume of its own.</summary>
    public static bool IsDataFile(Mount mount) =>
        mount is { VolumeOptions: { Subpath: VolumeLabels.SingleFile, NoCopy: true } } && VolumeLabels.IsNamed(mount);

    /// <summary>The single files that may have journals in the container. Only a look into it can tell.</summary>
    public static IEnumerable<Mount> Suspects(ServiceSpec spec) => spec.Mounts().Where(mount => !mount.ReadOnly
        && (IsDataFile(mount) ? !HasExtension(mount.Target, s_textExtensions) : IsNamedAsDatabase(mount))
        && !IsKept(FolderAround(spec, mount.Target)));

    /// <summary>Those whose names say that they are databases.</summary>
    public static IEnumerable<Mount> Of(ServiceSpec spec) => Suspects(spec).Where(IsNamedAsDatabase);

    /// <summary>Those that lose their journals when a command stops the service's tasks.</summary>
    public static IEnumerable<Mount> InUseBy(ServiceSpec spec) => spec.IsJob() || spec.Replicas() == 0 ? [] : Of(spec);

    /// <summary>A host's folder or a subpath may have any name, so both of their names must agree.</summary>
    public static bool IsNamedAsDatabase(Mount mount) => IsDataFile(mount)
        ? HasDatabaseName(mount.Target) || HasDatabaseName(mount.Source)
        : HasDatabaseName(mount.Target) && HasDatabaseName(mount.Type == "bind" ? mount.Source : mount.VolumeOptions?.Subpath ?? "");

    /// <summary>The innermost mount that contains a path; null if that is in the container's own file system.</summary>
    public static Mount? FolderAround(ServiceSpec spec, string path) => spec.Mounts()
        .Where(mount => path.StartsWith($"{mount.Target.TrimEnd('/')}/", StringComparison.Ordinal))
        .MaxBy(mount => mount.Target.Length);

    /// <summary>Why a new mount is refused, and what to write instead.</summary>
    public static string Refusal(string source, string target) =>
        $"{source} is a database, and must not be mounted as a single file: its journals, such as {Path.GetFileName(target)}-wal, "
        + $"would be lost with each task, and committed rows with them. Mount its folder instead, such as a volume at {FolderFor(target)}. "
        + "If the service only reads it, add :ro";

    /// <summary>For a command that is about to stop the service's tasks.</summary>
    public static string Warning(string service, Mount mount) =>
        $"{service} has the database {mount.Target} as a single file. When its task stops, rows that are only in "
        + $"{Path.GetFileName(mount.Target)}-wal or another journal are LOST. To keep them, first {Advice(mount)}";

    /// <summary>How a deployed file gets into a folder.</summary>
    public static string Advice(Mount mount) => IsDataFile(mount)
        ? $"replace that mount with a volume at {FolderFor(mount.Target)}, and deploy: Skep copies the file and its journals there"
        : "have the program close the database, and then mount the file's folder";

    private static string FolderFor(string target) =>
        target.LastIndexOf('/') is > 0 and var slash ? target[..slash] : "/data, where the program must then open it";

    private static bool IsKept(Mount? folder) => folder is { ReadOnly: false } && (folder.Type == "bind" || VolumeLabels.IsNamed(folder));

    private static bool HasExtension(string path, string[] extensions) =>
        extensions.Contains(Path.GetExtension(path), StringComparer.OrdinalIgnoreCase);

    private static bool Has(ReadOnlySpan<byte> content, int offset, ReadOnlySpan<byte> magic) =>
        content.Length > offset && content[offset..].StartsWith(magic);
}
