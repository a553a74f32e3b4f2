namespace Skep.Docker;

/// <summary>Says which node has the current copy of a local volume. It outlives services and nodes.</summary>
/// <param name="Volume">The volume's name. In a namespace it has no prefix.</param>
/// <param name="Id">Stays the same when the data moves. A volume that starts empty again gets a new one.</param>
/// <param name="Hostname">Finds the host again when it rejoins under another node ID.</param>
public sealed record VolumeRecord(string Volume, string Id, string NodeId, string Hostname)
{
    private const string VolumeLabel = $"{RecordLabels.Prefix}volume";
    private const string IdLabel = $"{VolumeLabel}.id";
    private const string NodeLabel = $"{VolumeLabel}.node";
    private const string HostnameLabel = $"{VolumeLabel}.hostname";
    private const string HeldLabel = $"{VolumeLabel}.held";
    private const string ImportingLabel = $"{VolumeLabel}.importing";
    private const string RestoringLabel = $"{VolumeLabel}.restoring";
    private const string LineageLabel = $"{VolumeLabel}.lineage";
    private const string FirstStartLabel = $"{VolumeLabel}.first-start";

    /// <summary>Managers accept no empty config. The record itself is in the labels, because only those can change.</summary>
    public static ReadOnlySpan<byte> Content => "The labels say where a volume's data is. See: skep volume ls\n"u8;

    /// <summary>
    /// Whether skep volume has stopped the volume's services to copy it. Skep's managers then start no task on it. A
    /// label of the service could not do that, because docker stack deploy replaces those.
    /// </summary>
    public bool IsHeld { get; init; }

    /// <summary>Whether skep volume import has begun and not finished. Such a record is stored as held.</summary>
    public bool IsImporting { get; init; }

    /// <summary>Whether the data may be half restored. Such a record is stored as held.</summary>
    public bool IsRestoring { get; init; }

    /// <summary>Lets a move recognise the copies that earlier moves have left behind; null if none is known.</summary>
    public string? Lineage { get; init; }

    public FirstStart FirstStart { get; init; }

    public string ConfigName => RecordLabels.NameOf(Volume, RecordLabels.Volume);

    /// <returns>Null if the labels are those of another config.</returns>
    public static VolumeRecord? Parse(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(RecordLabels.Kind) == RecordLabels.Volume
        && labels.TryGetValue(VolumeLabel, out var volume)
        && labels.TryGetValue(NodeLabel, out var node)
            ? new(volume, labels.GetValueOrDefault(IdLabel, ""), node, labels.GetValueOrDefault(HostnameLabel, node))
            {
                IsHeld = labels.ContainsKey(HeldLabel),
                IsImporting = labels.ContainsKey(ImportingLabel),
                IsRestoring = labels.ContainsKey(RestoringLabel),
                Lineage = labels.GetValueOrDefault(LineageLabel),
                FirstStart = Enum.TryParse<FirstStart>(labels.GetValueOrDefault(FirstStartLabel), out var start) ? start : default,
            }
            : null;

    /// <summary>Whether a mount can have a record: a named volume on the node's own disk, shared by all tasks.</summary>
    public static bool AppliesTo(string source, string? driver,
        IReadOnlyDictionary<string, string>? options, IReadOnlyDictionary<string, string>? labels) =>
        source is { Length: > 0 } && !source.Contains("{{", StringComparison.Ordinal) && !VolumeLabels.IsFiles(source)
        && !MountStorage.IsPlugin(driver) && options is not { Count: > 0 }
        && MountStorage.OfVolume(driver, fileSystem: null, labels) == StorageKind.Local;

    public static bool AppliesTo(Types.Mount mount) => mount is { Type: "volume" } && !VolumeLabels.IsUnprotected(mount)
        && AppliesTo(
            mount.Source, mount.VolumeOptions?.DriverConfig?.Name, mount.VolumeOptions?.DriverConfig?.Options,
            mount.VolumeOptions?.Labels);

    public Dictionary<string, string> ToLabels()
    {
        var labels = new Dictionary<string, string>
        {
            [RecordLabels.Kind] = RecordLabels.Volume,
            [VolumeLabel] = Volume,
            [IdLabel] = Id,
            [NodeLabel] = NodeId,
            [HostnameLabel] = Hostname,
        };
        if (IsHeld || IsImporting || IsRestoring)
            labels[HeldLabel] = "true";
        if (IsImporting)
            labels[ImportingLabel] = "true";
        if (IsRestoring)
            labels[RestoringLabel] = "true";
        if (Lineage is not null)
            labels[LineageLabel] = Lineage;
        if (FirstStart != FirstStart.Passed)
            labels[FirstStartLabel] = $"{FirstStart}";
        return labels;
    }
}
