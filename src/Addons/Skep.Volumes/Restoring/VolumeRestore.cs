using Skep.Planning.Specs;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;

namespace Skep.Volumes.Restoring;

/// <summary>What a restore did.</summary>
/// <param name="Away">How long the services did not run.</param>
/// <param name="Kept">By volume: the name of the kept copy with its former data.</param>
/// <param name="Warning">Why the services do not run yet; null if they do.</param>
public sealed record RestoreResult(TimeSpan Away, IReadOnlyDictionary<string, string> Kept, string? Warning)
{
    /// <summary>The jobs that the next deployment runs again.</summary>
    public IReadOnlyList<string> DueJobs { get; init; } = [];
}

/// <summary>
/// Gives services other data, all in one stop. The new data arrives while they run, and the former data is kept. If
/// services that ran before fail on the new data, they get the former data back, and what they wrote is kept too.
/// </summary>
public sealed class VolumeRestore(VolumeContext context)
{
    internal const string Activity = "skep volume restore";

    /// <summary>How long tasks must run on restored data, also in a restore test.</summary>
    internal static readonly TimeSpan Monitor = TimeSpan.FromSeconds(10);

    private readonly ProjectJobs _jobs = new(context);

    /// <summary>Whether other data on another node may be replaced. It is kept all the same.</summary>
    public bool Replaces { get; init; }

    /// <summary>Whether a node that cannot pull the images is refused, even if the services run nowhere.</summary>
    public bool NeedsImages { get; init; }

    /// <summary>Whether a swap has begun, and the former data is not back.</summary>
    internal bool HasReplaced { get; private set; }

    /// <summary>In a rollback with data, it stops the release's services once the new data has arrived.</summary>
    internal RollbackPause? Rollback { get; init; }

    /// <exception cref="CommandException">It has failed. The message says what the services do.</exception>
    public async Task<RestoreResult> RunAsync(IReadOnlyList<RestorePlan> plans, CancellationToken cancellation)
    {
        await using var command = new VolumeCommand(context, Rollback is null ? Activity : "skep rollback");
        await command.BeginAsync([.. plans.Select(plan => plan.Place)], cancellation);
        return await RunAsync(command, plans);
    }

    /// <param name="command">Has begun, with the places of these plans.</param>
    internal async Task<RestoreResult> RunAsync(VolumeCommand command, IReadOnlyList<RestorePlan> plans)
    {
        foreach (var place in plans.Select(plan => plan.Place).Where(place => !place.Stays))
            await TryImagesAsync(place, command.Token);
        List<RestoreRun> runs;
        PauseResult pause;
        try
        {
            (runs, pause) = await ReplaceDataAsync(command, plans, Replaces);
        }
        catch (CommandException) when (command.Phase > VolumePhase.Checking)
        {
            var volumes = string.Join(", ", plans.Select(plan => plan.Place.VolumeNames));
            if (command.Phase < VolumePhase.Starting)
            {
                context.Report(command.Phase == VolumePhase.Swapping
                    ? $"The data of {volumes} may already be replaced. To find the former data: skep volume ls"
                    : $"This command has not changed the data of {volumes}. To retry, run it again with the same options");
            }
            throw;
        }
        finally
        {
            HasReplaced = command.Phase >= VolumePhase.Swapping;
        }
        if (pause.Failure is not null && (pause.WereRunning || pause.Failure is not MissingImageException))
            throw new CommandException(await ReturnAsync(command, runs, pause)) { Details = pause.Failure.Details };
        var kept = runs.SelectMany(run => run.Kept).ToDictionary(copy => copy.Volume, copy => copy.Name);
        return new RestoreResult(pause.Away, kept, pause.Failure?.Message) { DueJobs = _jobs.Due };
    }

    /// <summary>Puts the former data back after a restore that stayed on its nodes.</summary>
    internal async Task UndoAsync(IReadOnlyList<RestorePlan> plans, RestoreResult result, CancellationToken cancellation)
    {
        var back = await PlanReturnAsync(plans, result.Kept.Select(copy => new KeptCopy(copy.Key, copy.Value, 0)), cancellation);
        await using var command = new VolumeCommand(context, "skep rollback");
        await command.BeginAsync(back.ConvertAll(plan => plan.Place), cancellation);
        await PutBackAsync(command, back);
    }

