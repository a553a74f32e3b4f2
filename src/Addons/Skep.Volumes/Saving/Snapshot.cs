using System.Text.Json.Serialization;

namespace Skep.Volumes.Saving;

/// <summary>Which cluster has made a snapshot. Several share a repository after a disaster, or in a drill.</summary>
public enum SnapshotOrigin
{
    /// <summary>This one, or release 0.2.0.</summary>
    Own,

    /// <summary>Another one, before this one's first. It is never pruned.</summary>
    Inherited,

    /// <summary>Another one, later. It is never pruned, and restored only by its ID.</summary>
    Foreign,
}

/// <summary>One backup of a volume.</summary>
/// <param name="Time">The moment that the data shows.</param>
public sealed record Snapshot(string Id, DateTimeOffset Time, SnapshotTags Tags)
{
    /// <summary>The sum of its files' sizes; null for those of restic 0.14.</summary>
    public long? Size { get; init; }

    public long Files { get; init; }

    public SnapshotOrigin Origin { get; init; }

    [JsonIgnore]
    public string ShortId => Id[..Math.Min(Id.Length, 8)];

    [JsonIgnore]
    public bool IsComplete => Tags is { IsIncomplete: false, IsUnsafe: false };

    /// <summary>Whether it counts as a backup of this cluster's data.</summary>
    [JsonIgnore]
    public bool IsUsable => IsComplete && Origin != SnapshotOrigin.Foreign;

    /// <summary>Gives each snapshot its origin.</summary>
    /// <param name="snapshots">The oldest first.</param>
    internal static List<Snapshot> SeenBy(string cluster, IReadOnlyList<Snapshot> snapshots)
    {
        var first = snapshots.FirstOrDefault(snapshot => snapshot.Tags.Cluster == cluster);
        return [.. snapshots.Select(snapshot => snapshot.Tags.Cluster == "" || snapshot.Tags.Cluster == cluster ? snapshot
            : snapshot with { Origin = snapshot.Time > first?.Time ? SnapshotOrigin.Foreign : SnapshotOrigin.Inherited })];
    }

    public static string Format(DateTimeOffset time) =>
        string.Create(CultureInfo.InvariantCulture, $"{time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC");
}

/// <summary>What Skep stores with a snapshot, as restic tags. Release 0.2.0 stored none.</summary>
public sealed record SnapshotTags
{
    internal const string Incomplete = "incomplete";
    internal const string Unsafe = "unsafe";

    /// <summary>Names the cluster that has made it.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>The directory from which it was made. See <see cref="BackupIdentity"/>.</summary>
    public string Source { get; init; } = "";

    /// <summary>Changes when the data may no longer continue that of the snapshot before. See <see cref="Retention"/>.</summary>
    public string Series { get; init; } = "";

    /// <summary>The sum of the sizes of the volume's files, the excluded ones too.</summary>
    public long? Bytes { get; init; }

    /// <summary>What those took on the disk.</summary>
    public long? Allocated { get; init; }

    /// <summary>See <see cref="Generations.Stamp.PublicIdOf"/>; null if the volume had no record.</summary>
    public string? VolumeId { get; init; }

    /// <inheritdoc cref="Docker.VolumeRecord.Generation"/>
    public long? Generation { get; init; }

    /// <summary>The release that ran; null if there was none, and before 0.4.0.</summary>
    public ReleaseTag? Release { get; init; }

    /// <summary>Null if the services stated none.</summary>
    public StatedRetention? Retention { get; init; }

    /// <summary>The project that owned the volume; null if that was unclear, and before 0.5.0.</summary>
    public string? Owner { get; init; }

    /// <summary>Null before 0.5.0.</summary>
    public SnapshotContents? Contents { get; init; }

    /// <summary>Whether some files could not be read. It can still be restored by its ID.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>Whether it has files from outside the volume. It is never restored.</summary>
    public bool IsUnsafe { get; init; }

    internal static SnapshotTags Parse(IReadOnlyList<string> tags)
    {
        string? Text(string name) => tags.Select(tag => tag.Split('=', 2)).FirstOrDefault(parts => parts.Length == 2 && parts[0] == name)?[1];
        long? Number(string name) => long.TryParse(Text(name), CultureInfo.InvariantCulture, out var number) ? number : null;
        return new()
        {
            Cluster = Text("cluster") ?? "",
            Source = Text("source") ?? "",
            Series = Text("series") ?? "",
            Bytes = Number("bytes"),
            Allocated = Number("allocated"),
            VolumeId = Text("volume-id"),
            Generation = Number("generation"),
            Release = (Text("project"), Number("release"), Number("released")) is ({ } project, { } number, { } time)
                ? new(project, (int)number, time)
                : null,
            Retention = (Text("keep"), Number("keep-since")) is ({ } keep, { } since) ? new(keep.Replace('+', ' '), since) : null,
            Owner = Text("owner"),
            Contents = SnapshotContents.Parse(Text),
            IsIncomplete = tags.Contains(Incomplete),
            IsUnsafe = tags.Contains(Unsafe),
        };
    }

    internal IEnumerable<string> ToList()
    {
        FormattableString[] tags =
        [
            $"cluster={Cluster}", $"source={Source}", $"series={Series}", $"bytes={Bytes}", $"allocated={Allocated}",
            $"volume-id={VolumeId}", $"generation={Generation}",
            $"project={Release?.Project}", $"release={Release?.Number}", $"released={Release?.Time}",
            $"keep={Retention?.Keep.Replace(' ', '+')}", $"keep-since={Retention?.Since}", $"owner={Owner}",
        ];
        // restic splits tags at commas, and a deployer writes some of these values.
        return tags.Select(FormattableString.Invariant).Concat(Contents?.ToTags() ?? [])
            .Where(tag => !tag.EndsWith('=') && !tag.Contains(',', StringComparison.Ordinal));
    }
}
