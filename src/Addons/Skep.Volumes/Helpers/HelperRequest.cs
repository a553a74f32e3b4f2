using System.Text.Json.Serialization;
using Skep.Volumes.Copying;
using Skep.Volumes.Files;
using Skep.Volumes.Generations;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Helpers;

/// <summary>
/// One step of a helper. New data arrives in a hidden folder of the volume, the incoming folder, and only
/// <see cref="Swap"/> puts it in the place of the present data.
/// </summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "request")]
[JsonDerivedType(typeof(Inspect), nameof(Inspect))]
[JsonDerivedType(typeof(LookAtFolder), nameof(LookAtFolder))]
[JsonDerivedType(typeof(Identify), nameof(Identify))]
[JsonDerivedType(typeof(Send), nameof(Send))]
[JsonDerivedType(typeof(Seed), nameof(Seed))]
[JsonDerivedType(typeof(Receive), nameof(Receive))]
[JsonDerivedType(typeof(Keep), nameof(Keep))]
[JsonDerivedType(typeof(ListKept), nameof(ListKept))]
[JsonDerivedType(typeof(LoadKept), nameof(LoadKept))]
[JsonDerivedType(typeof(RemoveKept), nameof(RemoveKept))]
[JsonDerivedType(typeof(Swap), nameof(Swap))]
[JsonDerivedType(typeof(Discard), nameof(Discard))]
[JsonDerivedType(typeof(Mark), nameof(Mark))]
[JsonDerivedType(typeof(WriteStamp), nameof(WriteStamp))]
[JsonDerivedType(typeof(ListWriters), nameof(ListWriters))]
[JsonDerivedType(typeof(Stage), nameof(Stage))]
[JsonDerivedType(typeof(ClearStaging), nameof(ClearStaging))]
[JsonDerivedType(typeof(AddRepository), nameof(AddRepository))]
[JsonDerivedType(typeof(OpenRepository), nameof(OpenRepository))]
[JsonDerivedType(typeof(Upload), nameof(Upload))]
[JsonDerivedType(typeof(UploadOutput), nameof(UploadOutput))]
[JsonDerivedType(typeof(Measure), nameof(Measure))]
[JsonDerivedType(typeof(Download), nameof(Download))]
[JsonDerivedType(typeof(Dump), nameof(Dump))]
[JsonDerivedType(typeof(Forget), nameof(Forget))]
[JsonDerivedType(typeof(RunHook), nameof(RunHook))]
[JsonDerivedType(typeof(UseAsScratch), nameof(UseAsScratch))]
[JsonDerivedType(typeof(Finish), nameof(Finish))]
[JsonDerivedType(typeof(ReadSecret), nameof(ReadSecret))]
[JsonDerivedType(typeof(RemoveVolume), nameof(RemoveVolume))]
[JsonDerivedType(typeof(FindFiles), nameof(FindFiles))]
[JsonDerivedType(typeof(PrepareFolder), nameof(PrepareFolder))]
[JsonDerivedType(typeof(Freeze), nameof(Freeze))]
[JsonDerivedType(typeof(SaveJournals), nameof(SaveJournals))]
[JsonDerivedType(typeof(RetireFiles), nameof(RetireFiles))]
[JsonDerivedType(typeof(DeliverFile), nameof(DeliverFile))]
internal abstract record HelperRequest
{
    public sealed record Inspect : HelperRequest<DiskReport>;

    /// <summary>Walks a path of the host, name by name.</summary>
    /// <param name="Creates">Whether missing folders on the way are created.</param>
    public sealed record LookAtFolder(string Path, bool Creates) : HelperRequest<FolderReport>;

    /// <returns>What <see cref="FolderReport.Id"/> says of the volume's directory.</returns>
    public sealed record Identify(string Volume) : HelperRequest<string>;

    /// <summary>Connects to another helper, and from then on sends it what its <see cref="Receive"/> asks for.</summary>
    public sealed record Send(HelperAddress To) : HelperRequest<Done>;

