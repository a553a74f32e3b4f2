using Skep.Stacks.Records;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Generations;

/// <param name="Fault">Why the record is not confirmed; null if it is.</param>
public sealed record Confirmed(VolumeRecord Record, string? Fault);

/// <summary>Compares volume records with the nodes' copies, corrects them, and has the services follow.</summary>
public sealed class VolumeConfirmation(VolumeContext context)
{
    private const string Activity = "skep volume confirm";
    private const int BatchSize = 10;

    private readonly DockerApi _api = context.Api;

    /// <returns>One for each volume that has a record.</returns>
    public async Task<IReadOnlyList<Confirmed>> RunAsync(IEnumerable<string> volumes, CancellationToken cancellation)
    {
        var results = new List<Confirmed>();
        foreach (var batch in volumes.Order(StringComparer.Ordinal).Chunk(BatchSize))
        {
            await using var command = new VolumeCommand(context, Activity);
            await command.BeginAsync(batch.ToHashSet(), cancellation);
            results.AddRange(await RunLockedAsync(batch, command.Token));
        }
        return results;
    }

    /// <summary>Takes the user's word that the recorded copy is the one to use. It needs no helper.</summary>
    public async Task<Confirmed> AcceptAsync(VolumeRecord record, CancellationToken cancellation)
    {
        if (record.Source is not null)
        {
            var chosen = record.Doubt == VolumeDoubt.None ? record : record.LeftFor(null, context.Now);
            return new(await new StorageConfirmation(context).WriteAsync(record, chosen, cancellation), null);
        }
        var isInDoubt = record.Doubt != VolumeDoubt.None;
        var hasFailed = !isInDoubt && record.FirstStart == FirstStart.Failed;
        if ((isInDoubt || hasFailed) && await BackupsOfAsync(record, cancellation) is { } backups)
            await backups.NoteAsync(_api, cancellation, (VolumeLabels.Diverged, "true"), (VolumeLabels.Failure, null));
        // A move back must not take the newer copy for an earlier state of this one.
        var accepted = (isInDoubt ? record.Advance(context.Now) with { Lineage = null } : record) with { Diverged = default };
        if (record.Doubt == VolumeDoubt.Left)
            accepted = accepted.LeftFor(null, context.Now);
        if (hasFailed)
            accepted = accepted with { FirstStart = FirstStart.Passed };
        await WriteAsync(record, CopyVerdict.KeepsRecord(record, accepted) ? accepted : null, cancellation);
        return new(accepted, null);
    }

    private async Task<List<Confirmed>> RunLockedAsync(string[] volumes, CancellationToken cancellation)
    {
        var (records, storage) = await new VolumeRecordStore(_api).ReadBothKindsAsync(cancellation);
        var present = volumes.Select(name => records.GetValueOrDefault(name) ?? storage.GetValueOrDefault(name))
            .OfType<VolumeRecord>().Where(record => record.Source is null || record.OldCopies.Text is null).ToList();
        var nodes = await ConnectedNodesAsync(cancellation);
        await using var survey = await CopySurvey.StartAsync(
            context, [.. volumes.Where(records.ContainsKey), VolumeLabels.GenerationsVolume], nodes,
            (volume, node) => records.GetValueOrDefault(volume) is { } record && IsNamed(record, node), cancellation);
        var results = new List<Confirmed>();
        foreach (var record in present)
        {
            try
            {
                var confirmed = await (record.Source is null
                    ? ConfirmAsync(record, nodes, survey, cancellation)
                    : new StorageConfirmation(context).ConfirmAsync(record, nodes, survey, cancellation));
                results.Add(new(confirmed, FaultOf(confirmed, nodes)));
            }
            catch (CommandException e) when (!cancellation.IsCancellationRequested)
            {
                var now = (await MoveRecords.ReadAsync(_api, cancellation)).GetValueOrDefault(record.Volume, record);
                var remedy = now.Doubt == VolumeDoubt.None ? ""
                    : $". To continue with {now.Source ?? $"the copy on {now.Hostname}"} as it is: {Activity} {record.Volume} --force";
                results.Add(new(now,
                    $"cannot confirm which copy of {record.Source ?? record.Volume} is current: {e.Message.TrimEnd('.')}{remedy}"));
            }
        }
        return results;
    }

