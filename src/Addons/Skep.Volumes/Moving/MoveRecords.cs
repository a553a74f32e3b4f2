using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Volumes.Moving;

/// <summary>
/// Keeps volume records in step with moves and restores. A record changes before a service starts on the other node.
/// </summary>
internal sealed class MoveRecords(DockerApi api, Action<string> tell)
{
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
                await new VolumeRecordStore(api).WriteAsync(
                    volume, new(volume, old?.Id ?? "", node.ID, node.Description.Hostname), CancellationToken.None);
        }
    }

    /// <param name="node">Its ID or hostname. It may have been removed.</param>
    public async Task WriteAsync(IEnumerable<Types.Mount> volumes, string node)
    {
        var matching = (await api.ListAsync<Types.Node>("/nodes", CancellationToken.None))
            .Where(one => one.ID == node || one.Description.Hostname.Equals(node, StringComparison.OrdinalIgnoreCase));
        await WriteAsync(volumes, matching.MinBy(one => one.Status.State != "ready") ?? MovePlan.Removed(node), replaces: true);
    }

    private static IEnumerable<string> NamesOf(IEnumerable<Types.Mount> volumes) =>
        volumes.Where(VolumeRecord.AppliesTo).Select(mount => mount.Source).Distinct();
}