    /// <summary>Starts the incoming data from the present data, so that only differences need to be received.</summary>
    /// <param name="Moves">
    /// Whether the data is moved there, which takes no space and leaves the volume empty. Otherwise it is an
    /// <see cref="OldCopy"/>, and must be unchanged at the <see cref="Swap"/>.
    /// </param>
    public sealed record Seed(string Volume, bool Moves) : HelperRequest<Done>;

    /// <summary>One pass of a copy into the incoming folders.</summary>
    /// <param name="IsLast">Whether nobody changes the data any more.</param>
    /// <param name="IsInPlace">Whether it overwrites the volumes themselves.</param>
    public sealed record Receive(bool IsLast, bool IsInPlace = false) : HelperRequest<PassResult>;

    /// <summary>One pass of a copy of the present data to the node's kept copies. It does nothing without data.</summary>
    /// <param name="Name">Null for a pass while the data may still change.</param>
    /// <param name="KeepsEmpty">Whether volumes without data get a copy all the same.</param>
    /// <returns>The name that the copy got; empty if there is none.</returns>
    public sealed record Keep(IReadOnlyList<string> Volumes, string? Name, bool KeepsEmpty = false) : HelperRequest<string>;

    public sealed record ListKept : HelperRequest<KeptCopy[]>;

    /// <summary>Copies a kept copy into the incoming folder of a volume.</summary>
    public sealed record LoadKept(string Volume, string Name, string Into) : HelperRequest<Done>;

    public sealed record RemoveKept(string Volume, string Name) : HelperRequest<Done>;

    /// <summary>
    /// Replaces the present data by the incoming data. It is completed even if the command disconnects. Until then, all
    /// its volumes are marked as <see cref="CopyMark.Incomplete"/>.
    /// </summary>
    /// <param name="Lineages">By volume. One that is not null marks the result as a copy that no service uses yet.</param>
    public sealed record Swap(Dictionary<string, string?> Lineages) : HelperRequest<Done>
    {
        public static Swap Of(IEnumerable<string> volumes, Func<string, string?>? lineage = null) =>
            new(volumes.ToDictionary(volume => volume, volume => lineage?.Invoke(volume)));
    }

    /// <summary>Removes incoming data and unfinished kept copies.</summary>
    /// <param name="IsDeferred">Whether that waits for <see cref="Finish"/>.</param>
    public sealed record Discard(bool IsDeferred = false) : HelperRequest<Done>;

    /// <param name="As">Null to remove the mark.</param>
    public sealed record Mark(string Volume, CopyMark? As) : HelperRequest<Done>;

    public sealed record WriteStamp(string Volume, Stamp Stamp) : HelperRequest<Done>;

    /// <returns>The names of the running containers that are no tasks, and can write to the volume.</returns>
    public sealed record ListWriters(string Volume) : HelperRequest<string[]>;

    /// <summary>
    /// One pass of a copy of the volumes within the node, for <see cref="Upload"/>. The copy stays for the next backup,
    /// unless the disk is more than half full at <see cref="Finish"/>.
    /// </summary>
    public sealed record Stage(bool IsLast) : HelperRequest<Done>;

    public sealed record ClearStaging : HelperRequest<Done>;

    /// <summary>Says how to open a repository that has no secret in the cluster.</summary>
    public sealed record AddRepository(string Volume, string Settings) : HelperRequest<Done>;

    /// <param name="Writes">Whether the storage must accept writes.</param>
    /// <param name="Creates">Whether a missing repository is created.</param>
    public sealed record OpenRepository(string Volume, bool Writes, bool Creates = false) : HelperRequest<RepositoryReport>;

    /// <param name="Time">The moment that the data shows.</param>
    /// <param name="Excluded">Folders whose content is left out, each with its volume in front.</param>
    public sealed record Upload(
        string Volume, DateTimeOffset Time, bool IsStaged, SnapshotTags Tags, IReadOnlyList<string> Excluded)
        : HelperRequest<UploadReport>;