    /// <summary>After a restore, the node with the newest copy may be the last one to reconnect.</summary>
    private async Task<IReadOnlyList<Types.Node>> ConnectedNodesAsync(CancellationToken cancellation)
    {
        for (var poller = new Poller(context.Clock, context.Timeout); ; await poller.NextAsync(cancellation))
        {
            var nodes = await _api.Nodes.ListAsync(cancellation);
            var awaited = nodes.FirstOrDefault(node =>
                node is { Status.State: NodeState.Unknown or NodeState.Disconnected, Description.Hostname.Length: > 0 });
            if (awaited is null || poller.HasTimedOut)
                return nodes;
            context.Show($"waiting until {awaited.Description.Hostname} has reconnected, or is down");
        }
    }

    private static bool IsNamed(VolumeRecord record, Types.Node node) => node.ID == record.NodeId
        || record.Unchecked.Names.Concat(record.Diverged.Names).Contains(node.Description.Hostname);

    private static string? FaultOf(VolumeRecord record, IReadOnlyList<Types.Node> nodes)
    {
        var node = nodes.FirstOrDefault(node => node.ID == record.NodeId);
        return record.Source is not null || node?.TakesTasks() == true ? DoubtText.Of(record)?.ToString()
            : $"{record.Volume} is on {record.Hostname}, which is {Planning.ClusterFacts.WhyUnavailable(node) ?? "drained"}. "
                + $"Bring the node back, or if it is lost for good: skep node recover {record.Hostname}";
    }

    private async Task<VolumeRecord> ConfirmAsync(
        VolumeRecord record, IReadOnlyList<Types.Node> nodes, CopySurvey survey, CancellationToken cancellation)
    {
        var volume = record.Volume;
        var suspects = record.Doubt == VolumeDoubt.None ? [] : CopySurvey.NodesOf(volume, nodes).ToHashSet();
        var candidates = nodes
            .Where(node => IsNamed(record, node) || node.Description.Hostname == record.Hostname || suspects.Contains(node))
            .Where(node => node.ID == record.NodeId || !survey.Lacks(node, volume))
            .ToLookup(node => node.TakesTasks());
        var asked = candidates[true].ToList();

        // No helper has ever been beside the only copy, so nothing can have moved it.
        var isUntouched = record is { IsStamped: false, Left: null } && asked is [var only] && only.ID == record.NodeId
            && survey.Lacks(only, VolumeLabels.GenerationsVolume);
        var copies = isUntouched ? [] : await AskAsync(record, asked, survey, cancellation);
        var without = nodes.Where(node => survey.Lacks(node, volume)).Select(node => node.Description.Hostname).ToList();
        var verdict = record with { Diverged = record.Diverged.Without(without) };
        verdict = isUntouched
            ? verdict with { Doubt = VolumeDoubt.None }
            : CopyVerdict.Of(verdict, copies, id => nodes.All(node => node.ID != id));

        if (verdict.Doubt == VolumeDoubt.None && asked.Exists(node => node.ID == verdict.NodeId))
        {
            var silent = candidates[false].Select(node => node.Description.Hostname).Where(_ => record.Doubt != VolumeDoubt.None);
            verdict = verdict with { Unchecked = verdict.Unchecked.With(silent).Without([.. without, verdict.Hostname]) };
            if (!isUntouched)
                verdict = await AdoptAsync(verdict, copies, survey, cancellation);
        }
        if (record.Doubt is VolumeDoubt.Unconfirmed or VolumeDoubt.Left && verdict is { Doubt: VolumeDoubt.None, Left: { } left }
            && (await UsersOfAsync(record, cancellation)).SelectMany(VolumeUse.Volumes)
                .Any(mount => mount.Source == volume && left.IsUndoneBy(mount)))
            verdict = verdict with { Doubt = VolumeDoubt.Left };
        await WriteAsync(record, CopyVerdict.KeepsRecord(record, verdict) ? verdict : null, cancellation);
        return verdict;
    }

