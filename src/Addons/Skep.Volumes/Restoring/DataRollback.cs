using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Restoring;

/// <summary>What a rollback with data has done, or in a dry run would do.</summary>
public sealed record DataRollbackResult(DeployPlan Plan, IReadOnlyList<RestorePlan> Restores, RestoreResult Result);

/// <summary>
/// Returns a project's data and release together. The services stay stopped in between, so that no version meets the
/// other's data. If the release does not start, both are undone. An interrupted command continues when it is repeated.
/// </summary>
public sealed class DataRollback(VolumeContext context, string project, DeployOptions options)
{
    private readonly DockerApi _api = context.Api;

    /// <summary>The only volumes that are restored; empty for all that the project owns.</summary>
    public IReadOnlyList<string> Volumes { get; init; } = [];

    /// <param name="release">Null for the previous one, or with a choice, for that of the chosen snapshot.</param>
    /// <param name="choice">Null for the last snapshot of the release.</param>
    public async Task<DataRollbackResult> RunAsync(int? release, SnapshotChoice? choice, CancellationToken cancellation)
    {
        var engine = new DeployEngine(context.Deploy);
        var history = await engine.ReleasesAsync(project, cancellation);
        var named = release is null && choice is not null ? null : DeployEngine.TargetOf(history, project, release);
        var restores = await PlanAsync(choice ?? LastOf(named!, history, context.Now), named ?? history.Current, cancellation);
        var source = RestorePlan.ReleaseOf(restores, history);
        var target = named ?? source ?? throw new CommandException(
            "the release of that snapshot is not known, or no longer kept. "
            + $"Name a release with --to. See: skep releases {project}");
        if (named is null && !WrittenBy(target).SetEquals(WrittenBy(history.Current)))
            restores = await PlanAsync(choice!, target, cancellation);
        if (restores.FirstOrDefault(restore => restore.Refusal is not null)?.Refusal is { } refusal)
            throw new CommandException(refusal);
        restores = [.. restores.Select(restore => WithMigrationWarnings(restore, history.OriginOf(target)))];

        var replaced = restores.SelectMany(restore => restore.Sources.Keys).ToHashSet();
        var preview = new DataReplacement(replaced, RestorePlan.DataReleaseOf(restores, history));
        var plan = await engine.RollBackAsync(
            project, target.Number, options with { IsDryRun = true, Replacement = preview }, cancellation);
        foreach (var line in restores.SelectMany(restore => restore.Lines(context.Now)).Distinct())
            context.Report(line);
        if (KeptMigration(target, history, replaced) is { } warning)
            context.Report($"warning: {warning}");
        foreach (var step in plan.Services.Where(step => step is { RestartsTasks: true, Present.Spec.Mode.Global: not null }))
            context.Report($"warning: the global service {step.Name} is not stopped, so its present version may use the restored data");
        if (options.IsDryRun)
            return new(plan, restores, new(TimeSpan.Zero, new Dictionary<string, string>(), Warning: null));
        await options.Approve(plan, cancellation);

        await using var leases = new Leases(context.Deploy, "skep rollback");
        await leases.LockProjectAsync(project, options.Timeout, cancellation);
        if ((await engine.ReleasesAsync(project, cancellation)).NextNumber != history.NextNumber)
            throw new CommandException($"{project} was deployed meanwhile, so nothing was changed. Try again");
        await using var renewal = leases.Renew(cancellation);
        return await ApplyAsync(plan, restores, choice?.Id, history.Current, renewal.Token);
    }

