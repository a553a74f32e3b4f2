using Skep.View;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;

namespace Skep.Volumes.Saving;

/// <summary>Volumes that are used together, each with its repository.</summary>
public sealed record BackupJob(MovePlan Plan, IReadOnlyList<BackupLocation> Locations);

/// <summary>What became of a <see cref="BackupJob"/>.</summary>
public sealed record BackupResult(MovePlan Plan)
{
    /// <summary>Null if the backup is complete, and the services run again.</summary>
    public CommandException? Error { get; init; }

    /// <summary>The bytes of the volumes.</summary>
    public long Size { get; init; }

    /// <summary>Those that the repositories lacked.</summary>
    public long Sent { get; init; }

    /// <summary>How long the services did not run.</summary>
    public TimeSpan Away { get; init; }

    /// <summary>By volume.</summary>
    public IReadOnlyDictionary<string, Snapshot> Snapshots { get; init; } = new Dictionary<string, Snapshot>();

    public override string ToString() => Error is not null ? $"{Plan.VolumeNames}: {Error.Message}"
        : $"{Plan.VolumeNames}: {Quantities.Size(Size)} saved, {Quantities.Size(Sent)} were new"
            + (Away > TimeSpan.Zero ? string.Create(CultureInfo.InvariantCulture,
                $"; {Plan.ServiceNames} stopped for {Away.TotalSeconds:0.0} s") : "");
}

/// <summary>
/// Backs up volumes at one moment, on one node or several. Each node copies its volumes while the services run, and all
/// services stop once, for the last changes. Nothing stops before the storage, the key and the data have been checked.
/// </summary>
public sealed class VolumeBackup(VolumeContext context)
{
    /// <summary>False if the services go on, whatever they say.</summary>
    public bool MayStop { get; init; } = true;

    /// <summary>Whether unknown or empty data is backed up, and a vanished repository is created again.</summary>
    public bool IsForced { get; init; }

    /// <summary>Whether no job is done if one of them fails before the stop.</summary>
    public bool IsAllOrNothing { get; init; }

    /// <summary>
    /// Whether a backup stops the services. A database that is copied while it runs may not start from the copy. So a
    /// service without a policy is stopped too, unless all its data is also that of one with stop: false.
    /// </summary>
    public static bool Stops(MovePlan plan)
    {
        ArgumentNullException.ThrowIfNull(plan);
        var policies = BackupPolicy.Of(plan.Users);
        static IEnumerable<string> Written(Types.Service service) =>
            VolumeUse.Volumes(service).Where(mount => !mount.ReadOnly).Select(mount => mount.Source);
        var live = policies.SelectMany(one => Written(one.Service));
        return plan.Services.Any(service => service.Replicas > 0)
            && (policies.Count == 0 || policies.Any(one => one.Policy.Stops)
                || plan.Services.SelectMany(service => Written(service.Service)).Except(live).Any());
    }

    /// <summary>The jobs of each project, which are backed up at one moment.</summary>
    public static IEnumerable<IReadOnlyList<BackupJob>> ByProject(IEnumerable<BackupJob> jobs) => jobs
        .GroupBy(job => job.Plan.Project is { Length: > 0 } stack
            ? (stack, DockerLabels.NamespaceOf(job.Plan.From)) : (job.Plan.VolumeNames, ""))
        .Select(project => (IReadOnlyList<BackupJob>)[.. project]);

    /// <summary>Helpers end with the manager that relays to them. The backup is then undone, and begins again through another.</summary>
    /// <returns>One for each job. A failure is noted in the volumes' records too.</returns>
    /// <exception cref="CommandException">Nothing was begun, or it was interrupted.</exception>
    public Task<IReadOnlyList<BackupResult>> RunAsync(IReadOnlyList<BackupJob> jobs, CancellationToken cancellation)
    {
        var (attempts, current) = (0, jobs.ToList());
        return context.Api.RetryAsync(async () =>
        {
            using var manager = new ManagerWatch(context.Api);
            if (attempts++ > 0)
                await PrepareRepeatAsync(jobs, cancellation);
            // It is not cancelled with the manager: its helpers may have started through the next one.
            var results = await manager.RunAsync(_ => RunOnceAsync(current, cancellation), cancellation);
            var error = results.Select(result => result.Error).FirstOrDefault(found => found is not null);
            return error is not null && await manager.WasInterruptedAsync(cancellation) ? throw manager.Outage(error.Message) : results;
        }, cancellation);
    }

