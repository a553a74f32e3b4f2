using Skep.View;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;
using Skep.Volumes.Storage;

namespace Skep.Volumes.Scheduling;

/// <summary>Makes the backups that services ask for, and tries restores, as the operator's commands would. It remembers nothing: all stands in the records, so it may go on at any manager.</summary>
/// <param name="origin">The id of the storage's secret.</param>
/// <param name="key">Gives each volume its password.</param>
/// <param name="patience">How long a service may take to stop, and to start.</param>
public sealed class BackupScheduler(DockerApi api, VolumeProgram program, BackupStorage storage, string origin, string key, TimeSpan patience, Action<string> log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    /// <summary>One volume must not keep all others waiting for ever.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromHours(12);

    private readonly ServicePause _pause = new(api, patience, log);

    /// <summary>Volumes that were tried once. Some can have no record, such as those of global services.</summary>
    private readonly HashSet<string> _attempted = [];

    public async Task RunAsync(CancellationToken cancellation)
    {
        log($"backups go to {storage.Address}");
        var socket = new ManagerSocketWatch(TimeProvider.System);
        for (; ; await Task.Delay(Pause, cancellation))
        {
            await TryAsync(() => _pause.ContinueAsync(cancellation));
            try
            {
                await LookAsync(cancellation);
                socket.NoteSuccess();
            }
            catch (CommandException e)
            {
                log(e.Message);
                socket.NoteFailure(e);
            }
        }
    }

    private async Task LookAsync(CancellationToken cancellation)
    {
        var wishes = (await api.ListAsync<Types.Service>("/services", cancellation)).Where(service => VolumeLabels.HasSchedule(service.Spec.Labels))
            .SelectMany(VolumeUse.Volumes, (service, volume) => (volume.Source, service)).ToLookup(use => use.Source, use => use.service);
        var records = await BackupRecord.ListAsync(api, cancellation);
        foreach (var record in records.Values.Where(record => record.State.Due is not null && !wishes.Contains(record.Volume)))
            await record.NoteAsync(api, cancellation, (VolumeLabels.Due, null));
        var homes = await MoveRecords.ReadAsync(api, cancellation);
        await TieNewVolumesAsync(wishes.Where(services => !homes.ContainsKey(services.Key)), cancellation);
        foreach (var services in wishes)
        {
            await TryAsync(async () =>
            {
                var record = await RecordAsync(services.Key, records, cancellation);
                // Volumes that are used together were saved with this one.
                if (await ServeAsync(record, homes.GetValueOrDefault(services.Key), services, cancellation))
                    records = await BackupRecord.ListAsync(api, cancellation);
            });
        }
    }

    /// <summary>
    /// Pins a service as soon as it asks for backups. A drain before the first one would start it on an empty volume.
    /// </summary>
    private async Task TieNewVolumesAsync(IEnumerable<IGrouping<string, Types.Service>> wishes, CancellationToken cancellation)
    {
        foreach (var services in wishes.Where(services => !_attempted.Contains(services.Key)))
        {
            var tasks = await api.ListAsync<Types.Task>(
                "/tasks", cancellation, ("service", services.First().ID), ("desired-state", "running"));
            if (!tasks.Any(task => task.Status.State == "running")
                || services.Any(service => service.UpdateStatus?.State is "updating" or "rollback_started"))
                continue;
            _attempted.Add(services.Key);
            await TryAsync(async () => await _pause.TieAsync(
                await MovePlan.ReadAsync(api, services.Key, to: null, isSaved: false, cancellation), cancellation));
        }
    }

    /// <summary>Stock managers ignore records. Backups of an empty or stale copy would push out the good ones.</summary>
    /// <exception cref="CommandException">The service runs on another host than the recorded one.</exception>
    private async Task CheckPlaceAsync(VolumeRecord home, Types.Service service, CancellationToken cancellation)
    {
        var tasks = await api.ListAsync<Types.Task>("/tasks", cancellation, ("service", service.ID), ("desired-state", "running"));
        if (tasks.FirstOrDefault(task => task is { Slot: > 0, Status.State: "running" } && task.NodeID != home.NodeId) is not { } stray)
            return;
        var host = (await api.ReadAsync<Types.Node>($"/nodes/{stray.NodeID}", cancellation)).Description.Hostname;
        // The host may have rejoined, or the volume may have been moved since its record was read.
        if (host == home.Hostname || (await MoveRecords.ReadAsync(api, cancellation)).GetValueOrDefault(home.Volume) != home)
            return;
        throw new CommandException($"{service.Spec.Name} runs on {host}, but its data is on {home.Hostname}. "
            + $"Constrain it to that node, or keep this copy: skep volume forget {home.Volume}");
    }

    /// <param name="home">Null if the volume has no record.</param>
    /// <returns>Whether something was due.</returns>
    private async Task<bool> ServeAsync(
        BackupRecord record, VolumeRecord? home, IEnumerable<Types.Service> services, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Longest);
        var (failure, isUnderstood) = (VolumeLabels.Failure, false);
        try
        {
            var policies = BackupPolicy.Of(services).Select(one => one.Policy).ToList();
            if (home is not null)
                await CheckPlaceAsync(home, services.First(), cancellation);
            isUnderstood = true;
            var due = BackupTimes.NextBackup(record, policies);
            if (due != record.State.Due)
                await record.NoteAsync(api, cancellation, (VolumeLabels.Due, due));
            var verify = BackupTimes.NextVerify(record, policies);
            // What has waited longer comes first, so neither keeps the other from ever being done.
            var verifies = verify < due;
            if (!((verifies ? verify : due) <= DateTimeOffset.UtcNow))
                return false;
            failure = verifies ? VolumeLabels.VerifyFailure : failure;
            await WorkAsync(record.Volume, verifies, limit.Token);
        }
        catch (Exception e) when (e is (CommandException and not Stacks.Records.LeaseBusyException) or IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            var reason = limit.IsCancellationRequested ? $"it was not done after {Longest.TotalHours} hours" : e.Message;
            // A wrong label or node is met at every look, and told once.
            if (!isUnderstood && record.State.Failure is { } told && reason.ReplaceLineEndings(" ").StartsWith(told.Reason, StringComparison.Ordinal))
                return false;
            log($"{record.Volume}: {reason}");
            await record.NoteAsync(api, cancellation, (failure, new BackupFailure(DateTimeOffset.UtcNow, reason)));
        }
        return true;
    }

    private async Task WorkAsync(string volume, bool verifies, CancellationToken cancellation)
    {
        var plan = await MovePlan.ReadAsync(api, volume, to: null, isSaved: false, cancellation);
        if (plan.Services.Any(service => service.Service.UpdateStatus?.State is "updating" or "rollback_started" || PauseNote.Of(service.Service) is not null))
            return;
        var (known, records) = (await BackupRecord.ListAsync(api, cancellation), new List<BackupRecord>());
        foreach (var mount in plan.Volumes)
            records.Add(await RecordAsync(mount.Source, known, cancellation));
        // A service that was started elsewhere would have an empty volume, whose backups would push out the good ones.
        await _pause.TieAsync(plan, cancellation);
        var backups = new VolumeBackups(api, host: null, program, _pause, show: _ => { });
        log(verifies && records.TrueForAll(record => record.State.Saved is not null) ? await backups.VerifyAsync(plan, records, cancellation) : $"{await backups.SaveAsync(plan, records, mayStop: true, cancellation)}");
    }

    private async Task<BackupRecord> RecordAsync(string volume, Dictionary<string, BackupRecord> records, CancellationToken cancellation) =>
        records.TryGetValue(volume, out var record) && record.IsUpToDate(origin) ? record
            : await BackupRecord.MakeAsync(api, volume, storage, Passwords.Of(key, volume), record, origin, cancellation);

    private async Task TryAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (CommandException e)
        {
            log(e.Message);
        }
    }
}
