using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Volumes.Moving;

/// <summary>
/// Keeps volume records in step with moves and restores. A record changes before a service starts on the other node.
/// </summary>
internal sealed class MoveRecords(DockerApi api, Action<string> tell)
{
    private readonly VolumeRecordStore _store = new(api);

    public static Task<IReadOnlyDictionary<string, VolumeRecord>> ReadAsync(DockerApi api, CancellationToken cancellation) =>
        new VolumeRecordStore(api).ReadAllAsync(cancellation);

    /// <summary>Runs work while no deployment or other command can start a service on these volumes.</summary>
    public async Task<T> LockAsync<T>(IEnumerable<Types.Mount> volumes, TimeSpan timeout,
        Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        await using var leases = new Leases(new(api, TimeProvider.System, new LineProgress(tell)), "skep volume");
        await leases.LockVolumesAsync(NamesOf(volumes), timeout, cancellation);
        return await leases.KeepDuringAsync(work, cancellation);
    }

    /// <param name="replaces">False to record only the volumes that have no record.</param>
    public async Task WriteAsync(IEnumerable<Types.Mount> volumes, Types.Node node, bool replaces)
    {
        var records = await ReadAsync(api, CancellationToken.None);
        foreach (var volume in NamesOf(volumes))
        {
            var old = records.GetValueOrDefault(volume);
            if (old is null || (replaces && old.NodeId != node.ID))
            {
                var record = new VolumeRecord(volume, old?.Id ?? "", node.ID, node.Description.Hostname);
                await _store.WriteAsync(volume, record with { IsHeld = old?.IsHeld == true }, CancellationToken.None);
            }
        }
    }

    /// <param name="node">Its ID or hostname. It may have been removed.</param>
    public async Task WriteAsync(IEnumerable<Types.Mount> volumes, string node)
    {
        var matching = (await api.ListAsync<Types.Node>("/nodes", CancellationToken.None))
            .Where(one => one.ID == node || one.Description.Hostname.Equals(node, StringComparison.OrdinalIgnoreCase));
        await WriteAsync(volumes, matching.MinBy(one => one.Status.State != "ready") ?? MovePlan.Removed(node), replaces: true);
    }

    /// <summary>See <see cref="VolumeRecord.IsHeld"/>. A volume without a record gets one.</summary>
    public async Task HoldAsync(MovePlan plan)
    {
        await WriteAsync(plan.Volumes, plan.From, replaces: false);
        await SetHeldAsync(NamesOf(plan.Volumes), isHeld: true);
    }

    public Task ReleaseAsync(MovePlan plan) => ReleaseAsync(NamesOf(plan.Volumes));

    public Task ReleaseAsync(IEnumerable<string> volumes) => SetHeldAsync(volumes, isHeld: false);

    private async Task SetHeldAsync(IEnumerable<string> volumes, bool isHeld)
    {
        var records = await ReadAsync(api, CancellationToken.None);
        foreach (var volume in volumes)
        {
            if (records.GetValueOrDefault(volume) is { } record && record.IsHeld != isHeld)
                await _store.WriteAsync(volume, record with { IsHeld = isHeld }, CancellationToken.None);
        }
    }

    private static IEnumerable<string> NamesOf(IEnumerable<Types.Mount> volumes) =>
        volumes.Where(VolumeRecord.AppliesTo).Select(mount => mount.Source).Distinct();
}
