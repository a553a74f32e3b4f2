using System.Globalization;

namespace Skep.Docker;

/// <summary>Says which node has the current copy of a local volume. It outlives services and nodes.</summary>
/// <param name="Volume">The volume's name. In a namespace it has no prefix.</param>
/// <param name="Id">Stays the same when the data moves. A volume that starts empty again gets a new one.</param>
/// <param name="Hostname">Finds the host again when it rejoins under another node ID.</param>
public sealed record VolumeRecord(string Volume, string Id, string NodeId, string Hostname)
{
    /// <summary>Begins all its labels, apart from the kind.</summary>
    public const string LabelPrefix = VolumeLabel;

    private const string VolumeLabel = $"{RecordLabels.Prefix}volume";
    private const string IdLabel = $"{VolumeLabel}.id";
    private const string NodeLabel = $"{VolumeLabel}.node";
    private const string HostnameLabel = $"{VolumeLabel}.hostname";
    private const string HeldLabel = $"{VolumeLabel}.held";
    private const string ImportingLabel = $"{VolumeLabel}.importing";
    private const string RestoringLabel = $"{VolumeLabel}.restoring";
    private const string LineageLabel = $"{VolumeLabel}.lineage";
    private const string FirstStartLabel = $"{VolumeLabel}.first-start";
    private const string GenerationLabel = $"{VolumeLabel}.generation";
    private const string StampedLabel = $"{VolumeLabel}.stamped";
    private const string ReplacedLabel = $"{VolumeLabel}.replaced";
    private const string DoubtLabel = $"{VolumeLabel}.doubt";
    private const string MissingLabel = $"{VolumeLabel}.missing";
    private const string UncheckedLabel = $"{VolumeLabel}.unchecked";
    private const string DivergedLabel = $"{VolumeLabel}.diverged";
    private const string SourceLabel = $"{VolumeLabel}.source";
    private const string LeftLabel = $"{VolumeLabel}.left";
    private const string LeftAtLabel = $"{LeftLabel}.at";
    private const string LeftForLabel = $"{LeftLabel}.for";
    private const string OldCopiesLabel = $"{VolumeLabel}.old-copies";
    private const string MovedLabel = $"{VolumeLabel}.moved";

    /// <summary>Release 0.3.0 knows no doubts. It leaves a record alone that has the labels of a restore, whatever their values.</summary>
    private const string InDoubt = "doubt";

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

    /// <summary>
    /// Orders the states of the data. It is at least the time of the last move, restore, import or backup, in seconds
    /// since 1970. Before the first one, it is the time at which the record was written.
    /// </summary>
    public long Generation { get; init; }

    /// <summary>Whether the current copy has <see cref="Generation"/> stored beside it.</summary>
    public bool IsStamped { get; init; }

    /// <summary>The generation at which the services last got other data; 0 if they never did.</summary>
    public long Replaced { get; init; }

    public VolumeDoubt Doubt { get; init; }

    /// <summary>Whether the copy is outdated because its node has no data of the volume at all.</summary>
    public bool IsMissing { get => field && Doubt == VolumeDoubt.Outdated; init; }

    /// <summary>Hosts that may have another copy, and have not been asked yet.</summary>
    public HostList Unchecked { get; init; }

    /// <summary>Hosts with another copy, which may have writes that exist nowhere else.</summary>
    public HostList Diverged { get; init; }

    /// <summary>
    /// Null for a local volume with a current copy. Otherwise this is a storage record, and this the name or path of its
    /// storage. It exists only for <see cref="Left"/>, <see cref="OldCopies"/> or a doubt, and pins no service. Its config
    /// has another name, so releases before 0.5.0 ignore it.
    /// </summary>
    public string? Source { get; init; }

    /// <summary>Null unless the services have left it for other storage. An import or restore since then ends that.</summary>
    public Departure? Left { get => Replaced > field?.Generation ? null : field; init; }

    /// <summary>Hosts that the volume has left, and that may still have a copy. A storage record keeps them after its deletion.</summary>
    public HostList OldCopies { get; init; }

    /// <summary>All other hosts that are known to have had a copy.</summary>
    public HostList OtherHosts => OldCopies.With(Unchecked.Names).With(Diverged.Names).Without(Hostname);

    /// <summary>The fingerprint of the copy that the last move has left. A killed move does not mark that copy.</summary>
    public string? MovedFingerprint { get; init; }

    /// <summary>Whether the leader keeps a <see cref="ReplicationStatus"/> in the record, and the volume's owner as its node.</summary>
    public bool IsReplicated { get; init; }

    /// <summary>Whether Skep's managers start no task on the volume.</summary>
    public bool BlocksTasks => IsHeld || Doubt != VolumeDoubt.None;

    public string ConfigName => RecordLabels.NameOf(Volume, Source is null ? RecordLabels.Volume : RecordLabels.Storage);