    /// <summary>For a restore that has failed: the command that brings the snapshot's release too, if another one runs.</summary>
    internal static async Task<string> AdviceAsync(DockerApi api, IReadOnlyList<RestorePlan> plans, CancellationToken cancellation)
    {
        if (plans[0].Sources.Values.FirstOrDefault() is not RestoreSource.Backup { Snapshot: var snapshot }
            || plans[0].Place.Project is not { } project)
            return "";
        var history = await new ReleaseStore(api).OfStackAsync(project, cancellation);
        if (ReleaseTag.Find(snapshot, history) is not { Outcome: Release.Succeeded } release || release == history.Current)
            return "";
        // Only admins restore, and only a namespace's users deploy its releases.
        return $". The snapshot is from release {release.Number}. "
            + "To return to that release with its data" + (project.Split('@') is [var name, _]
            ? $", scale its services to 0, restore again, and have the team run: skep rollback {name} --to {release.Number}"
            : $": skep rollback {project} --with-data --snapshot {snapshot.ShortId}");
    }

    /// <summary>The last snapshot before the release was replaced. A later attempt may have changed the data although it failed.</summary>
    internal static SnapshotChoice LastOf(Release release, ReleaseHistory history, DateTimeOffset now)
    {
        var later = history.All.Where(other => other.Number > release.Number).ToList();
        var end = later.Find(other => other.Outcome == Release.Succeeded) ?? later.Find(other => other.Action == Release.Deploy);
        var origin = history.OriginOf(release);
        var deployed = (history.All.FirstOrDefault(other => other.Number == origin) ?? release).Time;
        // A rollback follows the releases that it has undone, and may not read their data. So it counts as the release that it
        // restored, also against one that the history has lost in a restore of the cluster's state.
        bool IsEarlier(Snapshot snapshot, ReleaseTag tag) => ReleaseTag.Find(snapshot, history) is { } source
            ? source.Number <= release.Number && history.OriginOf(source) <= origin
            : tag.Number <= origin && tag.Time <= deployed.ToUnixTimeSeconds();
        return new(Until: end?.Time ?? now)
        {
            Accepts = snapshot => snapshot.Tags.Release is not { } tag || tag.Project != release.Project || IsEarlier(snapshot, tag),
        };
    }

    /// <returns>Null unless the user has left out a volume on which a later release's migration may have run.</returns>
    private string? KeptMigration(Release target, ReleaseHistory history, HashSet<string> replaced)
    {
        var kept = (target.Content?.Services ?? []).SelectMany(service => service.Spec.TaskTemplate.WrittenSources())
            .Where(source => Volumes.Count > 0 && !MountStorage.IsSystemPath(source)).Select(Departure.StorageOf)
            .Except(replaced.Select(volume => SavedFolder.Parse(volume)?.Path ?? volume)).ToList();
        return kept.Count > 0 && Migration.Of(history, restored: null).Find(one => one.Release > history.OriginOf(target)) is { } later
            ? $"whatever the migration {later.Job} of release {later.Release} has changed in {string.Join(", ", kept)} stays, "
                + $"and release {target.Number} may not work with that"
            : null;
    }

    private static RestorePlan WithMigrationWarnings(RestorePlan plan, int release) => plan with
    {
        Warnings =
        [
            .. plan.Warnings,
            .. plan.Sources.Values.OfType<RestoreSource.Backup>()
                .Select(source => new ContentChecks(source.Location.Volume, source.Snapshot).MigrationWarning(release, source.History))
                .OfType<string>(),
        ],
    };

    /// <param name="present">The project's services. They say which host folders are saved.</param>
    private static HashSet<string> WrittenBy(Release? release, IReadOnlyList<Types.ServiceSpec>? present = null) =>
    [
        .. from service in release?.Content?.Services ?? []
           let task = service.Spec.TaskTemplate
           let folders = FolderRules.SavedNow(service.Spec, present ?? []).Select(folder => folder.Volume)
           from volume in task.WrittenSources().Concat(folders.Where(task.Writes))
           select volume,
    ];

    private async Task<IReadOnlyList<RestorePlan>> PlanAsync(SnapshotChoice choice, Release? release, CancellationToken cancellation)
    {
        var planner = new RestorePlanner(context);
        var present = (await _api.Services.ListAsync(cancellation, Filter.Stack(project))).Select(service => service.Spec).ToList();
        return await planner.RestorableAsync(project, WrittenBy(release, present), Volumes, cancellation) is [_, ..] volumes
            ? await planner.PlanAsync(new(volumes, choice) { IsExact = Volumes.Count > 0, IsRollback = true }, cancellation)
            : throw new CommandException($"that release of {project} writes to no volume with backups of its own. Leave out --with-data");
    }

