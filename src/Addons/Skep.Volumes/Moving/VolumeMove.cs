using Skep.Volumes.Copying;
using Skep.Volumes.Helpers;
using Skep.Work;

namespace Skep.Volumes.Moving;

/// <summary>What a move did.</summary>
/// <param name="Away">How long the services did not run.</param>
public sealed record MoveResult(PassResult Copy, TimeSpan Away);

/// <summary>
/// Moves volumes and their services to another node. The data is copied while the services run, and they stop only for
/// the last changes. If they fail on the target, the data moves back, with whatever they have written there.
/// </summary>
/// <param name="replaces">Whether other data on the target may be replaced. It is kept all the same.</param>
public sealed class VolumeMove(VolumeContext context, bool replaces)
{
    /// <exception cref="CommandException">It is not done. The message says why, and where the services are.</exception>
    public async Task<MoveResult> RunAsync(MovePlan plan, CancellationToken cancellation)
    {
        await using var command = new VolumeCommand(context, "skep volume move");
        await command.BeginAsync([plan], cancellation);
        // The copy may take hours, so this does not wait for the check at the stop.
        await new Databases.JournalGuard(context).CheckStopAsync(plan, replaced: [], command.Token);
        var (copy, pause) = await MoveAsync(command, plan, isReturn: false);
        return pause.Failure is null ? new MoveResult(copy, pause.Away) : throw await ReturnAsync(command, plan, pause);
    }

    /// <summary>Goes through all phases once.</summary>
    private async Task<(PassResult Copy, PauseResult Pause)> MoveAsync(VolumeCommand command, MovePlan plan, bool isReturn)
    {
        command.Phase = VolumePhase.Checking;
        var cancellation = command.Token;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var imageTrial = isReturn ? Task.CompletedTask : new ImageTrial(context).RunAsync(plan, ended.Token);
        await using var writers = new PlainWriters(context, cancellation);
        writers.Watch(plan.From, plan.Names);
        await using var helpers = await HelperGroup.StartAsync(context, MoveRun.SpecsOf(plan), cancellation);
        var run = new MoveRun(context, plan, helpers, writers);
        try
        {
            await run.CheckAsync(replaces || isReturn, cancellation);
            await imageTrial;

            command.Phase = VolumePhase.Copying;
            await run.CopyAsync(cancellation);

            await command.StopServicesAsync([plan]);
            var copy = await run.CopyLastChangesAsync(command.Token);

            await command.BeginSwapAsync(marked: []);
            await run.SwapAsync(command.Token);

            await command.StartServicesAsync();
            var pause = await command.WaitForServicesAsync();

            if (pause.Failure is null || !pause.WereRunning || isReturn)
                await run.MarkCopiesAsync(cancellation);
            return (copy, pause);
        }
        catch (Exception e) when (command.IsFailure(e))
        {
            if (command.Phase == VolumePhase.Copying && !isReturn)
            {
                context.Report($"The current data is still on {plan.From.Description.Hostname}, and no service was stopped. "
                    + $"To retry: skep volume move {plan.Volumes[0].Source} {plan.To.Description.Hostname}"
                    + (replaces ? " --replace" : ""));
            }
            var error = await command.UndoAsync(e);
            // After an interruption the partial copy stays, for the next attempt. After a failure it may have filled the disk.
            if (command.Phase is > VolumePhase.Checking and < VolumePhase.Finishing && !cancellation.IsCancellationRequested)
                await run.DiscardAsync();
            throw error;
        }
        finally
        {
            // After another refusal, the trial still removes its service.
            ended.CancelInline();
            await Task.WhenAny(imageTrial);
        }
    }

    /// <returns>The error for the user.</returns>
    private async Task<CommandException> ReturnAsync(VolumeCommand command, MovePlan plan, PauseResult pause)
    {
        var (from, to, volume) = (plan.From.Description.Hostname, plan.To.Description.Hostname, plan.Volumes[0].Source);
        var reason = pause.Failure!.Message.TrimEnd('.');
        if (pause.Failure is NodeLostException)
            return new($"{reason}, just after that node received {plan.VolumeNames}, "
                + $"and the services wait for that node. If it is lost for good: skep node recover {to}");
        if (!pause.WereRunning)
        {
            return new($"{plan.VolumeNames} has moved to {to}, but {reason}. "
                + $"The service did not run on {from} either, so the move is not undone");
        }
        context.Report($"{reason}. Moving {plan.VolumeNames} back to {from}, with what was written on {to}");
        try
        {
            var back = await MovePlan.ReadAsync(context.Api, volume, plan.From.ID, isSaved: false, command.Token);
            var result = (await MoveAsync(command, back, isReturn: true)).Pause;
            return new($"{reason}. " + (result.Failure is null
                ? $"{plan.ServiceNames} is back on {from}, with all that it wrote on {to}"
                : $"The data is back on {from}, but {result.Failure.Message}"));
        }
        catch (CommandException e)
        {
            return new($"{reason}. Moving back from {to} has failed too: {e.Message.TrimEnd('.')}. "
                + $"The current data is on {to}, unless skep volume ls shows it on {from}. "
                + $"To try again: skep volume move {volume} {from} --replace");
        }
    }
}
