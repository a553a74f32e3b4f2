using Skep.Client;
using Skep.Docker;
using Skep.Operations.Deploy;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.Volumes.Restoring;

namespace Skep.Operations.Data;

/// <summary>Deletes copies, backups and records of volumes.</summary>
public static class VolumeRemovals
{
    /// <param name="node">Null for that of the current copy.</param>
    /// <param name="snapshot">A backup or a kept copy; null for the volume itself.</param>
    public static Task DeleteAsync(
        VolumeSession session, IEnumerable<string> volumes, string? node, string? snapshot, CancellationToken cancellation)
    {
        var removal = new CopyRemoval(session.Context, line =>
        {
            session.Report(line);
            return session.Proceed([]);
        });
        return session.EachAsync(volumes.Distinct(), async volume =>
        {
            var hostname = await (snapshot is null
                ? removal.RemoveVolumeAsync(volume, node, cancellation)
                : removal.RemoveSnapshotAsync(volume, snapshot, node, cancellation));
            session.Record(new VolumeResult.Deleted(volume, hostname, snapshot));
            if (!session.IsDryRun)
                session.Report(snapshot is null ? $"Deleted {volume} on {hostname}" : $"Deleted {snapshot} of {volume}");
        });
    }

    /// <summary>Drops the record of which node has a volume's data.</summary>
    public static async Task<VolumeRecord> ForgetAsync(OperationContext context, string volume, bool isDryRun,
        CancellationToken cancellation)
    {
        using var api = context.Connect();
        var store = new VolumeRecordStore(api);
        async Task<VolumeRecord> ReadAsync() => (await store.ReadAllAsync(cancellation)).GetValueOrDefault(volume)
            ?? throw new CommandException($"Skep has no record of which node has the volume {volume}. See: skep volume ls");
        var record = await ReadAsync();
        if (record.IsReplicated)
            throw new CommandException($"{volume} is replicated, so the managers keep its record. To delete it: skep volume rm {volume}");
        if (await api.PreviewAsync(new() { Configs = [Planning.Checks.RoleChecks.RecordOf(volume)] }, cancellation)
            is { NeedsAdmin: true })
            throw new CommandException($"{volume} is not your project's. As an admin, run: skep volume forget {volume}");
        context.Report($"forget  {volume}  is on {record.Hostname}. Without the record, a service may start on another node "
            + "with an empty volume");
        if (!context.Proceed(isDryRun))
            return record;
        await using var leases = new Leases(new(api, context.Clock, new PlanPrinter(context)), "skep volume forget");
        await leases.LockVolumesAsync([volume], DeployOptions.DefaultTimeout, cancellation);
        if (await ReadAsync() != record)
            throw new CommandException($"{volume} has moved meanwhile, so Skep did not forget its node. See: skep volume ls");
        await store.WriteAsync(volume, record: null, cancellation);
        context.Report($"Dropped the record of which node has {volume}. Its data is still on {record.Hostname}.");
        return record;
    }
}