    /// <summary>Goes through all phases once. <see cref="VolumePhase"/> says what a failure or a kill leaves in each.</summary>
    private async Task<(List<RestoreRun> Runs, PauseResult Pause)> ReplaceDataAsync(
        VolumeCommand command, IReadOnlyList<RestorePlan> plans, bool replaces)
    {
        command.Phase = VolumePhase.Checking;
        var (places, cancellation) = (plans.Select(plan => plan.Place).ToList(), command.Token);
        await using var writers = new PlainWriters(context, cancellation);
        foreach (var plan in plans.Where(plan => plan.ReplacesData))
        {
            writers.Watch(plan.Place.From, plan.Place.Names);
            writers.Watch(plan.Place.To, plan.Sources.Keys);
        }
        await using var helpers = await HelperGroup.StartAsync(context, plans.Select(RestoreRun.SpecOf), cancellation);
        var runs = plans.Select((plan, index) => new RestoreRun(context, plan, helpers[index])).ToList();
        try
        {
            await CheckAsync(runs, replaces, cancellation);
            await writers.RefuseAsync();

            command.Phase = VolumePhase.Copying;
            await Task.WhenAll(runs.Select(run => run.PrepareAsync(cancellation)));
            await (Rollback?.StopAsync(cancellation) ?? Task.CompletedTask);

            await command.StopServicesAsync(places, plans.SelectMany(plan => plan.NewData).ToDictionary());
            await writers.RefuseAsync();
            await MarkJobsAsync(plans, command.Token);
            var (keptName, isAnyKept) = (KeptCopy.NameAt(context.Now), runs.Exists(run => run.HasPresentData));
            await Task.WhenAll(runs.Select(run => run.KeepAsync(keptName, isAnyKept, command.Token)));
            await new ServicePlaces(context).CheckStoppedAsync(places, command.Token);

            var marked = plans.Where(plan => plan.NeedsMark(isAlone: plans.Count == 1)).Select(plan => plan.Place).ToList();
            await command.BeginSwapAsync(marked);
            await SwapAsync(runs);
            await command.EndSwapAsync(marked);

            await command.StartServicesAsync();
            var pause = await command.WaitForServicesAsync(Monitor);

            foreach (var run in runs)
                await run.StampAsync(cancellation);
            return (runs, pause);
        }
        catch (Exception e) when (command.IsFailure(e))
        {
            var error = await command.UndoAsync(e);
            throw command.Phase < VolumePhase.Starting ? error
                : new CommandException($"{error.Message.TrimEnd('.')}. {NewDataText(runs)}") { Details = error.Details };
        }
        finally
        {
            foreach (var run in runs)
                await run.FinishAsync(isInterrupted: cancellation.IsCancellationRequested);
        }
    }

    /// <summary>For a command that ends early, after its point of no return.</summary>
    private static string NewDataText(List<RestoreRun> runs)
    {
        var states = runs.Select(run => run.Plan).Select(plan => $"{plan.Place.VolumeNames} now has " + (plan.Time is { } time
            ? $"the restored data of {Saving.Snapshot.Format(time)}, without later writes"
            : $"the chosen copy on {plan.Place.To.Description.Hostname}"));
        var back = string.Join("; ", runs.Select(run => run.ReturnCommand).OfType<string>());
        return string.Join(". ", back.Length == 0 ? states : states.Append($"To return to the former data: {back}"));
    }

    private static async Task CheckAsync(List<RestoreRun> runs, bool replaces, CancellationToken cancellation)
    {
        // Runs on one node share its disk.
        foreach (var onNode in runs.GroupBy(run => run.Plan.Place.To.ID))
        {
            var taken = 0L;
            foreach (var run in onNode)
                taken = await run.CheckAsync(replaces, taken, cancellation);
        }
    }

