namespace Skep.Docker;

/// <summary>What skep volume writes down in the cluster, and others read.</summary>
public static class VolumeLabels
{
    /// <summary>Of a service that is stopped for its data: how it goes on.</summary>
    public const string Pause = "skep.volume.pause";

    /// <summary>Of such a service, while its data may be half restored: the volume. Only a complete restore starts it.</summary>
    public const string Restoring = "skep.volume.restoring";

    /// <summary>Of the job that tries a node for a service: that service's ID. The job may use the room that the service holds.</summary>
    public const string TrialOf = "skep.volume.trial-of";

    /// <summary>Of a service that skep rollback --with-data has scaled to 0: the release that is to start it.</summary>
    public const string DataRollback = $"{RecordLabels.Prefix}data-rollback";

    /// <summary>Of a service: when it is saved. Labels with further words behind say how.</summary>
    public const string Policy = "skep.backup";

    /// <summary>Of a secret that opens backups: the volume.</summary>
    public const string Backup = "skep.backup.volume";

    public const string Repository = "skep.backup.repository";

    /// <summary>Of such a secret: what was done last and is due next, as BackupState explains it.</summary>
    public const string Saved = "skep.backup.saved";
    public const string Size = "skep.backup.size";
    public const string Away = "skep.backup.away";
    public const string Disk = "skep.backup.disk";
    public const string Due = "skep.backup.due";
    public const string Deadline = "skep.backup.deadline";
    public const string Verified = "skep.backup.verified";
    public const string Failure = "skep.backup.failure";
    public const string VerifyFailure = "skep.backup.verify-failure";

    /// <summary>Of such a secret: which of the cluster's storages the scheduler made it for. One that was made by hand has none.</summary>
    public const string Origin = "skep.backup.origin";

    /// <summary>Of such a secret: the repository has been made, with its password.</summary>
    public const string Opened = "skep.backup.opened";

    /// <summary>Of such a secret: the volume had backups in another storage, so its first one here is due at once.</summary>
    public const string Relocated = "skep.backup.relocated";

    /// <summary>Of such a secret: restic's ID of the repository.</summary>
    public const string RepositoryId = "skep.backup.repository-id";

    /// <summary>Of such a secret: the directories on the nodes whose data continues that of the backups.</summary>
    public const string Sources = "skep.backup.sources";

    /// <summary>Of such a secret: the volume has got other data than that of its newest backup.</summary>
    public const string Diverged = "skep.backup.diverged";

    /// <summary>Of such a secret: when the storage was last freed of expired backups, and why that has failed.</summary>
    public const string Pruned = "skep.backup.pruned";
    public const string PruneFailure = "skep.backup.prune-failure";

    /// <summary>Of such a secret: the retention that the volume's services stated last: "all", or "daily=7 last=3".</summary>
    public const string Retention = "skep.backup.retention";

    /// <summary>Of such a secret: the project that owned the volume last.</summary>
    public const string Owner = "skep.backup.owner";

    /// <summary>Of such a secret: when a snapshot was restored, and the migrations that its data had.</summary>
    public const string Migrations = "skep.backup.migrations";

    /// <summary>Of such a secret: when the volume lost most of its size, and how much.</summary>
    public const string SizeDrop = "skep.backup.size-drop";

    /// <summary>Of a service that fills another one's shipped folders: the name of that one.</summary>
    public const string FilesFor = "skep.files.for";

    /// <summary>Of a volume with a shipped folder: the project.</summary>
    public const string Files = "skep.files";

    /// <summary>In the name of such a volume, between the service and a hash of the content.</summary>
    public const string FilesInfix = ".skep-files.";

    /// <summary>The name under which a volume holds a project's file that is mounted alone.</summary>
    public const string SingleFile = "file";

    /// <summary>Of a volume that an image declares, or an anonymous one, which skep deploy has named.</summary>
    public const string Unprotected = "skep.unprotected";

