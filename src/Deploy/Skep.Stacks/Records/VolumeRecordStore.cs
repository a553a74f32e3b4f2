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
        if (await FindAsync(name, RecordLabels.Storage, cancellation) is { Present: { } config }
            && VolumeRecord.Parse(config.Spec.Labels) is not null)
            await api.Configs.EnsureDeletedAsync(config.ID, cancellation);
    }

    /// <summary>The hosts that still had a volume when its current copy was deleted. A new volume of that name changes nothing.</summary>
    public async Task<HostList> ReadOldCopiesAsync(string volume, CancellationToken cancellation) =>
        VolumeRecord.Parse((await FindAsync(volume, RecordLabels.Storage, cancellation)).Present?.Spec.Labels)?.OldCopies ?? default;

    public async Task ForgetOldCopyAsync(string volume, string hostname, CancellationToken cancellation)
    {
        if (await ReadOldCopiesAsync(volume, cancellation) is var hosts && hosts.Names.Contains(hostname))
            await WriteOldCopiesAsync(volume, hosts.Without(hostname), cancellation);
    }

    public Task WriteOldCopiesAsync(string volume, HostList hosts, CancellationToken cancellation) => hosts.Text is null
        ? DeleteStorageAsync(volume, cancellation)
        : WriteAsync(volume, new(volume, "", "", "") { Source = volume, OldCopies = hosts }, cancellation);

    /// <param name="record">Null to delete it. An empty ID is replaced by a new one.</param>
    public async Task WriteAsync(string volume, VolumeRecord? record, CancellationToken cancellation)
    {
        var kind = record?.Source is null ? RecordLabels.Volume : RecordLabels.Storage;
        var (name, recorded, present) = await FindAsync(volume, kind, cancellation);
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
        var id = record.Id.Length > 0 ? record.Id : (newId ?? Engine.DeployContext.RandomId)();
        var labels = (record with { Volume = recorded, Id = id }).ToLabels();
        if (await RecordConfigs.TryWriteAsync(api, present, name, labels, VolumeRecord.Content.ToArray(), cancellation) is null)
            throw new CommandException($"another command has just changed the record of the volume {volume}. Try again");
        if (record.Source is null && VolumeRecord.Parse(present?.Spec.Labels)?.Hostname != record.Hostname)
            await ForgetOldCopyAsync(volume, record.Hostname, cancellation);
    }

    /// <summary>An admin records a namespace's volume in that namespace, because its deployments see no other record.</summary>
    /// <returns>The config's name, the volume's name in it, and the config if it exists.</returns>
    private async Task<(string Name, string Volume, Types.Config? Present)> FindAsync(
        string volume, string kind, CancellationToken cancellation)
    {
        var name = RecordLabels.NameOf(volume, kind);
        var outside = await api.ConfigRecords.FindAsync(name, cancellation);
        if (NamespaceVolumes.Split(volume) is not var (space, inner) || (await api.PermitAsync(cancellation)).IsConfined)
            return (name, volume, outside);
        var theirs = $"{RecordLabels.NameOf(inner, kind)}@{space}";
        var inside = await api.ConfigRecords.FindAsync(theirs, cancellation);
        return inside is not null || (outside is null && await api.Namespaces.FindAsync(space, cancellation) is not null)
            ? (theirs, inner, inside)
            : (name, volume, outside);
    }
}
