using Skep.Client;
using Skep.Docker;
using Skep.Stacks.Records;
using Skep.Volumes.Generations;

namespace Skep.Operations.Data;

/// <summary>skep volume confirm.</summary>
public static class VolumeConfirmations
{
    /// <param name="volumes">Empty for all that have a record.</param>
    /// <param name="isForced">Whether the recorded copies are accepted without asking the nodes.</param>
    public static async Task RunAsync(VolumeSession session, IReadOnlyList<string> volumes, bool isForced, CancellationToken cancellation)
    {
        if (isForced && volumes.Count == 0)
            throw new CommandException("--force needs the name of a volume");
        var (local, storage) = await new VolumeRecordStore(session.Api).ReadBothKindsAsync(cancellation);
        // A storage record has nothing to confirm once the nodes know what it says.
        var all = local.Concat(storage.Where(one => one.Value.Doubt != VolumeDoubt.None || one.Value.Unchecked.Text is not null))
            .DistinctBy(one => one.Key).ToDictionary();
        foreach (var volume in volumes.Except(all.Keys).Except(storage.Keys))
            session.Fail($"Skep has no record of which node has the volume {volume}. See: skep volume ls");
        var records = all.Values.Where(record => volumes.Count == 0 || volumes.Contains(record.Volume))
            .Where(record => RecordLabels.IsPlainName(record.Volume)).OrderBy(record => record.Volume, StringComparer.Ordinal).ToList();
        foreach (var record in isForced || session.IsDryRun ? records : [])
            session.Report(isForced ? AcceptanceOf(record) : $"confirm  {record.Source ?? record.Volume}  {PlaceOf(record)}");
        if (records.Count == 0 && !session.HasFailed)
            session.Report("Skep has not recorded the node of any volume: nothing to do");
        if (records.Count == 0 || !session.Proceed([], asks: isForced))
            return;

        var confirmation = new VolumeConfirmation(session.Context);
        if (isForced)
        {
            await session.EachAsync(records, async record => Record(session, await confirmation.AcceptAsync(record, cancellation)));
            return;
        }
        foreach (var result in await confirmation.RunAsync(records.Select(record => record.Volume), cancellation))
            Record(session, result);
    }

    private static string PlaceOf(VolumeRecord record) => record.Hostname.Length > 0 ? $"on {record.Hostname}" : "on all nodes";

    private static string AcceptanceOf(VolumeRecord record) => $"accept  {record.Source ?? record.Volume}  "
        + $"{(record.IsMissing ? "as an EMPTY volume" : "as it is")} {PlaceOf(record)}, "
        + "without any writes that only another copy or a backup has. Nothing is deleted";

    private static void Record(VolumeSession session, Confirmed result)
    {
        var record = result.Record;
        session.Record(new VolumeResult.Confirmed(record, result.Fault is null));
        if (result.Fault is not null)
        {
            // skep status shows the error of the leader's run, which is one line.
            if (session.HasFailed)
                session.Report($"error: {result.Fault}");
            else
                session.Fail(result.Fault);
            return;
        }
        session.Report(record.Left is { } left ? $"{record.Source ?? record.Volume} was left for {left.Successor}"
            : record.Source is { } source ? $"{source} has the current data"
            : $"{record.Volume} has its current data on {record.Hostname}");
        foreach (var host in record.Diverged.Names)
            session.Report($"warning: {host} has another copy of {record.Volume}, which may have writes of its own. See: skep status");
    }
}