    /// <param name="written">When the config was last changed.</param>
    /// <returns>Null if the labels are those of another config.</returns>
    public static VolumeRecord? Parse(IReadOnlyDictionary<string, string>? labels, DateTimeOffset? written = null) =>
        labels?.GetValueOrDefault(RecordLabels.Kind) == RecordLabels.Volume
        && labels.TryGetValue(VolumeLabel, out var volume)
        && labels.TryGetValue(NodeLabel, out var node)
            ? new(volume, labels.GetValueOrDefault(IdLabel, ""), node, labels.GetValueOrDefault(HostnameLabel, node))
            {
                IsHeld = labels.GetValueOrDefault(HeldLabel) is not (null or InDoubt),
                IsImporting = labels.ContainsKey(ImportingLabel),
                IsRestoring = labels.GetValueOrDefault(RestoringLabel) is not (null or InDoubt),
                Lineage = labels.GetValueOrDefault(LineageLabel),
                FirstStart = Enum.TryParse<FirstStart>(labels.GetValueOrDefault(FirstStartLabel), out var start) ? start : default,
                Generation = NumberIn(labels, GenerationLabel) ?? written?.ToUnixTimeSeconds() ?? 0,
                IsStamped = labels.ContainsKey(StampedLabel),
                Replaced = NumberIn(labels, ReplacedLabel) ?? 0,
                Doubt = Enum.TryParse<VolumeDoubt>(labels.GetValueOrDefault(DoubtLabel), out var doubt) ? doubt : default,
                IsMissing = labels.ContainsKey(MissingLabel),
                Unchecked = new(labels.GetValueOrDefault(UncheckedLabel)),
                Diverged = new(labels.GetValueOrDefault(DivergedLabel)),
                Source = labels.TryGetValue(SourceLabel, out var source) ? string.Concat(source.Where(c => !char.IsControl(c))) : null,
                Left = DepartureIn(labels),
                OldCopies = new(labels.GetValueOrDefault(OldCopiesLabel)),
                IsReplicated = labels.ContainsKey(ReplicationStatus.Prefix),
                MovedFingerprint = labels.GetValueOrDefault(MovedLabel),
            }
            : null;

    /// <summary>Whether a mount can have a record: a named volume on the node's own disk, shared by all tasks.</summary>
    public static bool AppliesTo(string source, string? driver,
        IReadOnlyDictionary<string, string>? options, IReadOnlyDictionary<string, string>? labels) =>
        source is { Length: > 0 } && !source.Contains("{{", StringComparison.Ordinal) && !VolumeLabels.IsFiles(source)
        && !MountStorage.IsPlugin(driver) && options is not { Count: > 0 }
        && MountStorage.OfVolume(driver, fileSystem: null, labels) == StorageKind.Local;

    public static bool AppliesTo(Types.Mount mount) =>
        mount is { Type: "volume" or SavedFolder.MountType } && !VolumeLabels.IsUnprotected(mount)
        && AppliesTo(
            mount.Source, mount.VolumeOptions?.DriverConfig?.Name, mount.VolumeOptions?.DriverConfig?.Options,
            mount.VolumeOptions?.Labels);

    /// <summary>The record of a namespace, with the name that an admin's commands need.</summary>
    /// <param name="space">Empty for none.</param>
    public VolumeRecord ForAdmins(string space) => this with { Volume = NamespaceVolumes.In(space, Volume) };

    /// <summary>The record of a new generation, which no node has stored yet.</summary>
    public VolumeRecord Advance(DateTimeOffset now) =>
        this with { Generation = Math.Max(Generation + 1, now.ToUnixTimeSeconds()), IsStamped = false, Doubt = VolumeDoubt.None };

    /// <summary>The record of a copy that lacks a generation. It stays outdated until its node shows that one.</summary>
    public VolumeRecord Behind(long generation) => this with { Generation = generation, IsStamped = true, Doubt = VolumeDoubt.Outdated };

    /// <summary>The record once another node has the current copy. The former host is yet to be told.</summary>
    public VolumeRecord On(string nodeId, string hostname) => this with
    {
        NodeId = nodeId,
        Hostname = hostname,
        Unchecked = Unchecked.With(Hostname).Without(hostname),
        Diverged = Diverged.Without(hostname),
        OldCopies = OldCopies.With(Hostname).Without(hostname),
    };

    /// <summary>The record once its services have left, or for null have returned. Its host is yet to be told.</summary>
    public VolumeRecord LeftFor(Departure? departure, DateTimeOffset now)
    {
        // A new generation would settle any other doubt.
        var next = Doubt is VolumeDoubt.None or VolumeDoubt.Left || Source is not null
            ? Advance(now) with { Unchecked = Unchecked.With(Hostname) }
            : this;
        return next with { Left = departure is null ? null : departure with { Generation = next.Generation } };
    }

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
        if (Doubt != VolumeDoubt.None)
            (labels[DoubtLabel], labels[HeldLabel], labels[RestoringLabel]) = ($"{Doubt}", InDoubt, InDoubt);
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
        if (Generation > 0)
            labels[GenerationLabel] = Generation.ToString(CultureInfo.InvariantCulture);
        if (IsStamped)
            labels[StampedLabel] = "true";
        if (Replaced > 0)
            labels[ReplacedLabel] = Replaced.ToString(CultureInfo.InvariantCulture);
        if (IsMissing)
            labels[MissingLabel] = "true";
        if (Unchecked.Text is not null)
            labels[UncheckedLabel] = Unchecked.Text;
        if (Diverged.Text is not null)
            labels[DivergedLabel] = Diverged.Text;
        if (Source is not null)
            labels[SourceLabel] = Source;
        if (Left is { } left)
        {
            labels[LeftLabel] = left.Generation.ToString(CultureInfo.InvariantCulture);
            (labels[LeftAtLabel], labels[LeftForLabel]) = (left.Target, left.Successor);
        }
        if (OldCopies.Text is not null)
            labels[OldCopiesLabel] = OldCopies.Text;
        if (MovedFingerprint is not null)
            labels[MovedLabel] = MovedFingerprint;
        return labels;
    }

    private static Departure? DepartureIn(IReadOnlyDictionary<string, string> labels) =>
        NumberIn(labels, LeftLabel) is { } generation
        && new Departure(labels.GetValueOrDefault(LeftAtLabel, ""), labels.GetValueOrDefault(LeftForLabel, ""), generation) is var left
        && left.IsWellFormed() ? left : null;

    private static long? NumberIn(IReadOnlyDictionary<string, string> labels, string name) =>
        long.TryParse(labels.GetValueOrDefault(name), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
