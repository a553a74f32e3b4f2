using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Checks;

/// <summary>
/// Compares how a command ended with what the cluster runs at that moment, and with what was to be expected.
/// </summary>
internal sealed class OutcomeChecks(SimulatedCluster cluster, ReleaseLog releases, Violated violated)
{
    public void Check(Command command, Snapshot now)
    {
        CheckExpectation(command);
        if (command is { Outcome: Outcome.Succeeded, IsDryRun: false })
            CheckSuccess(command, now);
        else if (command.Outcome == Outcome.Failed)
            CheckFailure(command, now);
    }

    /// <summary>The volumes at risk that a refusal names, and that the command has not abandoned yet.</summary>
    public static List<string> FlagsAskedBy(Command command) =>
    [
        .. command.Expected.AtRisk.Except(command.Abandoned)
            .Where(volume => command.Outcome == Outcome.Refused
                && command.Message.Contains(volume, StringComparison.Ordinal)),
    ];

    private void CheckExpectation(Command command)
    {
        var expected = command.Expected;
        var isExcused = expected.Obstacle is not null || command.IsDisturbed || command.Outcome switch
        {
            Outcome.Refused => FlagsAskedBy(command).Count > 0,
            Outcome.Failed => expected.IsBroken
                || expected.HalfInitialised.Any(volume => command.Message.Contains($"first start on {volume}", StringComparison.Ordinal)),
            // It may give up waiting for the lease, if it names the holder.
            Outcome.Aborted =>
                command.HasRival && command.Message.Contains("is locked: skep deploy by c", StringComparison.Ordinal),
            _ => true,
        };
        if (!isExcused)
            violated(Invariant.SafeEdit, $"{command} ended as {command.Outcome}: {command.Message}");
        foreach (var write in command.ServiceWrites.Where(write => write.Result is not null))
        {
            if (expected.LeftBehind.TryGetValue(write.Name, out var volume) && write.Result!.Volume != volume
                && !command.Abandoned.Contains(volume))
                violated(Invariant.CurrentCopy,
                    $"{command} started {write.Name} without the data of {volume}, and without the flag");
        }
    }

    private void CheckSuccess(Command command, Snapshot now)
    {
        var target = command.Target;
        foreach (var name in now.NamesWith(target))
        {
            var wanted = target.Find(name);
            if (command.IsRollback && wanted is not null && now.Specs.Find(name)?.Constraints != wanted.Constraints)
                wanted = StayingWithItsData(wanted, command.Before);
            // A deploy leaves a job whose version has run already, even if a failed attempt has replaced its spec since.
            var leavesJobs = command.IsRollback
                ? wanted is not null
                : wanted is { IsJob: true } && now.Specs.Find(name) is not null;
            var difference = now.SpecDifference(name, wanted, leavesJobs);
            if (!command.IsDisturbed && wanted is not null && !IsStrandedWithWarning(command, wanted))
                difference ??= !wanted.IsJob ? now.TaskDifference(wanted)
                    : command.IsRollback ? null
                    : JobDifference(wanted);
            if (difference is not null)
                violated(Invariant.Success, $"after {command}: {difference}");
        }
        if (!command.IsDisturbed && command.Expected is { IsBroken: true, Obstacle: null })
            violated(Invariant.Success, $"{command} succeeded with a broken image: {target}");
        var recorded = releases.Current;
        if (target.Services.Find(service => !service.IsJob
            && !service.IsSameVersion(recorded?.Find(service.Name))) is { } missing)
            violated(Invariant.Success, $"after {command}, the last successful release lacks {missing}: {recorded}");
    }

    /// <summary>A rollback keeps a volume's node, and drops the constraints that exclude it.</summary>
    private static ServiceShape StayingWithItsData(ServiceShape service, Snapshot before)
    {
        if (service is not { Volume: { } volume, Mode: not Mode.Global } || before.Specs.Find(service.Name)?.Volume != volume
            || before.Running[service.Name].FirstOrDefault()?.Host.Name is not { } home)
            return service;
        var met = service.Constraints.Split(',').Where(text => (service with { Constraints = text }).Fits(home));
        return service with { Constraints = string.Join(',', met) };
    }

    /// <summary>The rest of a project can be deployed while a service still waits for the node that has its data.</summary>
    private static bool IsStrandedWithWarning(Command command, ServiceShape service) => service.Volume is { } volume
        && command.Expected.Unreachable.Contains(volume)
        && command.Before.Specs.Find(service.Name) is not null && !command.Before.Running[service.Name].Any()
        && command.Plan!.Findings.Any(finding => finding.Place == $"services.{ComposeFile.KeyOf(service.Name)}");

    private string? JobDifference(ServiceShape job) =>
        cluster.Containers.Exists(
            run => run.Service == job.Name && run.State == Wire.TaskState.Complete && job.Task.Accepts(run.Shape))
            ? null
            : $"the job {job} has not completed";

    /// <summary>An undo must not take a service, under its old name or its new one, away from a volume that it has written to.</summary>
    private bool StaysOnNewVolume(string name, Command command, Snapshot now) => (
        from service in command.Target.Services
        where service.Volume is { } volume && now.Specs.Find(service.Name)?.Volume == volume
            && cluster.Hosts.Any(host => host.Volumes.GetValueOrDefault(volume)?.Writes.Count > 0)
        from former in command.Before.Specs.Services
        where former.Name == service.Name || (command.Target.Find(former.Name) ?? command.Before.Specs.Find(service.Name)) is null
        where former.Volume is not null && former.Volume != service.Volume
        select name == service.Name || name == former.Name || command.Before.Specs.Find(name)?.Volume == service.Volume)
        .Contains(true);

    private void CheckFailure(Command command, Snapshot now)
    {
        // A release stands if only a service that it did not change has no node. The message must say so.
        var staysDeployed = command.Expected.Obstacle is not null
            && command.Message.Contains("stays deployed", StringComparison.Ordinal);
        if (releases.CurrentCommand == command && !command.IsDisturbed && !staysDeployed)
            violated(Invariant.Failure, $"{command} failed, and its release is recorded as successful");
        var previous = releases.Current ?? new([]);
        var isCalm = !command.IsDisturbed && command.Expected.Obstacle is null;
        foreach (var name in now.NamesWith(previous))
        {
            var wanted = previous.Find(name);
            var wasRight = command.Before.SpecDifference(name, wanted, leavesJobs: false) is null;
            var wasRunning = wasRight && wanted is { IsJob: false } && command.Before.IsSettled(name)
                && command.Before.TaskDifference(wanted) is null;
            var difference = now.SpecDifference(name, wanted, leavesJobs: true)
                ?? (wasRunning && isCalm ? now.TaskDifference(wanted!) : null);
            if (difference is null)
                continue;
            if (!command.Differences.Any(line => line.Contains(name, StringComparison.Ordinal)))
                violated(Invariant.Failure,
                    $"after {command}: {difference}. The message does not name it: {command.Message}");
            else if (isCalm && (wasRunning || (wasRight && wanted is null)) && !StaysOnNewVolume(name, command, now))
                violated(Invariant.Failure, $"nothing kept {command} from undoing its changes, but {difference}");
        }
    }
}
