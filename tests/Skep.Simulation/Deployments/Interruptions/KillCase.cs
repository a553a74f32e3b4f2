using Skep.Docker;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Engine;
using Skep.View.Health;

namespace Skep.Simulation.Deployments.Interruptions;

/// <summary>Kills a command after each of its writes in turn, and checks what the leader has done two minutes later.</summary>
internal sealed record KillCase(Scenario Scenario)
{
    /// <summary>Runs before the command.</summary>
    public Func<ProjectWorld, Task> Before { get; init; } = _ => Task.CompletedTask;

    /// <summary>Runs just after the kill.</summary>
    public Func<ProjectWorld, Task> Meanwhile { get; init; } = _ => Task.CompletedTask;

    /// <summary>The doubt that the leader must have, if <see cref="IsInDoubt"/>.</summary>
    public RecoveryDoubt Doubt { get; init; }

    /// <summary>Asked shortly before the leader acts.</summary>
    public Func<ProjectWorld, bool> IsInDoubt { get; init; } = _ => true;

    /// <summary>Injects a bug after the kill, which <see cref="Promise.InDoubt"/> must catch.</summary>
    public Func<ProjectWorld, Task>? Mutant { get; init; }

    /// <returns>The first violation; null if there was none.</returns>
    public Violation? Run(Func<ProjectWorld, Task>? mutant = null)
    {
        var (isKilled, doubts) = (true, 0);
        for (var write = 1; isKilled; write++)
        {
            var violation = ProjectWorld.Run(async world =>
            {
                await Scenario.PrepareAsync(world);
                await Before(world);
                var (before, earlier, process) = (world.Specs, LatestIn(world), world.NewProcess(stoppedAfter: write));
                await process.RunAsync(Scenario.Command);
                if (!(isKilled = process.IsStopped))
                    return;
                await Meanwhile(world);
                await (mutant?.Invoke(world) ?? Task.CompletedTask);
                doubts += await CheckAsync(world, before, earlier) ? 1 : 0;
            });
            if (violation is not null)
                return violation with { Message = $"killed after write {write}: {violation.Message}" };
        }
        return Doubt != RecoveryDoubt.None && doubts == 0 ? new("the case has its doubt", $"no kill led to {Doubt}", default) : null;
    }

    private static ReleaseLabels? LatestIn(ProjectWorld world) => world.Cluster.State.Configs.Values
        .Select(config => new ReleaseLabels(config.Spec.Annotations.Labels))
        .Where(labels => labels.Number > 0).MaxBy(labels => labels.Number);

    /// <param name="earlier">The latest release before the command.</param>
    /// <returns>Whether the leader had to be in doubt.</returns>
    private async Task<bool> CheckAsync(ProjectWorld world, string before, ReleaseLabels? earlier)
    {
        await world.WaitAsync(seconds: 55);
        var latest = LatestIn(world) is { } found && found.Number != earlier?.Number ? found : null;
        var (left, isInDoubt) = (world.Specs, Doubt != RecoveryDoubt.None && latest?.IsUnfinished == true && IsInDoubt(world));
        await world.WaitAsync(seconds: 65);

        var (now, notes) = (world.Specs, world.Leader.Notes);
        var problem = world.Leader.ProblemsOf(ComposeFile.Stack).FirstOrDefault(problem => problem.Cause == Cause.ReleaseInterrupted);
        var wasWhole = earlier?.IsUnfinished != true;
        var isWhole = latest?.Outcome == "succeeded" ? now == left : wasWhole && now == before;
        if (isInDoubt)
        {
            var writes = world.Leader.Attempts.SelectMany(attempt => attempt.Writes);
            world.Require(now == left && !writes.Any(write => write.Path.StartsWith("/services", StringComparison.Ordinal)),
                Promise.InDoubt, $"the leader has changed\n{left}\nto\n{now}");
            var isExplained = problem?.Text.Contains(Doubt.Reason(), StringComparison.Ordinal) == true && problem.Remedy.Commands.Any();
            var isAbsent = isWhole && now.Length == 0 && Doubt != RecoveryDoubt.Takeover;
            world.Require(notes is [{ What: RecoveryNote.NotRolledBack }] && (isExplained || isAbsent), Promise.InDoubt,
                $"expected {Doubt}. The problem: {problem?.Text} The history: {notes.FirstOrDefault()}");
        }
        world.Require(isWhole || problem is not null, Promise.WholeOrNamed, $"no problem is reported for\n{now}\nwhich was\n{before}");
        if (!isInDoubt && wasWhole)
        {
            var isNoted = latest?.IsUnfinished == true ? notes is [{ What: RecoveryNote.RolledBack }] : notes.Count == 0;
            world.Require(isWhole && problem is null && isNoted, Promise.RolledBack,
                $"the project is\n{now}\nand was\n{before}\nThe problem: {problem?.Text} The history: {notes.FirstOrDefault()}");
        }
        return isInDoubt;
    }
}