    /// <exception cref="CommandException">
    /// A node has not answered. The record has followed the other answers, so that the user accepts the best known copy.
    /// </exception>
    private async Task<List<NodeCopy>> AskAsync(
        VolumeRecord record, List<Types.Node> nodes, CopySurvey survey, CancellationToken cancellation)
    {
        var (copies, failure) = (new List<NodeCopy>(), default(CommandException));
        foreach (var node in nodes)
        {
            try
            {
                copies.Add(await survey.ReadAsync(node, record.Volume, cancellation));
            }
            catch (CommandException e)
            {
                failure ??= e;
            }
        }
        if (failure is null)
            return copies;
        if (record.Doubt == VolumeDoubt.Unconfirmed && CopyVerdict.FollowNewest(record, copies) is var newer && newer != record)
            await WriteAsync(record, newer, cancellation);
        throw failure;
    }

    /// <summary>Tells the state what has happened to the current copy, and the nodes which one that is.</summary>
    private async Task<VolumeRecord> AdoptAsync(
        VolumeRecord record, List<NodeCopy> copies, CopySurvey survey, CancellationToken cancellation)
    {
        var own = copies.First(copy => copy.Node.ID == record.NodeId);
        var isReplaced = own.Stamp?.Replaced > record.Replaced;
        if (isReplaced)
        {
            record = record with { Replaced = own.Stamp!.Replaced };
            await new ProjectJobs(context).MakeDueAsync(await UsersOfAsync(record, cancellation), _ => null, cancellation);
        }
        var backups = await BackupsOfAsync(record, cancellation);
        if (own.Stamp is { Fingerprint: null, DirectoryId: [_, ..] stamped } && backups is not null
            && (isReplaced || !backups.Sources.Contains(stamped)))
            await backups.AddSourceAsync(_api, stamped, hasDiverged: isReplaced, cancellation);
        if (!record.IsStamped)
        {
            // A stamp must not make a directory that was created again pass for the volume of the backups.
            string?[] known = [own.Stamp?.DirectoryId, Lineage.Of(record)?.Target, .. backups?.Sources ?? []];
            var vouched = known.Contains(own.Report?.DirectoryId) ? own : own with { Report = null };
            record = await Stamping.WriteAsync(record.Advance(context.Now), vouched, survey.HelperOf(own), cancellation);
        }
        foreach (var other in copies.FindAll(copy => record.Unchecked.Names.Contains(copy.Hostname)))
        {
            record = other.Stamp?.Fingerprint is not null && other.Stamp.NodeId == record.NodeId
                ? record with { Unchecked = record.Unchecked.Without(other.Hostname) }
                : await Stamping.WriteAsync(record, other, survey.HelperOf(other), cancellation);
        }
        return record;
    }

    /// <summary>The services follow first, so that an interrupted command leaves the record in doubt.</summary>
    private async Task WriteAsync(VolumeRecord old, VolumeRecord? record, CancellationToken cancellation)
    {
        if (record == old)
            return;
        await using var leases = new Leases(context.Deploy, Activity);
        await leases.LockVolumesAsync([old.Volume], context.Timeout, cancellation);
        if ((await MoveRecords.ReadAsync(_api, cancellation)).GetValueOrDefault(old.Volume) != old)
            throw new CommandException($"another command has changed the record of {old.Volume} meanwhile. Try again");
        if (record is not null && record.NodeId != old.NodeId)
        {
            context.Report($"the current copy of {record.Volume} is on {record.Hostname}, "
                + "and its services are now pinned to that node");
            var users = await UsersOfAsync(record, cancellation);
            await new ProjectJobs(context).HoldAsync(users, cancellation);
            foreach (var service in users.Where(service => PauseRecovery.IsPinnedElsewhere(service, record)))
            {
                var constraints = MovePlan.ConstraintsOn(record.NodeId, service.Spec.TaskTemplate.Placement!.Constraints!);
                await new ServicePlaces(context).PlaceAsync(service.ID, constraints, cancellation);
            }
        }
        await new VolumeRecordStore(_api, context.Deploy.NewId).WriteAsync(old.Volume, record, cancellation);
    }

    private async Task<List<Types.Service>> UsersOfAsync(VolumeRecord record, CancellationToken cancellation) =>
    [
        .. (await _api.Services.ListAsync(cancellation))
            .Where(service => VolumeUse.Volumes(service).Any(mount => mount.Source == record.Volume)),
    ];

    private async Task<BackupRecord?> BackupsOfAsync(VolumeRecord record, CancellationToken cancellation) =>
        (await BackupRecord.ListAsync(_api, cancellation)).GetValueOrDefault(record.Volume);
}
