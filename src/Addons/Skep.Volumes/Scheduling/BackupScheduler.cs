using Skep.Planning.Specs;
using Skep.Stacks.Records;
using Skep.View;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;
using Skep.Volumes.Storage;

namespace Skep.Volumes.Scheduling;

/// <summary>
/// Runs the backups and restore tests that services ask for, as the operator's commands would. All its state is in the
/// records, so it may go on at any manager.
/// </summary>
public sealed class BackupScheduler(VolumeContext context, ClusterStorage storage)
{
    private const int MaxRuns = 2;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    /// <summary>A run that takes longer no longer keeps others from starting.</summary>
    private static readonly TimeSpan SlowRun = TimeSpan.FromMinutes(1);

    internal static readonly TimeSpan RunTimeout = TimeSpan.FromHours(12);

    private readonly DockerApi _api = context.Api;
    private readonly BackupOrders _orders = new(context.Deploy);
    private readonly List<Run> _runs = [];

    /// <summary>Volumes whose services it has tried to pin. Some can have no record, such as those of global services.</summary>
    private readonly HashSet<string> _pinned = [];

    public async Task RunAsync(CancellationToken cancellation)
    {
        context.Report($"backups go to {storage.Storage.Address}");
        var socket = new ManagerSocketWatch(context.Clock);
        try
        {
            for (var poller = new Poller(context.Clock) { Interval = PollInterval }; ; await poller.NextAsync(cancellation))
            {
                await TryAsync(() => new PauseRecovery(context).RunAsync(volumes: null, cancellation));
                try
                {
                    await LookAsync(cancellation);
                    socket.NoteSuccess();
                }
                catch (CommandException e)
                {
                    context.Report($"cannot check which backups are due; retrying: {e.Message}");
                    socket.NoteFailure(e);
                }
            }
        }
        finally
        {
            // Cancelled runs start their services again.
            await Task.WhenAny(Task.WhenAll(_runs.Select(run => run.Task)));
        }
    }

    private async Task LookAsync(CancellationToken cancellation)
    {
        foreach (var ended in _runs.FindAll(run => run.Task.IsCompleted))
        {
            _runs.Remove(ended);
            await TryAsync(() => ended.Task);
        }
        var all = await _api.Services.ListAsync(cancellation);
        var owners = new VolumeOwners(all, await BackupRecord.OwnersAsync(_api, cancellation));
        var wishes = all
            .Where(service => VolumeLabels.HasSchedule(service.Spec.Labels))
            .SelectMany(VolumeUse.Volumes, (service, volume) => (volume.Source, service))
            .Where(use => !VolumeUse.IsTemplate(use.Source) && owners.FollowsPolicyOf(use.Source, use.service))
            .ToLookup(use => use.Source, use => use.service);
        var records = await BackupRecord.ListAsync(_api, cancellation);
        var users = all.SelectMany(VolumeUse.Volumes, (service, volume) => (volume.Source, service))
            .ToLookup(use => use.Source, use => use.service);
        foreach (var record in records.Values)
            await FollowPolicyAsync(record, [.. users[record.Volume]], owners, cancellation);
        foreach (var record in records.Values.Where(record => record.State.Due is not null && !wishes.Contains(record.Volume)))
            await record.NoteAsync(_api, cancellation, (VolumeLabels.Due, null), (VolumeLabels.Deadline, null));

        // A run may hang after its backup, such as while it prunes. Then the next one is late.
        foreach (var record in records.Values.Where(record => record.State.Saved >= record.State.Due && IsBusy(record.Volume) && wishes.Contains(record.Volume)))
            await TryAsync(() => NoteDueAsync(record, [.. BackupPolicy.Of([.. wishes[record.Volume]]).Select(one => one.Policy)], cancellation));

        var homes = await MoveRecords.ReadAsync(_api, cancellation);
        var due = new List<DueWork>();
        foreach (var services in wishes.Where(services => !IsBusy(services.Key)))
        {
            await TryAsync(async () =>
            {
                var record = await storage.LocationOf(services.Key, records.GetValueOrDefault(services.Key)).EnsureRecordAsync(_api, cancellation);
                if (await FindDueAsync(record, homes.GetValueOrDefault(services.Key), [.. services], cancellation) is { } work)
                    due.Add(work);
            });
        }
        if (due.Count > 0 && HasRoom)
            await StartAsync([.. due.OrderBy(work => work.Since)], cancellation);
        foreach (var order in (await _orders.ListOpenAsync(cancellation)).TakeWhile(_ => HasRoom))
            await TryAsync(() => StartAsync(order, wishes.Contains, cancellation));
    }

