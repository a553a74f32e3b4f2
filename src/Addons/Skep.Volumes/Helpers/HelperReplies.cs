using System.Text.Json.Serialization;
using Skep.Volumes.Copying;
using Skep.Volumes.Files;
using Skep.Volumes.Generations;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Helpers;

internal sealed record Done;

/// <param name="Free">The bytes that are left on the disk with the node's volumes.</param>
/// <param name="Used">The part of that disk that is taken, from 0 to 1.</param>
internal sealed record DiskReport(long Free, double Used, IReadOnlyList<VolumeReport> Volumes)
{
    /// <summary>All that the node has, by volume; null from a helper of 0.3.0.</summary>
    public Dictionary<string, Stamp>? Stamps { get; init; }

    public VolumeReport Of(string volume) => Volumes.First(report => report.Volume == volume);
}

/// <summary>A volume's directory on one node. The figures leave out its incoming folder.</summary>
/// <param name="DirectoryId">Differs between nodes, and after the volume was removed and created again.</param>
/// <param name="Fingerprint">Changes with anything in the directory.</param>
internal sealed record VolumeReport(string Volume, string DirectoryId, string Fingerprint)
{
    public bool IsEmpty { get; init; }

    /// <summary>The sum of the files' sizes.</summary>
    public long Bytes { get; init; }

    /// <summary>The bytes that it takes on the disk.</summary>
    public long Allocated { get; init; }

    /// <summary>The bytes that an interrupted command has left in the incoming folder.</summary>
    public long Incoming { get; init; }

    /// <summary>When anything in it was last changed, by the node's clock.</summary>
    public DateTimeOffset Changed { get; init; }

    public CopyMark? Mark { get; init; }

    /// <summary>Whether a move has left it behind, and nothing is known to have changed it since.</summary>
    [JsonIgnore]
    public bool IsOldCopy => Mark is not null && (Mark.Fingerprint == Fingerprint || Mark == CopyMark.Legacy);

    [JsonIgnore]
    public bool IsIncomplete => Mark == CopyMark.Incomplete;

    /// <summary>Whether it holds data that may exist nowhere else.</summary>
    [JsonIgnore]
    public bool HasOtherData => !IsEmpty && !IsOldCopy;
}

/// <param name="Id">Empty unless it is open.</param>
internal sealed record RepositoryReport(RepositoryState State, string Id, IReadOnlyList<Snapshot> Snapshots)
{
    /// <summary>The newest snapshot that counts as a backup.</summary>
    [JsonIgnore]
    public Snapshot? Newest => Snapshots.LastOrDefault(snapshot => snapshot.IsUsable);
}

internal enum RepositoryState
{
    Open,
    Missing,
    WrongPassword,
}

/// <param name="Added">The bytes that the repository lacked.</param>
internal sealed record UploadReport(Snapshot Snapshot, long Added);

[JsonSerializable(typeof(HelperRequest))]
[JsonSerializable(typeof(Done))]
[JsonSerializable(typeof(DiskReport))]
[JsonSerializable(typeof(FolderReport))]
[JsonSerializable(typeof(PassResult))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(KeptCopy[]))]
[JsonSerializable(typeof(RepositoryReport))]
[JsonSerializable(typeof(UploadReport))]
internal sealed partial class HelperJson : JsonSerializerContext;
