using Skep.Stacks.Records;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Generations;

/// <summary>
/// Confirms the storage records that only say whether services have left a host folder, shared storage or per-node
/// volumes. It stores that on a node, and reads it there after a restore of the state.
/// </summary>
internal sealed class StorageConfirmation(VolumeContext context)
{
    private readonly VolumeRecordStore _store = new(context.Api, context.Deploy.NewId);

    /// <summary>A record that says nothing is deleted.</summary>
    public async Task<VolumeRecord> WriteAsync(VolumeRecord old, VolumeRecord record, CancellationToken cancellation)
    {
        await using var leases = new Leases(context.Deploy, "skep volume confirm");
        await leases.LockVolumesAsync([old.Volume], context.Timeout, cancellation);
        if ((await _store.ReadBothKindsAsync(cancellation)).Storage.GetValueOrDefault(old.Volume) != old)
            throw new CommandException($"another command has changed the record of {old.Source} meanwhile. Try again");
        if (record is { Left: null, Unchecked.Text: null })
            await _store.DeleteStorageAsync(old.Volume, cancellation);
        else if (record != old)
            await _store.WriteAsync(old.Volume, record, cancellation);
        return record;
    }

    /// <exception cref="CommandException">The recorded node has not answered.</exception>
    public async Task<VolumeRecord> ConfirmAsync(
        VolumeRecord old, IReadOnlyList<Types.Node> nodes, CopySurvey survey, CancellationToken cancellation)
    {
        var usable = CopySurvey.NodesOf(old.Volume, nodes).FindAll(node => node.TakesTasks());
        var record = old;
        if (old.Doubt == VolumeDoubt.Unconfirmed)
        {
            var stamp = await NewestStampAsync(old, usable, survey, cancellation);
            if (stamp?.Generation > old.Generation)
                record = old with { NodeId = stamp.NodeId, Hostname = stamp.Hostname, Generation = stamp.Generation, Left = stamp.Left };
            record = record with { Doubt = record.Left is null ? VolumeDoubt.None : VolumeDoubt.Left };
        }
        if (usable.Find(node => record.Unchecked.Names.Contains(node.Description.Hostname)) is { } unaware)
        {
            var stamp = new Stamp(record.Generation, unaware.ID, unaware.Description.Hostname, 0, "", null) { Left = record.Left };
            var helper = survey.HelperOf(await survey.ReadAsync(unaware, record.Volume, cancellation));
            await helper.AskAsync(new HelperRequest.WriteStamp(record.Volume, stamp), cancellation);
            record = record with { Unchecked = default };
        }
        return await WriteAsync(old, record, cancellation);
    }

    /// <summary>A stamp needs no signature here: it can only keep services from starting until the user has decided.</summary>
    private static async Task<Stamp?> NewestStampAsync(
        VolumeRecord record, List<Types.Node> nodes, CopySurvey survey, CancellationToken cancellation)
    {
        var stamps = new List<Stamp?>();
        foreach (var node in nodes.Where(node => record.NodeId.Length == 0 || node.ID == record.NodeId))
        {
            var hasStamps = survey.Has(node, VolumeLabels.GenerationsVolume);
            try
            {
                if (!survey.Lacks(node, VolumeLabels.GenerationsVolume))
                    stamps.Add((await survey.ReadAsync(node, record.Volume, cancellation)).Stamp);
            }
            catch (CommandException) when (!hasStamps && !cancellation.IsCancellationRequested)
            {
                // Where no helper runs, probably none has ever written a stamp.
            }
        }
        return stamps.MaxBy(stamp => stamp?.Generation);
    }
}
