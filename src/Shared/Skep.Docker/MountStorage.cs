namespace Skep.Docker;

/// <summary>Where a mount keeps its data.</summary>
public enum StorageKind
{
    /// <summary>Each node has its own.</summary>
    Local,

    /// <summary>Every node reaches the same data.</summary>
    Shared,

    /// <summary>It may be either. A drain takes it for local, and a recovery does not overwrite it.</summary>
    Unknown,
}

/// <summary>The definition of shared storage, for deployments, the scheduler, drains, moves, backups and recoveries.</summary>
public static class MountStorage
{
    /// <summary>
    /// Declares shared storage. A volume's mount has it as "true". Bind mounts have no labels, so their service has it,
    /// with paths that are separated by colons.
    /// </summary>
    public const string Label = "skep.shared";

    /// <summary>The top-level key of a Compose file that sets <see cref="Label"/>.</summary>
    public const string ComposeKey = "x-shared";

    public const char PathSeparator = ':';

    /// <summary>Parts of the names of plugins for network storage.</summary>
    private static readonly string[] s_sharedPlugins =
        ["nfs", "cifs", "ceph", "rbd", "gluster", "juicefs", "seaweedfs", "sshfs", "s3fs", "rclone", "rexray", "cloudstor"];

    private static readonly string[] s_systemPaths =
        ["/dev", "/proc", "/sys", "/run", "/var/run", "/etc/localtime", "/etc/timezone"];

    /// <param name="fileSystem">The driver's option "type".</param>
    /// <param name="labels">Those of the mount.</param>
    public static StorageKind OfVolume(string? driver, string? fileSystem, IReadOnlyDictionary<string, string>? labels)
    {
        if (IsDeclared(labels))
            return StorageKind.Shared;
        if (IsPlugin(driver))
        {
            bool Has(string part) => driver!.Contains(part, StringComparison.Ordinal);
            return Has("local-persist") ? StorageKind.Local
                : Array.Exists(s_sharedPlugins, Has) ? StorageKind.Shared
                : StorageKind.Unknown;
        }
        return fileSystem switch
        {
            null or "" or "none" or "bind" or "tmpfs" => StorageKind.Local,
            "nfs" or "nfs3" or "nfs4" or "cifs" => StorageKind.Shared,
            // A block device or a cluster file system needs a setup on each host, which Skep cannot see.
            _ => StorageKind.Unknown,
        };
    }

    /// <param name="service">The labels of its service. Only a bind mount needs them.</param>
    public static StorageKind Of(Types.Mount mount, IReadOnlyDictionary<string, string>? service = null)
    {
        ArgumentNullException.ThrowIfNull(mount);
        return mount.Type == "bind"
            ? OfPath(mount.Source, service)
            : OfVolume(mount.VolumeOptions?.DriverConfig?.Name, FileSystemOf(mount), mount.VolumeOptions?.Labels);
    }

    public static StorageKind OfPath(string path, IReadOnlyDictionary<string, string>? service) =>
        DeclaredPaths(service).Any(folder => IsWithin(path, folder)) ? StorageKind.Shared : StorageKind.Local;

    public static IEnumerable<string> DeclaredPaths(IReadOnlyDictionary<string, string>? service) =>
        (service?.GetValueOrDefault(Label) ?? "").Split(PathSeparator)
            .Select(path => path.TrimEnd('/')).Where(path => path.StartsWith('/'));

    public static bool IsDeclared(IReadOnlyDictionary<string, string>? volume) => volume?.GetValueOrDefault(Label) == "true";

    public static bool IsWithin(string path, string folder) => $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal);

    /// <summary>Whether a host path is a socket, a device or a setting of the host, and so holds no data.</summary>
    public static bool IsSystemPath(string path) => path is not null
        && (path.EndsWith(".sock", StringComparison.Ordinal) || path.EndsWith(".socket", StringComparison.Ordinal)
            || Array.Exists(s_systemPaths, system => IsWithin(path, system)));

    public static bool IsPlugin(string? driver) => driver is not (null or "" or "local");

    /// <summary>Whether a plugin or driver options say where a volume is.</summary>
    public static bool HasDriver(Types.Mount mount) =>
        mount?.VolumeOptions?.DriverConfig is { } driver && (IsPlugin(driver.Name) || driver.Options?.Count > 0);

    /// <summary>Such a volume is local, but loses its content with its last container.</summary>
    public static bool IsInMemory(Types.Mount mount) => FileSystemOf(mount) == "tmpfs";

    private static string? FileSystemOf(Types.Mount mount) => mount?.VolumeOptions?.DriverConfig?.Options?.GetValueOrDefault("type");
}