    /// <summary>The undo does not wait for the services that it starts, and their hooks need running containers.</summary>
    private async Task PrepareRepeatAsync(IReadOnlyList<BackupJob> jobs, CancellationToken cancellation)
    {
        context.Report($"the backup of {string.Join(", ", jobs.Select(job => job.Plan.VolumeNames))} lost its manager, and starts again");
        await new PauseRecovery(context).RunAsync(jobs.SelectMany(job => job.Plan.Names).ToHashSet(), cancellation);
        List<MovedService> services = [.. jobs.SelectMany(job => job.Plan.Services)];
        await new Poller(context.Clock, context.Timeout)
            .UntilAsync(() => new ServicePlaces(context).AreRunningAsync(services, cancellation), cancellation);
    }

    /// <param name="jobs">Their locations get their records, which a repeat must not create again.</param>
    private async Task<IReadOnlyList<BackupResult>> RunOnceAsync(List<BackupJob> jobs, CancellationToken cancellation)
    {
        await using var command = new VolumeCommand(context, "skep volume backup");
        await command.BeginAsync([.. jobs.Select(job => job.Plan)], cancellation);
        cancellation = command.Token;
        var runs = new List<BackupRun>();
        foreach (var (index, job) in jobs.Index().ToList())
        {
            var locations = new List<BackupLocation>();
            foreach (var location in job.Locations)
                locations.Add(BackupLocation.Of(await location.EnsureRecordAsync(context.Api, cancellation)));
            jobs[index] = job with { Locations = locations };
            runs.Add(await BackupRun.CreateAsync(context, job, MayStop && Stops(job.Plan), IsForced, cancellation));
        }
        await using var helpers = await HelperGroup.StartAsync(context, runs.Select(run => run.HelperSpec), cancellation);
        IEnumerable<BackupRun> Healthy() =>
            runs.Where(run => run.Error is null && !(IsAllOrNothing && runs.Exists(other => other.Error is not null)));
        Task EachAsync(IEnumerable<BackupRun> some, Func<BackupRun, Task> step) =>
            Task.WhenAll(some.ToList().Select(run => run.TryAsync(step, cancellation)));

        await EachAsync(runs, run => run.CheckAsync(helpers[runs.IndexOf(run)], cancellation));

        command.Phase = VolumePhase.Copying;
        await EachAsync(Healthy(), run => run.PrepareAsync(cancellation));
        var (time, pause) = (context.Now, default(PauseResult));
        var ready = Healthy().ToList();
        Task? uploading = null;
        Task UploadAsync() => uploading ??= EachAsync(ready.Where(run => run.Error is null),
            run => run.UploadAsync(time, [.. ready.SelectMany(other => other.Plan.Names)], cancellation));
        if (ready.FindAll(run => run.Stops) is [_, ..] stopping)
        {
            try
            {
                await command.StopServicesAsync([.. stopping.Select(run => run.Plan)]);
                time = context.Now;
                await Task.WhenAll(stopping.Select(run => run.CopyLastChangesAsync(command.Token)));
                await command.StartServicesAsync();
                _ = UploadAsync();
                pause = await command.WaitForServicesAsync();
            }
            catch (Exception e) when (command.IsFailure(e))
            {
                var error = await command.UndoAsync(e);
                if (cancellation.IsCancellationRequested)
                    throw error;
                (IsAllOrNothing ? ready : stopping).ForEach(run => run.Fail(error));
            }
        }

        command.Phase = VolumePhase.Finishing;
        await UploadAsync();
        await EachAsync(ready.Where(run => run.Error is null), run => run.RecordAsync(time, run.Stops ? pause : null, cancellation));
        foreach (var run in runs.Except(ready).Where(run => run.Error is null).ToList())
            run.Fail(new("not backed up, because another volume of its project has failed"));
        return await Task.WhenAll(runs.Select(run => run.FinishAsync(cancellation)));
    }
}