    /// <summary>Backs up what a command of skep prints, as one file. If the command fails, there is no snapshot.</summary>
    public sealed record UploadOutput(string Volume, DateTimeOffset Time, SnapshotTags Tags, string File, IReadOnlyList<string> Arguments)
        : HelperRequest<UploadReport>;

    /// <returns>The bytes of a snapshot that does not state them.</returns>
    public sealed record Measure(string Volume, string Snapshot) : HelperRequest<long>;

    /// <summary>Restores a snapshot into the incoming folder of a volume.</summary>
    /// <param name="IsStaged">Whether an application may run in that volume, so that restic must not write there.</param>
    public sealed record Download(string Volume, string Snapshot, string Into, bool IsStaged) : HelperRequest<Done>;

    /// <summary>Sends a file of a snapshot as data, or a folder as a tar archive.</summary>
    public sealed record Dump(string Volume, string Snapshot, string Path) : HelperRequest<Done>;

    /// <param name="Prunes">Whether the storage is freed of data that no snapshot needs.</param>
    public sealed record Forget(string Volume, IReadOnlyList<string> Snapshots, bool Prunes) : HelperRequest<Done>;

    /// <summary>Runs a command in a container of a service.</summary>
    /// <param name="Title">Names the command in errors. Its own words may hold a password.</param>
    /// <param name="IsDeferred">Whether it waits for <see cref="Finish"/>.</param>
    public sealed record RunHook(string Title, string ServiceId, IReadOnlyList<string> Command, TimeSpan Timeout, bool IsDeferred)
        : HelperRequest<Done>;

    /// <summary>Empties the volumes now, and at <see cref="Finish"/>.</summary>
    public sealed record UseAsScratch : HelperRequest<Done>;

    /// <summary>Does what was deferred. That also happens when the command disconnects.</summary>
    public sealed record Finish : HelperRequest<Done>;

    public sealed record ReadSecret(string Name) : HelperRequest<string>;

    /// <summary>Has the node's engine remove a volume, and its staging copy.</summary>
    /// <returns>False if there was none.</returns>
    /// <param name="Project">The project that must have created it; null for any.</param>
    public sealed record RemoveVolume(string Volume, string? Project = null) : HelperRequest<bool>;

    /// <returns>Those of the paths that a running container of the service has.</returns>
    public sealed record FindFiles(string ServiceId, IReadOnlyList<string> Paths) : HelperRequest<string[]>;

    /// <summary>Where the data file of a volume goes: to a path in the volume <paramref name="Folder"/>.</summary>
    public sealed record FilePlace(string Volume, string Folder, string Path);

    /// <summary>Checks the place. An empty volume gets what the image, unless that is null, has at the mount's target.</summary>
    public sealed record PrepareFolder(FilePlace Place, string? Image, string Target) : HelperRequest<Done>;

    /// <summary>Pauses the containers that mount the volumes, until <see cref="Finish"/>.</summary>
    public sealed record Freeze(IReadOnlyList<string> Volumes) : HelperRequest<Done>;

    /// <summary>Copies the journals of a data file from its frozen container into its volume, unless it is retired.</summary>
    public sealed record SaveJournals(string Volume) : HelperRequest<Done>;

    /// <summary>
    /// Renames data files, so that no task can mount them, and kills their frozen containers. It is completed even if the
    /// command disconnects.
    /// </summary>
    public sealed record RetireFiles(IReadOnlyList<string> Volumes) : HelperRequest<Done>;

    /// <summary>Copies a retired file and its journals to a place, unless that has got them already.</summary>
    /// <returns>The new name of another file that was there; empty if there was none.</returns>
    public sealed record DeliverFile(FilePlace Place) : HelperRequest<string>;
}

internal abstract record HelperRequest<TReply> : HelperRequest;
