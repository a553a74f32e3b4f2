using Skep.Stacks.Records;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;

namespace Skep.Volumes.Generations;

/// <summary>
/// Stores generations on the nodes. The record changes first and the nodes follow, so no stamp names a copy that never
/// became current. A failure here loses nothing, and so does not fail its command. The caller holds the data's lease.
/// </summary>
internal sealed class Stamping(VolumeContext context)
{
    /// <summary>Tells a node that it has the current copy, or which node has.</summary>
    /// <returns>The record, which then knows that.</returns>
    public static async Task<VolumeRecord> WriteAsync(VolumeRecord record, NodeCopy copy, Helper helper, CancellationToken cancellation)
    {
        var isCurrent = copy.Node.ID == record.NodeId;
        var stamp = new Stamp(record.Generation, record.NodeId, record.Hostname, record.Replaced,
            copy.Report?.DirectoryId ?? "", isCurrent ? null : copy.Report?.Fingerprint ?? "")
        {
            Lineage = record.Lineage,
            Left = record.Left,
        };
        await helper.AskAsync(new HelperRequest.WriteStamp(record.Volume, stamp.SignedFor(record)), cancellation);
        return isCurrent ? record with { IsStamped = true } : record with { Unchecked = record.Unchecked.Without(copy.Hostname) };
    }

    /// <summary>Stores the recorded generations of the volumes that these helpers have, the current copy's helper first.</summary>
    /// <param name="advances">Whether the volumes get new generations.</param>
    /// <returns>The generations that were stored, by volume.</returns>
    public async Task<Dictionary<string, long>> RunAsync(
        IReadOnlyList<(Helper Helper, DiskReport Disk)> nodes, bool advances, CancellationToken cancellation)
    {
        var stored = new Dictionary<string, long>();
        var volumes = nodes[0].Disk.Volumes.Select(report => report.Volume).ToList();
        try
        {
            await using var leases = new Leases(context.Deploy, "skep volume");
            await leases.LockVolumesAsync(volumes, context.Timeout, cancellation);
            var records = await MoveRecords.ReadAsync(context.Api, cancellation);
            foreach (var volume in volumes.Where(volume => records.GetValueOrDefault(volume)?.NodeId == nodes[0].Helper.Node.ID))
            {
                var record = advances ? records[volume].Advance(context.Now) : records[volume];
                foreach (var (helper, disk) in nodes)
                    record = await WriteAsync(record, NodeCopy.Of(helper.Node, disk, volume), helper, cancellation);
                await leases.KeepAsync(cancellation);
                await new MoveRecords(context).UpdateAsync([volume], _ => record);
                stored[volume] = record.Generation;
            }
        }
        catch (CommandException e)
        {
            context.Report(
                $"note: could not mark {string.Join(", ", volumes)} as the current copy on its node ({e.Message}). "
                + "No data is lost");
        }
        return stored;
    }

    /// <param name="backedUp">The generation of a volume's newest snapshot.</param>
    /// <exception cref="CommandException">The helper's copy of a volume is old, or may be.</exception>
    public async Task RefuseOldCopyAsync(Helper helper, DiskReport disk, Func<string, long> backedUp, CancellationToken cancellation)
    {
        var records = await MoveRecords.ReadAsync(context.Api, cancellation);
        foreach (var record in disk.Volumes.Select(report => records.GetValueOrDefault(report.Volume)).OfType<VolumeRecord>())
        {
            var judged = record.Doubt == VolumeDoubt.None && record.NodeId == helper.Node.ID
                ? NodeCopy.Of(helper.Node, disk, record.Volume).Judge(record, backedUp(record.Volume))
                : record;
            if (DoubtText.Of(judged) is not { } doubt)
                continue;
            await using var leases = new Leases(context.Deploy, "skep volume");
            await leases.LockVolumesAsync([record.Volume], context.Timeout, cancellation);
            await new MoveRecords(context).UpdateAsync([record.Volume], now => now == record ? judged : now);
            throw new CommandException($"{doubt}");
        }
    }
}
