using Skep.Planning.Specs;
using Skep.Stacks.Records;
using Skep.View;
using Skep.Volumes.Generations;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Restoring;

/// <summary>Deletes one copy of a volume's data that the user has named: a directory, a kept copy or a snapshot.</summary>
/// <param name="approve">Gets what will be deleted, and returns false to leave it.</param>
public sealed class CopyRemoval(VolumeContext context, Func<string, bool> approve)
{
    /// <summary>Removes a volume from a node. If that was its current copy, the record goes too.</summary>
    /// <param name="node">Null for that of the current copy.</param>
    /// <returns>The node's hostname.</returns>
    /// <exception cref="CommandException">A service uses that copy, or there is none.</exception>
    public async Task<string> RemoveVolumeAsync(string volume, string? node, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(context.Api, cancellation);
        var saved = (await BackupRecord.ListAsync(context.Api, cancellation)).GetValueOrDefault(volume)?.State.Saved;
        var backups = saved is { } time ? $"Its backups stay; the newest is from {Snapshot.Format(time)}" : "It has no backup";
        var record = map.Records.GetValueOrDefault(volume);
        if (node is null && record is { IsReplicated: true })
            return await RemoveReplicatedAsync(record, map, backups, cancellation);
        var (place, isCurrent) = Locate(volume, node, map);
        var name = place.Description.Hostname;
        var risk = isCurrent ? $", which has its current data. {backups}" : map.NodeOf(volume) switch
        {
            _ when record is { Doubt: not VolumeDoubt.None } => $", which may be newer than the copy on {record.Hostname}. {backups}",
            null => $", which may have its only copy. {backups}",
            { Status.State: NodeState.Ready } home => $". Its current data stays on {home.Description.Hostname}",
            var home => $", which may have its last copy, since {home.Description.Hostname} is {home.Status.State.Name()}. {backups}",
        };
        // A remembered copy blocks deployments until this command has run, even if it was deleted by hand.
        var store = new VolumeRecordStore(context.Api);
        var mayBeGone = isCurrent || (await store.ReadOldCopiesAsync(volume, cancellation)).Names.Contains(name);
        if (!isCurrent)
            risk += $". {Describe(await ReadAsync(volume, place, mayBeGone, cancellation), record)}";
        if (!approve($"DELETE  {volume}  on {name}{risk}"))
            return name;

        await using var leases = new Leases(context.Deploy, "skep volume rm");
        await leases.LockDataAsync([volume], context.Timeout, cancellation);
        await leases.LockVolumesAsync([volume], context.Timeout, cancellation);
        await using var renewal = leases.Renew(cancellation);
        var locked = renewal.Token;
        if (Locate(volume, place.ID, await VolumeMap.ReadAsync(context.Api, locked)).IsCurrent != isCurrent)
            throw new CommandException($"{volume} has moved meanwhile, so nothing was deleted. See: skep volume ls");
        await context.Helpers.RemoveAsync([volume], locked);
        if (isCurrent)
            await new OldCopyRecords(context).RememberAsync(record!, map.Nodes, locked);
        await using var helper = await Helper.StartAsync(context, new(place) { HasEngine = true }, locked);
        if (!await helper.AskAsync(new RemoveVolume(volume), locked) && !mayBeGone)
            throw new CommandException($"{name} has no volume {volume}. See: skep volume ls");
        if (isCurrent)
            await store.WriteAsync(volume, record: null, locked);
        else
            await store.ForgetOldCopyAsync(volume, name, locked);
        await new MoveRecords(context).UpdateAsync(
            [volume], other => other with { Diverged = other.Diverged.Without(name), OldCopies = other.OldCopies.Without(name) });
        return name;
    }

    /// <param name="id">That of a snapshot, or the name of a kept copy.</param>
    /// <param name="node">Has the kept copy; null for the volume's node.</param>
    /// <returns>The hostname of the node that did it.</returns>
    public async Task<string> RemoveSnapshotAsync(string volume, string id, string? node, CancellationToken cancellation)
    {
        var (browser, place) = await BackupBrowser.OpenAsync(context, volume, node, cancellation, hasRepository: !KeptCopy.IsName(id));
        await using var _ = browser;
        var name = place.Description.Hostname;
        var (line, request) = KeptCopy.IsName(id) ? await FindKeptAsync() : await FindSnapshotAsync();
        if (!approve($"DELETE  {line}"))
            return name;
        await using var leases = new Leases(context.Deploy, "skep volume rm");
        await leases.LockDataAsync([volume], context.Timeout, cancellation);
        await using var renewal = leases.Renew(cancellation);
        await browser.Helper.AskAsync(request, renewal.Token, $"deleting {id}");
        if (request is Forget && (await BackupRecord.ListAsync(context.Api, cancellation)).GetValueOrDefault(volume) is { } record)
        {
            var newest = (await browser.ReadAsync(volume, cancellation)).Newest;
            if (!(record.State.Saved - newest?.Time < TimeSpan.FromSeconds(1)))
                await record.NoteAsync(context.Api, cancellation, (VolumeLabels.Opened, "true"),
                    (VolumeLabels.Saved, newest?.Time), (VolumeLabels.Verified, null));
        }
        return name;

        async Task<(string, HelperRequest<Done>)> FindKeptAsync() =>
            (await browser.KeptAsync(cancellation)).FirstOrDefault(copy => (copy.Volume, copy.Name) == (volume, id)) is { } kept
                ? ($"{id}  of {volume} on {name} ({Quantities.Size(kept.Size)})", new RemoveKept(volume, id))
                : throw new CommandException($"{name} has no copy {id} of {volume}. Name its node with --node. See: skep volume ls");

        async Task<(string, HelperRequest<Done>)> FindSnapshotAsync()
        {
            var snapshots = (await browser.ReadAsync(volume, cancellation)).Snapshots;
            var snapshot = SnapshotChoice.Find(id, volume, snapshots);
            var only = snapshots.Count == 1 ? ", its only backup"
                : Retention.Protected(snapshots).Contains(snapshot) ? ", which is protected: later ones may lack its data"
                : "";
            return ($"snapshot {snapshot.ShortId}  of {volume} from {Snapshot.Format(snapshot.Time)}{only}",
                new Forget(volume, [snapshot.Id], Prunes: true));
        }
    }

