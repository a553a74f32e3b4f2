using Skep.Client;
using Skep.Planning;
using Skep.Stacks.Engine;
using Skep.Volumes;
using Skep.Volumes.ClusterBackups;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Operations.Data;

/// <param name="Volumes">Empty for all that have backup storage.</param>
public sealed record BackupRequest(IReadOnlyList<string> Volumes)
{
    /// <summary>All its volumes are backed up at one moment, or none.</summary>
    public string? Project { get; init; }

    /// <summary>Null for the one that each volume has.</summary>
    public StorageChoice? Storage { get; init; }

    /// <summary>Gets the credentials for restoring without the cluster.</summary>
    public string? KeyFile { get; init; }

    public bool StopsServices { get; init; } = true;

    /// <inheritdoc cref="VolumeBackup.IsForced"/>
    public bool IsForced { get; init; }
}

/// <summary>Backs volumes up, and tests their backups.</summary>
public static class VolumeBackups
{
    public static async Task BackUpAsync(VolumeSession session, BackupRequest request, CancellationToken cancellation)
    {
        if (request is { IsForced: true, Volumes: [], Project: null })
            throw new CommandException("--force needs the name of a volume or project");
        if (await session.Api.PermitAsync(cancellation) is { IsConfined: true } permit)
        {
            await OrderedBackups.RunAsync(session, request, permit, cancellation);
            return;
        }
        var storage = request.Storage is null ? null : await request.Storage.ReadAsync(session.Operation, session.Api, cancellation);
        var plans = await PlansAsync(session, request.Volumes, request.Project, cancellation);
        if (plans.Count == 0 || (request.Project is not null && session.HasFailed))
            return;
        var known = await BackupRecord.ListAsync(session.Api, cancellation);
        var names = plans.SelectMany(plan => plan.Names).ToList();
        if (storage is null && !await ClusterStorage.ExistsAsync(session.Api, cancellation)
            && names.Find(name => !known.ContainsKey(name)) is { } without)
        {
            throw new CommandException($"{without} has no backups yet: specify the storage with --to, "
                + "or run 'skep volume enable-backups'. "
                + $"For instance: skep volume backup {without} --to s3:https://s3.example.com/backups");
        }
        bool IsReplaced(BackupRecord? record) =>
            record is not null && storage is not null && record.State.Repository != storage.PlaceOf(record.Volume);
        foreach (var plan in plans)
            Show(session, plan, request.StopsServices && VolumeBackup.Stops(plan),
                plan.Names.Select(known.GetValueOrDefault).Where(IsReplaced));
        if (!session.Proceed(plans))
            return;

        void KeepKey(BackupLocation location)
        {
            if (request.KeyFile is { } file)
                KeyFile.Ensure(file, $"# {location.Volume}\n{location.Settings}");
            else if (!known.ContainsKey(location.Volume))
                session.Report(
                    $"warning: only the cluster has the password of {location.Place}. "
                    + "To keep a copy of the password, add --key-file FILE");
        }
        var locations = storage is null
            ? await ClusterStorage.LocateAsync(session.Context, names, cancellation)
            : await LocateAsync(session, storage, plans, KeepKey, cancellation);
        var backup = new VolumeBackup(session.Context)
        {
            MayStop = request.StopsServices,
            IsForced = request.IsForced,
            IsAllOrNothing = request.Project is not null,
        };
        var jobs = plans.Select(plan => new BackupJob(plan, [.. plan.Names.Select(name => locations[name])]));
        await session.EachAsync(request.Project is null ? VolumeBackup.ByProject(jobs) : [[.. jobs]], async together =>
        {
            foreach (var result in await backup.RunAsync(together, cancellation))
                Record(session, result);
        }, together => string.Join(", ", together.Select(job => job.Plan.VolumeNames)));
    }

    /// <param name="volumes">Empty for all that have backup storage.</param>
    public static async Task VerifyAsync(VolumeSession session, IReadOnlyList<string> volumes, CancellationToken cancellation) =>
        await session.EachAsync(await PlansAsync(session, volumes, project: null, cancellation), async plan =>
        {
            if (!session.Proceed([plan], asks: false))
            {
                session.Report($"verify  {plan.VolumeNames}");
                return;
            }
            var locations = await ClusterStorage.LocateAsync(session.Context, [.. plan.Names], cancellation);
            if (plan.Names.FirstOrDefault(name => !locations.ContainsKey(name)) is { } unsaved)
                throw new CommandException($"{unsaved} has no backup. See: skep volume ls");
            session.Report(await new RestoreTest(session.Context).RunAsync(new(plan, [.. locations.Values]), cancellation));
            session.Record(new VolumeResult.Verified(plan));
        }, plan => plan.VolumeNames);