    /// <summary>Ends the name of such a volume.</summary>
    public const string Slot = "{{.Task.Slot}}";

    /// <summary>The stack of helpers beside volumes.</summary>
    public const string Stack = "skep-volumes";

    /// <summary>The volume with the repositories, on a node that is a storage of backups.</summary>
    public const string StorageVolume = "skep-backups";

    /// <summary>The volume of each node with the data that restores and moves have replaced there.</summary>
    public const string KeptVolume = $"{Stack}_kept";

    /// <summary>The volume of each node with the generations of the volumes beside it.</summary>
    public const string GenerationsVolume = $"{Stack}_generations";

    /// <summary>With a volume's name, the volume beside it with the local copy that backups read.</summary>
    public const string StagingPrefix = $"{Stack}_staging-";

    /// <summary>Begins the names of the jobs that ask the nodes for a volume. Their tasks are rejected on purpose.</summary>
    public const string ProbePrefix = $"{Stack}_probe-";

    /// <summary>The secret with the key to all backups. Its labels say when the cluster itself was saved.</summary>
    public const string KeySecret = $"{Stack}_backup-key";

    /// <summary>
    /// Of a recovered cluster: <see cref="Drill"/>, or "unfinished" until it has its data. It must not write to the
    /// storage, where it would pass for the original.
    /// </summary>
    public const string Recovery = "skep.recovery";

    public const string Drill = "drill";

    /// <summary>The repository with the cluster's state and images.</summary>
    public const string ClusterRepository = $"{Stack}_cluster";

    /// <summary>The service that makes backups, and what starts it.</summary>
    public const string Scheduler = $"{Stack}_scheduler";
    public const string UpCommand = "skep volume enable-backups --to STORAGE --key-file FILE";

    /// <summary>Whether a volume holds a shipped folder, and so nobody's data.</summary>
    public static bool IsFiles(string? volume) => volume?.Contains(FilesInfix, StringComparison.Ordinal) == true;

    /// <summary>One name for all versions of a service's shipped folders. Any other name stays as it is.</summary>
    public static string AnyVersionOf(string volume) =>
        volume.IndexOf(FilesInfix, StringComparison.Ordinal) is >= 0 and var infix ? $"{volume[..infix]}{FilesInfix}*" : volume;

    public static bool IsUnprotected(Types.Mount mount) => mount?.VolumeOptions?.Labels?.ContainsKey(Unprotected) == true;

    /// <summary>Whether a mount is a volume that a user has named.</summary>
    public static bool IsNamed(Types.Mount mount) =>
        mount is { Type: "volume", Source.Length: > 0 } && !IsFiles(mount.Source) && !IsUnprotected(mount);

    /// <summary>Whether a label of a service says how it is saved.</summary>
    public static bool IsPolicy(string label) => label is Policy || label?.StartsWith($"{Policy}.", StringComparison.Ordinal) == true;

    /// <summary>Whether a service wants the cluster to save it.</summary>
    public static bool HasSchedule(IReadOnlyDictionary<string, string>? labels) => labels?.Keys.Any(IsPolicy) == true && !IsNo(labels.GetValueOrDefault($"{Policy}.schedule") ?? labels.GetValueOrDefault(Policy));

    /// <summary>Whether a service has verify: never.</summary>
    public static bool ForbidsRestoreTests(IReadOnlyDictionary<string, string>? labels) =>
        IsNo(labels?.GetValueOrDefault($"{Policy}.verify"));

    public static bool IsNo(string? value) => value?.Trim().ToUpperInvariant() is "FALSE" or "NO" or "OFF" or "NEVER";

    /// <summary>Whether a service is one of Skep's own, which look after their data themselves.</summary>
    public static bool IsSkeps(IReadOnlyDictionary<string, string>? labels) => labels?.GetValueOrDefault(DockerLabels.Stack)?.StartsWith("skep-", StringComparison.Ordinal) == true;
}