    /// <param name="isScheduled">Whether a volume has x-backup. The managers have checked that against its writer's role.</param>
    private async Task StartAsync(OpenOrder order, Func<string, bool> isScheduled, CancellationToken cancellation)
    {
        if (order.Volumes.Any(IsBusy))
            return;
        var (map, records) =
            (await VolumeMap.ReadAsync(_api, cancellation), await BackupRecord.ListAsync(_api, cancellation));
        List<BackupJob> jobs;
        try
        {
            jobs = order.Volumes.Count > 0 && order.Volumes.All(isScheduled)
                ? [.. order.Volumes.Select(volume => JobOf(volume, map, records)).DistinctBy(job => job.Plan.VolumeNames)]
                : throw new CommandException("cannot make the requested backup of a volume without x-backup. "
                    + "Add x-backup to its service, and deploy");
        }
        catch (CommandException)
        {
            await _orders.NoteAsync(order, BackupOrderState.Failed, [], cancellation);
            throw;
        }
        if (jobs.TrueForAll(CanStart))
            Track(jobs, FulfilAsync(order, jobs, cancellation));
    }

    private async Task FulfilAsync(OpenOrder order, List<BackupJob> jobs, CancellationToken cancellation)
    {
        await _orders.NoteAsync(order, BackupOrderState.Running, [], cancellation);
        // Nobody vouches for the data of another project that shares a volume.
        var isForced = order.Order.IsForced
            && jobs.TrueForAll(job => job.Plan.Users.DistinctBy(user => user.Spec.Stack()).Count() == 1);
        var saved = (await WorkAsync(jobs, isTest: false, isForced, cancellation))
            .Where(result => result.Error is null).SelectMany(result => result.Snapshots).ToDictionary();
        await (order.Volumes.All(saved.ContainsKey)
            ? _orders.NoteAsync(order, BackupOrderState.Succeeded,
                [.. order.Volumes.Select(volume => saved[volume].Id)], cancellation)
            : _orders.NoteAsync(order, BackupOrderState.Failed, [], cancellation));
    }

    /// <exception cref="CommandException">The volume cannot be backed up, or has a wrong label.</exception>
    private BackupJob JobOf(string volume, VolumeMap map, IReadOnlyDictionary<string, BackupRecord> records)
    {
        var plan = map.PlanBackup(volume);
        BackupPolicy.Of(plan.Users);
        return new(plan, [.. plan.Names.Select(name => storage.LocationOf(name, records.GetValueOrDefault(name)))]);
    }

    private bool CanStart(BackupJob job) => !job.Plan.Users.Any(IsChanging) && !job.Plan.Names.Any(IsBusy);

    private void Track(IEnumerable<BackupJob> jobs, Task work) =>
        _runs.Add(new(jobs.SelectMany(job => job.Plan.Names).ToHashSet(), context.Clock.GetTimestamp(), work));

    /// <summary>A rollback may come before the next backup. An update in progress may still be undone.</summary>
    private async Task FollowPolicyAsync(
        BackupRecord record, List<Types.Service> users, VolumeOwners owners, CancellationToken cancellation)
    {
        try
        {
            if (users.Exists(IsChanging))
                return;
            await new VolumeRetention(record, BackupPolicy.Of(users), owners).RememberAsync(_api, cancellation);
            await record.EndUnwantedTestAsync(_api, users.Where(user => owners.FollowsPolicyOf(record.Volume, user)), cancellation);
        }
        catch (CommandException)
        {
            // The next look tries again. A backup reports a wrong label.
        }
    }

    private bool HasRoom => _runs.Count(run => context.Clock.GetElapsedTime(run.Began) < SlowRun) < MaxRuns;

    private bool IsBusy(string volume) => _runs.Exists(run => run.Volumes.Contains(volume));

    /// <param name="home">Null if the volume has no record.</param>
    /// <returns>Null if nothing is due.</returns>
    private async Task<DueWork?> FindDueAsync(
        BackupRecord record, VolumeRecord? home, List<Types.Service> services, CancellationToken cancellation)
    {
        if (services.Exists(IsChanging))
            return null;
        var tasks = await _api.Tasks.ListAsync(cancellation, Filter.Service(services[0].ID), Filter.DesiredRunning);
        var nodes = tasks.Where(task => task.Status.State == TaskState.Running).Select(task => task.NodeID).Distinct().ToList();
        List<BackupPolicy> policies;
        try
        {
            policies = [.. BackupPolicy.Of(services).Select(one => one.Policy)];
            if (services[0].Spec.Mode.Global is not null || nodes.Exists(node => node != home?.NodeId))
                await CheckPlaceAsync(record.Volume, cancellation);
        }
        catch (CommandException e) when (e is not (LeaseBusyException or DockerException))
        {
            // A wrong label or node is met at every look, and reported once.
            if (record.State.Failure is not { } known || !e.Message.ReplaceLineEndings(" ").StartsWith(known.Reason, StringComparison.Ordinal))
                await NoteFailureAsync([record], VolumeLabels.Failure, e.Message, cancellation);
            return null;
        }
        var (backup, verify) = (await NoteDueAsync(record, policies, cancellation), BackupTimes.NextVerify(record, policies));
        // What has waited longer comes first, so neither keeps the other from ever being done.
        return (verify < backup ? verify : backup) is { } since && since <= context.Now ? new(record, verify < backup, since) : null;
    }