    /// <summary>The program of the backup scheduler. It runs until it is cancelled.</summary>
    /// <param name="origin">The ID of the storage's secret.</param>
    public static async Task ScheduleAsync(VolumeSession session, string origin, CancellationToken cancellation)
    {
        var program = await session.ResticProgramAsync(cancellation) with { IsInside = true };
        var storage = BackupStorage.Read(await File.ReadAllTextAsync(SchedulerService.StoragePath, cancellation));
        var place = new ClusterStorage(storage, origin, await File.ReadAllTextAsync(SchedulerService.KeyPath, cancellation));
        var deploy = session.Context.Deploy with { Progress = new LogProgress(session.Operation), User = "the scheduler" };
        var context = session.ContextWith(program) with { Deploy = deploy };
        // The failure of one ends the other, and so the container.
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] loops = [new BackupScheduler(context, place).RunAsync(both.Token),
            new ClusterBackupSchedule(context, place).RunAsync(both.Token)];
        await Task.WhenAny(loops);
        await both.CancelAsync();
        await Task.WhenAll(loops);
    }

    /// <summary>How a list of snapshots marks this one.</summary>
    public static string NoteOf(Snapshot snapshot, IReadOnlySet<Snapshot> guarded) => !snapshot.IsComplete ? "incomplete"
        : snapshot.Origin != SnapshotOrigin.Own ? "another cluster's" : guarded.Contains(snapshot) ? "protected" : "";

    private static async Task<Dictionary<string, BackupLocation>> LocateAsync(
        VolumeSession session, BackupStorage storage, List<MovePlan> plans, Action<BackupLocation> keepKey,
            CancellationToken cancellation)
    {
        await session.PrepareStorageAsync(await session.ResticProgramAsync(cancellation), storage, cancellation);
        var own = new List<BackupLocation>();
        foreach (var plan in plans)
            own.AddRange(await new OwnStorage(session.Context, storage).LocateAsync(plan, keepKey, cancellation));
        return own.ToDictionary(location => location.Volume);
    }

    private static void Record(VolumeSession session, BackupResult result)
    {
        if (result.Error is not null)
        {
            session.Fail($"{result}");
            return;
        }
        session.Report($"{result}");
        session.Record(new VolumeResult.BackedUp(result));
    }

    /// <param name="replaced">The records that another storage replaces.</param>
    private static void Show(VolumeSession session, MovePlan plan, bool stops, IEnumerable<BackupRecord?> replaced)
    {
        if (stops)
            session.ReportNotes(plan);
        foreach (var former in replaced.OfType<BackupRecord>().Where(record => record.State.Saved is not null))
            session.Report($"note: the backups of {former.Volume} in {former.State.Repository} stay there. "
                + "To use them, give that storage with --to again");
        session.Report($"back up  {plan.VolumeNames}  on {plan.From.Description.Hostname}");
        if (stops)
            session.Report($"stop  {plan.ServiceNames}  for the final sync, then restart it");
    }

    private static async Task<List<MovePlan>> PlansAsync(
        VolumeSession session, IReadOnlyList<string> names, string? project, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(session.Api, cancellation);
        if (project is not null)
        {
            names = names is [_, ..] ? throw new CommandException("name either volumes or a project") : [.. map.VolumesOf(project)];
            var (mounted, owners) = (map.MountedBy(project).ToList(), map.Owners);
            if (mounted.Count == 0)
            {
                mounted = await ReleasedVolumesAsync(session, project, map, cancellation);
                names = [.. mounted.Where(volume => (owners.Of(volume) ?? project) == project)];
            }
            foreach (var volume in mounted.Except(names))
                session.Report($"note: {volume} {VolumeOwners.Describe(owners.Of(volume))}, so it is backed up only if you name it");
            if (names.Count == 0)
                throw new CommandException($"no service of a project {project} has a named volume of its own. See: skep volume ls");
        }
        else if (names.Count == 0)
        {
            var used = map.Services.SelectMany(VolumeUse.Volumes).Select(volume => volume.Source).ToHashSet();
            var records = await BackupRecord.ListAsync(session.Api, cancellation);
            foreach (var record in records.Values.Where(record => !used.Contains(record.Volume)))
                session.Report($"note: skipping {record.Volume}, which no service uses. If it still exists, name it to back it up");
            var scheduled = await ClusterStorage.ExistsAsync(session.Api, cancellation) ? VolumeUse.Scheduled(map.Services) : [];
            names = [.. records.Keys.Where(used.Contains).Union(scheduled).Order(StringComparer.Ordinal)];
        }
        if (names.Count == 0)
            throw new CommandException("no volume has backup storage yet. Run 'skep volume enable-backups' and add "
                + "x-backup to a service, or run: skep volume backup VOLUME --to STORAGE");
        var plans = new List<MovePlan>();
        await session.EachAsync(names.Where(name => !plans.Exists(plan => plan.Names.Contains(name))), name =>
        {
            var plan = map.PlanBackup(name);
            // One wrong label leaves out one service.
            BackupPolicy.Of(plan.Users);
            plans.Add(plan);
            return Task.CompletedTask;
        });
        return plans;
    }

    /// <summary>After skep down, the last release says which volumes a project has, and their records where they are.</summary>
    private static async Task<List<string>> ReleasedVolumesAsync(
        VolumeSession session, string project, VolumeMap map, CancellationToken cancellation)
    {
        var history = await new DeployEngine(session.Context.Deploy).ReleasesAsync(project, cancellation);
        var volumes = ((history.Current ?? history.Latest)?.Content?.Services ?? []).Select(service => service.Spec)
            .SelectMany(Docker.SavedFolder.WithVolumes).Select(mount => mount.Source).Distinct().ToLookup(map.Records.ContainsKey);
        foreach (var volume in volumes[false])
            session.Report($"warning: {volume} is skipped. "
                + $"Skep has no record of its node, so it can be backed up only while {project} is deployed");
        return [.. volumes[true].Order(StringComparer.Ordinal)];
    }

    /// <summary>The scheduler's log has what was done, and no progress.</summary>
    private sealed class LogProgress(OperationContext context) : IDeployProgress
    {
        public void Planned(DeployPlan plan) => Report($"deploying {plan.Project}");

        public void Report(string line) => context.Report(line);

        public void Waiting(string line)
        {
        }
    }
}