    /// <summary>This comes before the swap, because a needless run does less harm than a missed one.</summary>
    private async Task MarkJobsAsync(IReadOnlyList<RestorePlan> plans, CancellationToken cancellation)
    {
        // Another project that reads the data has no migrations for it.
        var users = plans.Where(plan => plan.ReplacesData).Select(plan => plan.Place)
            .SelectMany(place => place.Users.Where(user =>
                user.Spec.Stack() == place.Project || place.Group.MountsOf(user).Any(mount => !mount.ReadOnly)));
        await _jobs.MakeDueAsync(users, history => RestorePlan.DataReleaseOf(plans, history), cancellation);
    }

    private async Task SwapAsync(List<RestoreRun> runs)
    {
        var records = new MoveRecords(context);
        await records.UpdateAsync(runs.SelectMany(run => run.Plan.Place.Names), record => record with { Lineage = null });
        await Task.WhenAll(runs.Select(run => run.SwapAsync()));
        foreach (var plan in runs.Select(run => run.Plan))
        {
            await records.UpdateAsync(plan.Place.Names, record =>
            {
                var next = record.Advance(context.Now);
                // A change of the node advances the generation too, at the point of no return.
                return (plan.Place.Stays ? next : record) with
                {
                    Replaced = plan.ReplacesData ? next.Generation : record.Replaced,
                    IsImporting = record.IsImporting && !plan.Sources.ContainsKey(record.Volume),
                };
            });
        }
    }

    /// <summary>For services that have failed on the new data.</summary>
    /// <returns>The error for the user.</returns>
    private async Task<string> ReturnAsync(VolumeCommand command, List<RestoreRun> runs, PauseResult pause)
    {
        var (reason, plans) = (pause.Failure!.Message.TrimEnd('.'), runs.ConvertAll(run => run.Plan));
        if (!pause.WereRunning || plans.Exists(plan => plan.Place.IsSourceLost)
            || runs.TrueForAll(run => run.Plan.Place.Stays && run.Kept.Count == 0))
            return $"the data is restored, but {reason}";
        context.Report($"{reason}. Returning to the former data");
        try
        {
            var failure = await PutBackAsync(command, await PlanReturnAsync(plans, runs.SelectMany(run => run.Kept), command.Token));
            return $"with the restored data, {reason}. The former data is back{(failure is null ? "" : $", but {failure.Message}")}"
                + await DataRollback.AdviceAsync(context.Api, plans, command.Token);
        }
        catch (CommandException e)
        {
            return $"with the restored data, {reason}. "
                + $"Returning to the former data has failed: {e.Message.TrimEnd('.')}. "
                + "The volumes may still have the restored data, or be half restored. "
                + $"To return to the former data: {string.Join("; ", runs.Select(run => run.ReturnCommand).OfType<string>())}";
        }
    }

    /// <returns>Why a service does not run on its former data; null if all do.</returns>
    private async Task<CommandException?> PutBackAsync(VolumeCommand command, List<RestorePlan> back)
    {
        try
        {
            var (_, pause) = await ReplaceDataAsync(command, back, replaces: true);
            await _jobs.UndoAsync(command.Token);
            return pause.Failure;
        }
        finally
        {
            HasReplaced = command.Phase != VolumePhase.Finishing;
        }
    }

    private async Task<List<RestorePlan>> PlanReturnAsync(
        IEnumerable<RestorePlan> plans, IEnumerable<KeptCopy> kept, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(context.Api, cancellation);
        return
        [
            .. plans.Select(plan => plan.Place).Select(place => new RestorePlan(
                map.Plan(place.Group.Volume, place.From.ID, isSaved: true),
                kept.Where(copy => place.Stays && place.Names.Contains(copy.Volume))
                    .ToDictionary(copy => copy.Volume, RestoreSource (copy) => new RestoreSource.Kept(copy)))
            {
                FormerRecords = place.Records,
            }),
        ];
    }

    private async Task TryImagesAsync(MovePlan place, CancellationToken cancellation)
    {
        try
        {
            await new ImageTrial(context).RunAsync(place, cancellation);
        }
        catch (NodeRefusalException e) when (e.LacksImage && !NeedsImages)
        {
            // Services that run are not taken to where they cannot.
            if (!place.IsSourceLost && await new ServicePlaces(context).AreRunningAsync(place.Services, cancellation))
                throw;
        }
    }
}
