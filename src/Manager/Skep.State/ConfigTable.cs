using Skep.Docker;
using Skep.Docker.Access;
using Skep.State.Namespaces;

namespace Skep.State;

/// <summary>All configs, by id and by name, and the records by their kind.</summary>
public sealed class ConfigTable() : ObjectTable<Wire.Config>(
    config => config.Id, (old, now) => new ConfigChange(old, now),
    m => m.PutConfig?.Config, m => m.RemoveConfig?.Id, r => r.Config, config => new() { Config = config })
{
    private readonly Dictionary<string, Wire.Config> _byName = new(StringComparer.OrdinalIgnoreCase);
    private readonly IdIndex _idsByKind = new();
    private readonly VolumeIndex _writerIdsByVolume = new();

    /// <summary>Names are compared without case, as in stock Docker.</summary>
    public Wire.Config? ByName(string name) => _byName.GetValueOrDefault(name);

    /// <param name="kind">A value of <see cref="RecordLabels.Kind"/>.</param>
    public IEnumerable<Wire.Annotations> RecordsOf(string kind) => _idsByKind.Of(kind).Select(id => this[id].Spec.Annotations);

    /// <summary>The writers' records that may be of a volume. The caller must compare the names.</summary>
    public IEnumerable<WriterRecord> WritersOf(string volume) =>
        (_writerIdsByVolume.MayName(volume) ?? _idsByKind.Of(WriterRecord.Volume)).Select(id => WriterOf(this[id])).OfType<WriterRecord>();

    private protected override void Put(ObjectChange<Wire.Config> change)
    {
        base.Put(change);
        if (change.Old is { } old)
            _byName.Remove(NameOf(old));
        if (change.New is { } config)
            _byName[NameOf(config)] = config;
        if (KindOf(change.Old) is { } former)
            _idsByKind.Remove(former, change.Old!.Id);
        if (KindOf(change.New) is { } kind)
            _idsByKind.Add(kind, change.New!.Id);
        if (WriterOf(change.Old) is { } dropped)
            _writerIdsByVolume.Remove(InnerNames.FullNameOf(dropped), change.Old!.Id);
        if (WriterOf(change.New) is { } added)
            _writerIdsByVolume.Add(InnerNames.FullNameOf(added), change.New!.Id);
    }

    private static WriterRecord? WriterOf(Wire.Config? config) =>
        KindOf(config) == WriterRecord.Volume ? WriterRecord.Parse(NameOf(config!), config!.Spec.Annotations.Labels) : null;

    private static string? KindOf(Wire.Config? config) => config?.Spec?.Annotations?.Labels.GetValueOrDefault(RecordLabels.Kind);

    private static string NameOf(Wire.Config config) => config.Spec?.Annotations?.Name ?? "";
}