    /// <returns>When the next backup is due.</returns>
    private async Task<DateTimeOffset?> NoteDueAsync(BackupRecord record, List<BackupPolicy> policies, CancellationToken cancellation)
    {
        var due = BackupTimes.NextBackup(record, policies);
        if (due != record.State.Due)
            await record.NoteAsync(_api, cancellation, (VolumeLabels.Due, due), (VolumeLabels.Deadline, BackupTimes.Deadline(due, policies, context.Now)));
        return due;
    }

    /// <summary>Pins a service as soon as it asks for backups. A drain before the first one would start it on an empty volume.</summary>
    /// <exception cref="CommandException">The volume cannot be backed up where its services run.</exception>
    private async Task CheckPlaceAsync(string volume, CancellationToken cancellation)
    {
        var plan = (await VolumeMap.ReadAsync(_api, cancellation)).PlanBackup(volume);
        if (plan.Users.Any(IsChanging))
            return;
        BackupRun.CheckPlace(plan);
        if (_pinned.Add(volume))
            await new ServicePlaces(context).PinAsync(plan, cancellation);
    }

    private async Task StartAsync(List<DueWork> due, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(_api, cancellation);
        var records = await BackupRecord.ListAsync(_api, cancellation);
        var jobs = new Dictionary<BackupJob, DueWork>();
        foreach (var work in due.Where(work => !jobs.Keys.Any(job => job.Plan.Names.Contains(work.Record.Volume))))
        {
            try
            {
                if (JobOf(work.Record.Volume, map, records) is var job && CanStart(job))
                    jobs[job] = work;
            }
            catch (CommandException e)
            {
                await NoteFailureAsync([work.Record], work.IsTest ? VolumeLabels.VerifyFailure : VolumeLabels.Failure, e.Message, cancellation);
            }
        }
        bool IsTest(BackupJob job) => jobs[job].IsTest && job.Locations.All(location => location.Record?.State.Saved is not null);
        var tests = jobs.Keys.Where(IsTest).Select(job => (IReadOnlyList<BackupJob>)[job]);
        foreach (var group in VolumeBackup.ByProject(jobs.Keys.Where(job => !IsTest(job))).Concat(tests).TakeWhile(_ => HasRoom))
            Track(group, WorkAsync(group, IsTest(group[0]), isForced: false, cancellation));
    }

    private async Task<IReadOnlyList<BackupResult>> WorkAsync(
        IReadOnlyList<BackupJob> jobs, bool isTest, bool isForced, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(RunTimeout, context.Clock);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            if (isTest)
            {
                context.Report(await new RestoreTest(context).RunAsync(jobs[0], stop.Token));
                return [];
            }
            var results = await new VolumeBackup(context) { IsForced = isForced }.RunAsync(jobs, stop.Token);
            foreach (var result in results)
                context.Report($"{result}");
            return results;
        }
        catch (Exception e) when (e is (CommandException and not LeaseBusyException) or IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            var records = jobs.SelectMany(job => job.Locations).Select(location => location.Record).OfType<BackupRecord>();
            var reason = timeout.IsCancellationRequested ? $"it was not done after {RunTimeout.TotalHours} hours" : e.Message;
            await NoteFailureAsync(records, isTest ? VolumeLabels.VerifyFailure : VolumeLabels.Failure, reason, cancellation);
            return [];
        }
    }

    private static bool IsChanging(Types.Service service) =>
        service.UpdateStatus?.State is "updating" or "rollback_started" || PauseNote.Of(service) is not null;

    private async Task NoteFailureAsync(
        IEnumerable<BackupRecord> records, string label, string reason, CancellationToken cancellation)
    {
        foreach (var record in records)
        {
            context.Report($"{record.Volume}: {reason}");
            await record.NoteAsync(_api, cancellation, (label, new BackupFailure(context.Now, reason)));
        }
    }

    private async Task TryAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (CommandException e)
        {
            context.Report($"{e.Message.TrimEnd('.')}. The backup scheduler keeps running. If this repeats, see: skep status");
        }
    }

    private sealed record DueWork(BackupRecord Record, bool IsTest, DateTimeOffset Since);

    private sealed record Run(IReadOnlySet<string> Volumes, long Began, Task Task);
}
