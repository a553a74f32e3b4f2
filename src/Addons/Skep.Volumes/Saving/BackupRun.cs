using Skep.Planning.Releases;
using Skep.Stacks.Records;
using Skep.View;
using Skep.Volumes.Generations;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Saving;

/// <summary>The steps of one <see cref="BackupJob"/>, on its node.</summary>
internal sealed class BackupRun(
    VolumeContext context, MovePlan plan, IReadOnlyList<BackupRecord> records, bool stops, bool isForced)
{
    /// <summary>Pruning reads the whole index, and may rewrite data. A little less than a day suits daily backups.</summary>
    private static readonly TimeSpan PruneInterval = TimeSpan.FromHours(20);

    private readonly IReadOnlyList<(Types.Service Service, BackupPolicy Policy)> _policies = BackupPolicy.Of(plan.Users);
    private readonly List<BackupIdentity> _volumes = [];
    private readonly Dictionary<string, UploadReport> _uploads = [];
    private Dictionary<string, long> _generations = [];
    private ReleaseHistory _releases = new([]);
    private Helper? _helper;
    private DiskReport _disk = new(0, 0, []);
    private BackupResult _result = new(plan);

    public MovePlan Plan => plan;

    public bool Stops => stops;

    public CommandException? Error => _result.Error;

    public HelperSpec HelperSpec => new(plan.From)
    {
        Volumes = [.. plan.Volumes.Select(HelperSpec.MountOf)],
        HasStaging = stops,
        Repositories = [.. records.Select(BackupLocation.Of)],
        HasEngine = Running.Any(one => (one.Policy.Before ?? one.Policy.After) is not null),
    };

    private string Node => plan.From.Description.Hostname;

    private VolumeOwners Owners => plan.Group.Owners;

    private IEnumerable<(Types.Service Service, BackupPolicy Policy)> Running =>
        _policies.Where(one => plan.Services.Any(service => service.Service.ID == one.Service.ID && service.Replicas > 0));

    /// <summary>The caller holds the volumes' locks, so the records that this reads stay current.</summary>
    public static async Task<BackupRun> CreateAsync(
        VolumeContext context, BackupJob job, bool stops, bool isForced, CancellationToken cancellation)
    {
        var records = await BackupRecord.ListAsync(context.Api, cancellation);
        BackupRecord RecordOf(string volume) =>
            records.GetValueOrDefault(volume) ?? throw new CommandException($"the storage of {volume} has just been changed. Try again");
        return new(context, job.Plan, [.. job.Plan.Names.Select(RecordOf)], stops, isForced);
    }

    /// <summary>Stock managers ignore records, and may start a service on an empty or stale copy.</summary>
    /// <exception cref="CommandException">The services are on another host than the recorded one.</exception>
    public static void CheckPlace(MovePlan plan)
    {
        var node = plan.From.Description.Hostname;
        if (plan.Records.Values.FirstOrDefault(record => record.NodeId != plan.From.ID && record.Hostname != node) is { } home)
        {
            throw new CommandException($"{plan.ServiceNames} runs on {node}, but its data is on {home.Hostname}. "
                + $"To go back: skep volume use {home.Volume} {home.Hostname}. To stay on this copy: skep volume use {home.Volume} {node}");
        }
    }

    public void Fail(CommandException error) => _result = _result with { Error = Error ?? error };

    public async Task TryAsync(Func<BackupRun, Task> step, CancellationToken cancellation)
    {
        try
        {
            await step(this);
        }
        catch (CommandException e) when (!cancellation.IsCancellationRequested)
        {
            Fail(e);
        }
    }

    /// <summary>Checks the storage, the key, and that the data is that of the earlier backups.</summary>
    public async Task CheckAsync(Helper helper, CancellationToken cancellation)
    {
        _helper = helper;
        foreach (var record in records)
        {
            await new VolumeRetention(record, _policies, Owners).RememberAsync(context.Api, cancellation);
            await record.EndUnwantedTestAsync(context.Api, plan.Users, cancellation);
        }
        CheckPlace(plan);
        await new Databases.JournalGuard(context).CheckBackupAsync(plan, stops, cancellation);
        if (!isForced && plan.Records.Values.Select(DoubtText.OfFirstStart).OfType<DoubtText>().FirstOrDefault() is { } failed)
            throw new CommandException($"{failed}");
        if (_policies.Except(Running).FirstOrDefault(one => one.Policy is { Before: not null, Exclude.Count: > 0 }).Service is { } stopped)
            throw new CommandException($"{stopped.Spec.Name} is not running, so its x-backup 'before' command cannot "
                + "make a dump, and the backup would lack its data. Start the service first");
        _disk = await helper.AskAsync(new Inspect(), cancellation);
        foreach (var record in records)
        {
            var open = new OpenRepository(record.Volume, Writes: true, Creates: isForced || !record.IsOpened);
            var volume = new BackupIdentity(record, await helper.AskAsync(open, cancellation, $"opening {record.State.Repository}"))
            {
                IsShared = plan.Group.IsShared(record.Volume),
                Stamp = NodeCopy.Of(plan.From, _disk, record.Volume).Stamp,
                VolumeId = plan.Records.TryGetValue(record.Volume, out var placed) ? Stamp.PublicIdOf(placed) : null,
            };
            if (volume.RepositoryFault(isForced) is { } fault)
                throw new CommandException(fault);
            if (record.RepositoryId != volume.Repository.Id)
                await record.NoteAsync(context.Api, cancellation, (VolumeLabels.Opened, "true"), (VolumeLabels.RepositoryId, volume.Repository.Id));
            _volumes.Add(volume);
        }
        long BackedUp(string name) => _volumes.Find(volume => volume.Record.Volume == name)!.Generation;
        await new Stamping(context).RefuseOldCopyAsync(helper, _disk, BackedUp, cancellation);
        foreach (var volume in isForced ? [] : _volumes)
        {
            if (volume.UnknownDataFault(_disk.Of(volume.Record.Volume), Node) is { } unknown)
                throw new CommandException(unknown);
        }
    }

    /// <summary>Does all that can be done while the services run.</summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        foreach (var (service, policy) in Running.Where(one => plan.Group.HasAllOf(one.Service)))
        {
            var name = service.Spec.Name;
            if (policy.After is { } after)
                await _helper!.AskAsync(new RunHook($"the command 'after' of {name}", service.ID, after, policy.Timeout,
                    IsDeferred: true), cancellation);
            if (policy.Before is not { } before)
                continue;
            var hook = new RunHook($"the command 'before' of {name}", service.ID, before, policy.Timeout, IsDeferred: false);
            context.Report($"running {hook.Title}");
            await _helper!.AskAsync(hook, cancellation);
            _disk = await _helper.AskAsync(new Inspect(), cancellation);
        }
        if (!isForced && BackupIdentity.EmptyDataFault(_volumes, _disk, Node) is { } empty)
            throw new CommandException(empty);
        // Only a volume with a record gets a generation.
        await new ServicePlaces(context).PinAsync(plan, cancellation);
        _generations = await new Stamping(context).RunAsync([(_helper!, _disk)], advances: true, cancellation);
        if (!stops)
            return;
        // A copy within the node takes less time than restic, so the services need not wait for that.
        var size = _disk.Volumes.Sum(volume => volume.Allocated);
        if (!_disk.Fits(size))
        {
            await _helper!.AskAsync(new ClearStaging(), cancellation, "removing the previous staging copy");
            _disk = await _helper.AskAsync(new Inspect(), cancellation);
        }
        _disk.Require(size, plan.From, "a second copy of the data");
        await _helper!.AskAsync(new Stage(IsLast: false), cancellation, "copying");
        await _helper.AskAsync(new Stage(IsLast: false), cancellation, "copying changes");
    }

    public Task CopyLastChangesAsync(CancellationToken cancellation) =>
        _helper!.AskAsync(new Stage(IsLast: true), cancellation, "copying the last changes");

    /// <param name="saved">All volumes that are saved at this moment.</param>
    public async Task UploadAsync(DateTimeOffset time, IReadOnlyList<string> saved, CancellationToken cancellation)
    {
        if (plan.Project is { } project)
            _releases = await new ReleaseStore(context.Api).OfStackAsync(project, cancellation);
        foreach (var volume in _volumes)
        {
            var name = volume.Record.Volume;
            var excluded = _policies.Where(one => Owners.FollowsPolicyOf(name, one.Service))
                .SelectMany(one => one.Policy.ExcludedOf(one.Service)).Where(path => path.Split('/')[0] == name).Distinct().ToList();
            var tags = volume.TagsFor(_disk.Of(name)) with
            {
                Owner = Owners.Of(name),
                Contents = new(
                    excluded.ConvertAll(path => $"/{path[name.Length..].TrimStart('/')}"),
                    [.. plan.LockedNames.Intersect(saved).Where(other => other != name)],
                    Migration.Of(_releases, volume.Record.Labels.GetValueOrDefault(VolumeLabels.Migrations))),
                Generation = _generations.TryGetValue(name, out var generation) ? generation : null,
                Release = ReleaseTag.Of(_releases),
                Retention = RetentionOf(volume).Tag,
            };
            var upload = new Upload(name, time, stops, tags, excluded);
            _uploads[name] = await _helper!.AskAsync(upload, cancellation, $"uploading {name}");
        }
    }

    /// <summary>Notes the backup, which counts when all volumes have it.</summary>
    /// <param name="pause">Null if the services did not stop.</param>
    public async Task RecordAsync(DateTimeOffset time, PauseResult? pause, CancellationToken cancellation)
    {
        // The downtime of a service that has not started again is not known yet.
        var away = pause is { Failure: null } ? pause.Away : TimeSpan.Zero;
        foreach (var volume in _volumes)
        {
            var (name, drop) = (volume.Record.Volume, volume.SizeDrop(_disk.Of(volume.Record.Volume)));
            if (drop is not null)
                context.Report($"warning: {drop}");
            await volume.Record.NoteAsync(context.Api, cancellation,
                (VolumeLabels.Saved, time),
                (VolumeLabels.Size, _uploads[name].Snapshot.Size),
                (VolumeLabels.Away, Math.Round(away.TotalSeconds, 1)),
                (VolumeLabels.Disk, Math.Round(_disk.Used, 2)),
                (VolumeLabels.Sources, _disk.Of(name).DirectoryId),
                (VolumeLabels.Diverged, null),
                (VolumeLabels.SizeDrop, isForced ? null : drop is null ? volume.Record.State.SizeDrop : new BackupFailure(time, drop)));
        }
        _result = _result with
        {
            Size = _uploads.Values.Sum(upload => upload.Snapshot.Size ?? 0),
            Sent = _uploads.Values.Sum(upload => upload.Added),
            Away = away,
            Snapshots = _uploads.ToDictionary(upload => upload.Key, upload => upload.Value.Snapshot),
        };
        if (pause is { Failure: { } failure, WereRunning: true })
            throw new CommandException($"the data is backed up, but {failure.Message}");
    }

    /// <summary>Runs the hooks that are due, removes expired backups after a success, and notes the outcome.</summary>
    public async Task<BackupResult> FinishAsync(CancellationToken cancellation)
    {
        if (_helper is not null)
            await TryAsync(_ => _helper.AskAsync(new Finish(), cancellation), cancellation);
        var failure = Error is null ? null : new BackupFailure(context.Now, Error.Message);
        foreach (var record in records)
            await record.NoteAsync(context.Api, cancellation, (VolumeLabels.Failure, failure));
        foreach (var volume in Error is null ? _volumes : [])
            await PruneAsync(volume, cancellation);
        return _result;
    }

    private VolumeRetention RetentionOf(BackupIdentity volume) => new(volume.Record, _policies, Owners)
    {
        InStorage = volume.Repository.Newest?.Tags.Retention,
        Deployed = _releases.All.LastOrDefault(release => release is { Outcome: Release.Succeeded, Action: Release.Deploy })
            ?.Time.ToUnixTimeSeconds() ?? 0,
    };

    /// <summary>Storage may forbid this, which does not make the backup a failure.</summary>
    private async Task PruneAsync(BackupIdentity volume, CancellationToken cancellation)
    {
        var (record, state) = (volume.Record, volume.Record.State);
        var retention = RetentionOf(volume);
        if (retention.HasUnclearOwner)
        {
            context.Report($"note: {record.Volume} has no clear owner, so all its snapshots are kept. "
                + "Let one project write to it and declare it, and the others mount it as external");
        }
        else if (retention.IsUnknown && plan.Users.Count > 0 && volume.Repository.Snapshots.Count > 0)
        {
            context.Report($"note: {record.Volume} has no retention, so all its snapshots are kept. "
                + "To set one, give its service x-backup: {schedule: never, keep: 7}");
        }
        var expired = retention.Counts is not { } counts ? []
            : Retention.Expired(volume.Repository.Snapshots, _result.Snapshots[record.Volume], counts,
                state.VerifyFailure is null ? null : state.Verified).Where(retention.Covers).ToList();
        var prunes = expired.Count > 0 && !(context.Now - state.Pruned < PruneInterval);
        BackupFailure? failure = null;
        try
        {
            if (expired.Count > 0)
                await _helper!.AskAsync(new Forget(record.Volume, [.. expired.Select(snapshot => snapshot.Id)], prunes),
                    cancellation, $"pruning {record.Volume}");
        }
        catch (CommandException e)
        {
            failure = new(context.Now, e.Message);
            context.Report($"warning: old backups of {record.Volume} were not removed; a later backup retries: {e.Message}");
        }
        if (prunes || failure != state.PruneFailure)
        {
            await record.NoteAsync(context.Api, cancellation,
                (VolumeLabels.PruneFailure, failure), (VolumeLabels.Pruned, prunes && failure is null ? context.Now : state.Pruned));
        }
    }
}
