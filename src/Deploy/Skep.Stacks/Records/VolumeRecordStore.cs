using Skep.Docker;

namespace Skep.Stacks.Records;

/// <summary>Reads and writes volume records. Only the holder of the volume's lease writes.</summary>
public sealed class VolumeRecordStore(DockerApi api, Func<string>? newId = null)
{
    /// <returns>Those of local volumes, by volume.</returns>
    public async Task<IReadOnlyDictionary<string, VolumeRecord>> ReadAllAsync(
        CancellationToken cancellation, Func<string, bool>? isUsed = null) => (await ReadBothKindsAsync(cancellation, isUsed)).Volumes;

    /// <summary>Also reads the storage records. See <see cref="VolumeRecord.Source"/>.</summary>
    /// <param name="isUsed">Whether a record must have a known format. The others are read as far as this version can.</param>
    public async Task<(IReadOnlyDictionary<string, VolumeRecord> Volumes, IReadOnlyDictionary<string, VolumeRecord> Storage)>
        ReadBothKindsAsync(CancellationToken cancellation, Func<string, bool>? isUsed = null)
    {
        Dictionary<string, VolumeRecord> volumes = new(StringComparer.Ordinal), storage = new(StringComparer.Ordinal);
        foreach (var config in await api.Configs.ListAsync(cancellation, Filter.Label(RecordLabels.Kind, RecordLabels.Volume)))
        {
            var name = config.Spec.Name.Split('@');
            if (VolumeRecord.Parse(config.Spec.Labels, config.UpdatedAt?.ToDateTimeOffset()) is not { } record
                || record.ConfigName != name[0])
                continue;
            if (name.Length == 1 && isUsed?.Invoke(record.Volume) == true)
                api.ConfigRecords.Checked(config);

            var records = record.Source is null ? volumes : storage;
            // An admin also sees those of namespaces, and knows their volumes by their names on the engines.
            if (NamespaceVolumes.OnEngines(record.Volume, config.Spec.Name) is var onEngines && onEngines != record.Volume)
                records[onEngines] = record with { Volume = onEngines };
            else
                records.TryAdd(record.Volume, record);
        }
        return (volumes, storage);
    }

    public async Task DeleteStorageAsync(string name, CancellationToken cancellation)
    {
        if (await api.ConfigRecords.FindAsync(RecordLabels.NameOf(name, RecordLabels.Storage), cancellation) is { } config
            && VolumeRecord.Parse(config.Spec.Labels) is not null)
            await api.Configs.EnsureDeletedAsync(config.ID, cancellation);
    }

    /// <param name="record">Null to delete it. An empty ID is replaced by a new one.</param>
    public async Task WriteAsync(string volume, VolumeRecord? record, CancellationToken cancellation)
    {
        var name = RecordLabels.NameOf(volume, record?.Source is null ? RecordLabels.Volume : RecordLabels.Storage);
        if (record?.Source is null && NamespaceVolumes.Split(volume) is var (space, inside)
            && $"{RecordLabels.NameOf(inside, RecordLabels.Volume)}@{space}" is var theirs
            && await api.ConfigRecords.FindAsync(theirs, cancellation) is not null)
        {
            // The namespace's own record is the one that its scheduling and its deployments follow.
            (name, record) = (theirs, record is null ? null : record with { Volume = inside });
        }
        var present = await api.ConfigRecords.FindAsync(name, cancellation);
        if (present is not null && VolumeRecord.Parse(present.Spec.Labels) is null)
        {
            throw new CommandException($"cannot record which node has the volume {volume}: "
                + $"another config is named {name}. Rename the volume or that config");
        }
        if (record is null)
        {
            if (present is not null)
                await api.Configs.EnsureDeletedAsync(present.ID, cancellation);
            return;
        }
        var labels = (record.Id.Length > 0 ? record : record with { Id = (newId ?? Engine.DeployContext.RandomId)() }).ToLabels();
        if (await RecordConfigs.TryWriteAsync(api, present, name, labels, VolumeRecord.Content.ToArray(), cancellation) is null)
            throw new CommandException($"another command has just changed the record of the volume {volume}. Try again");
        // The volume has a current copy again, so its old copies are no longer the only ones.
        if (present is null && record.Source is null)
            await DeleteStorageAsync(volume, cancellation);
    }
}