    /// <summary>Whether a copy that is not the current one has writes of its own.</summary>
    internal static string Describe(NodeCopy copy, VolumeRecord? record) => copy switch
    {
        { Report: null or { IsEmpty: true } } => "This copy is empty",
        { Report.IsIncomplete: true } => "This copy is incomplete",
        { WasLeft: false } =>
            $"This copy was last changed {Snapshot.Format(copy.Report.Changed)}, and may have data that exists nowhere else",
        { IsAsLeft: false } =>
            "This copy HAS CHANGED since its services stopped using it, "
            + $"last at {Snapshot.Format(copy.Report.Changed)}. Those changes exist nowhere else",
        { Report.Mark: { } mark } when mark.Lineage == Lineage.Of(record)?.Name =>
            "This copy has not changed since the volume was moved away",
        _ when record is null => "This copy has not changed since its services stopped using it, and may be the only one",
        _ => $"This copy has not changed since {Snapshot.Format(copy.Report.Changed)}, but a recovery, "
            + "restore or 'skep volume use' has left it behind, so it may have writes that exist nowhere else",
    };

    /// <exception cref="CommandException">That copy must not be removed, or cannot be.</exception>
    internal static (Types.Node Node, bool IsCurrent) Locate(string volume, string? node, VolumeMap map)
    {
        if (SavedFolder.Parse(volume) is { } folder)
            throw new CommandException($"{volume} is the host folder {folder.Path}, and Skep never deletes host folders. "
                + "Delete it on its node yourself. To delete a backup or a kept copy, add --snapshot");
        var record = map.Records.GetValueOrDefault(volume);
        var place = node is not null ? MovePlan.Find(node, map.Nodes)
            : map.NodeOf(volume) ?? throw new CommandException($"name the node that has {volume} with --node. See: skep volume ls");
        // A host that has rejoined has the current copy under its former ID.
        var isCurrent = record is not null && (record.NodeId == place.ID || record.Hostname == place.Description.Hostname);
        if (isCurrent && record!.IsReplicated)
            throw new CommandException($"{volume} is replicated, so its copies are deleted together. Leave out --node");
        var users = VolumeUse.Of(map.Services, map.Tasks, map.Nodes, map.Records)
            .Where(use => VolumeUse.Matches(use.Volume, volume) && (isCurrent || use.Node == place.ID || use.Node.Length == 0));
        if (users.SelectMany(use => use.Services).FirstOrDefault() is { } user)
        {
            throw new CommandException($"{user.Spec.Name} uses {volume} on {place.Description.Hostname}. "
                + "Remove the service first, or name the node of an old copy with --node");
        }
        if (volume == VolumeLabels.GenerationsVolume)
            throw new CommandException(
                $"{volume} cannot be deleted: Skep stores in it which copies of the node's volumes are current");
        if (volume is VolumeLabels.KeptVolume or VolumeLabels.StorageVolume)
            throw new CommandException($"{volume} holds copies of other volumes. Delete them one by one, with --snapshot");
        return place.TakesTasks() ? (place, isCurrent)
            : throw new CommandException($"{place.Description.Hostname} is not ready and active, "
                + $"so skep cannot delete the volume. Run on that node: docker volume rm {volume}");
    }

    private async Task<string> RemoveReplicatedAsync(VolumeRecord record, VolumeMap map, string backups, CancellationToken cancellation)
    {
        var volume = record.Volume;
        if (map.Services.FirstOrDefault(service => service.Spec.Stack() != VolumeLabels.Stack
            && service.Spec.MountedData().Contains(volume)) is { } user)
            throw new CommandException($"{user.Spec.Name} uses {volume}. Remove the service first");
        var hosts = $"{record.Hostname} and {(await context.Api.Replicas.StatusAsync(volume, cancellation))?.Standby}";
        if (!approve($"DELETE  {volume}  on {hosts}, which have its current data. {backups}"))
            return record.Hostname;
        await using var leases = new Leases(context.Deploy, "skep volume rm");
        await leases.LockDataAsync([volume], context.Timeout, cancellation);
        await leases.LockVolumesAsync([volume], context.Timeout, cancellation);
        if (await context.Api.Replicas.StatusAsync(volume, cancellation) is null)
            throw new CommandException($"{volume} is no longer replicated, so nothing was deleted. See: skep volume ls");
        await new OldCopyRecords(context).RememberAsync(record, map.Nodes, cancellation);
        await context.Api.Replicas.DiscardAsync(volume, cancellation);
        await new VolumeRecordStore(context.Api).WriteAsync(volume, record: null, cancellation);
        return record.Hostname;
    }

    private async Task<NodeCopy> ReadAsync(string volume, Types.Node node, bool mayBeGone, CancellationToken cancellation)
    {
        await using var survey = await CopySurvey.StartAsync(context, [volume], [node], (_, _) => true, cancellation);
        return survey.Lacks(node, volume) && !mayBeGone
            ? throw new CommandException($"{node.Description.Hostname} has no volume {volume}. See: skep volume ls")
            : await survey.ReadAsync(node, volume, cancellation);
    }
}