    private async Task<DataRollbackResult> ApplyAsync(
        DeployPlan plan, IReadOnlyList<RestorePlan> restores, string? snapshot, Release? former, CancellationToken cancellation)
    {
        var users = restores.SelectMany(restore => restore.Place.Users).Select(user => user.Spec.Name).ToHashSet();
        var (target, pause) = (plan.Restores!.Number, new RollbackPause(context, plan, users, snapshot, Volumes));
        var restore = new VolumeRestore(context) { Rollback = pause };
        var wayBack = $"To find the kept copy from before the first attempt: skep volume snapshots {restores[0].Place.Group.Volume}";
        var retry = RollbackStop.Command(project, target, snapshot, Volumes);
        RestoreResult? result = null;
        try
        {
            result = await restore.RunAsync(restores, cancellation);
            if (!pause.IsRepeated && former is not null && result.Kept.Values.Distinct().ToList() is [var kept])
                wayBack = $"To return to both the former data and release: {RollbackStop.Command(project, former.Number, kept, Volumes)}";
            if (result.Kept.Count > 0)
                context.Report(wayBack);
            // The routes were down for the restore. And once the release serves, an undo would take back what users write.
            var approved = options with { Approve = (_, _) => Task.CompletedTask, IsProjectLocked = true, ChecksRoutes = false };
            var done = await new DeployEngine(context.Deploy with { Progress = new WithoutPlans(context.Deploy.Progress) })
                .RollBackAsync(project, target, approved, cancellation);
            return new(done, restores, result);
        }
        catch (Exception e) when (e is (CommandException and not DeployFailedException { IsDeployed: true }) or OperationCanceledException)
        {
            var reason = (e as CommandException)?.Reason.TrimEnd('.') ?? "interrupted";
            // Without a cause of its own, the failure was not undone, and the old release may run.
            // After Ctrl-C, the process ends too soon to copy data.
            if (result is not null && e is not DeployFailedException { Cause: null } && !cancellation.IsCancellationRequested)
                await UndoAsync(restore, restores, result, reason, $"Repeat the command to retry: {retry}. {wayBack}");
            var isBack = !restore.HasReplaced && !pause.IsRepeated;
            if (isBack)
                await pause.ResumeAsync();
            if (isBack && result is null)
            {
                context.Report("The data and the release are unchanged, and any stopped services are starting");
                throw;
            }
            var state = isBack
                ? "The former data and release are back, and starting"
                : "The rollback is unfinished, and the services stay stopped. The volumes may already have the backup's data. "
                    + $"Repeat the command to finish it: {retry}. {wayBack}";
            throw new CommandException($"{reason}. {state}") { Details = (e as CommandException)?.Details ?? [] };
        }
    }

    private async Task UndoAsync(
        VolumeRestore restore, IReadOnlyList<RestorePlan> restores, RestoreResult result, string reason, string choices)
    {
        context.Report("Returning to the former data and release, from before this rollback");
        try
        {
            await restore.UndoAsync(restores, result, CancellationToken.None);
        }
        catch (CommandException e)
        {
            var data = restore.HasReplaced
                ? "The volumes may still have the backup's data, or be half restored. The former data is in a kept copy"
                : "The volumes have the former data again";
            throw new CommandException($"{reason}. Undoing the rollback has failed too: {e.Message.TrimEnd('.')}. "
                + $"The services stay stopped. {data}. {choices}");
        }
    }

    /// <summary>The user has seen the plan.</summary>
    private sealed class WithoutPlans(IDeployProgress inner) : IDeployProgress
    {
        public void Planned(DeployPlan plan) => inner.Report($"starting release {plan.Restores?.Number} on the restored data");

        public void Report(string line) => inner.Report(line);

        public void Waiting(string line) => inner.Waiting(line);
    }
}
