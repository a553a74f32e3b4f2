using Skep.Stacks.Records;

namespace Skep.Volumes.Moving;

/// <summary>Keeps volume records in step with moves and restores. The caller holds the volumes' leases.</summary>
internal sealed class MoveRecords(VolumeContext context)
{
    private readonly VolumeRecordStore _store = new(context.Api, context.Deploy.NewId);

    public static Task<IReadOnlyDictionary<string, VolumeRecord>> ReadAsync(DockerApi api, CancellationToken cancellation) =>
        new VolumeRecordStore(api).ReadAllAsync(cancellation);

    /// <summary>Records volumes on a node.</summary>
    /// <param name="change">A further change of each record.</param>
    public Task PlaceAsync(IEnumerable<Types.Mount> volumes, Types.Node node, Func<VolumeRecord, VolumeRecord>? change = null) =>
        WriteAsync(volumes.Where(VolumeRecord.AppliesTo).Select(mount => mount.Source), (volume, old) =>
        {
            var record = old is null ? new(volume, "", node.ID, node.Description.Hostname)
                : old.NodeId == node.ID ? old
                : old.On(node.ID, node.Description.Hostname).Advance(context.Now);
            return change?.Invoke(record) ?? record;
        });

    /// <summary>Changes the records that exist.</summary>
    public Task UpdateAsync(IEnumerable<string> volumes, Func<VolumeRecord, VolumeRecord> change) =>
        WriteAsync(volumes, (_, old) => old is null ? null : change(old));

    private async Task WriteAsync(IEnumerable<string> volumes, Func<string, VolumeRecord?, VolumeRecord?> change)
    {
        IReadOnlyDictionary<string, VolumeRecord>? records = null;
        foreach (var volume in volumes.Distinct())
        {
            records ??= await ReadAsync(context.Api, CancellationToken.None);
            var old = records.GetValueOrDefault(volume);
            if (change(volume, old) is { } record && record != old)
                await _store.WriteAsync(volume, record, CancellationToken.None);
        }
    }
}
