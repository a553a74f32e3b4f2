using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Volumes;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Checks;

/// <summary>Compares a command's plan with its writes, and with what happened to containers and volumes.</summary>
internal sealed class PlanChecks(DataWatch data, Violated violated)
{
    /// <summary>Checks what a plan says about the cluster, at the moment when it is shown.</summary>
    public void CheckShown(Command command)
    {
        var plan = command.Plan!;
        if (command.HasRival || command.IsDisturbed || plan.Refusals.Any())
            return;
        foreach (var volume in plan.Volumes)
        {
            var current = data.CurrentCopyOf(volume.Name);
            var isTrue = volume.State switch
            {
                VolumeState.New => current is null,
                VolumeState.Empty =>
                    !command.Before.Copies.Any(copy => copy.Name == volume.Name && copy.Host.Name == volume.Hostname),
                // The plan names the former node of a lost disk, and must say that its services cannot run there.
                VolumeState.Existing => current is null || (current.Host.Name == volume.Hostname
                    && (!current.IsDestroyed
                        || plan.Services.Any(step => step.IsStranded && step.Wanted.Data.Contains(volume.Name)))),
                _ => true,
            };
            if (!isTrue)
                Fail(command, $"it calls {volume.Name} {volume.State} on {volume.Hostname}; the last write went to {current?.Host.Name}");
        }
        foreach (var step in plan.Services.Where(step => step.Action is ServiceAction.Update or ServiceAction.Replace))
            CheckChanges(command, step);
    }

    public void CheckEnded(Command command, Snapshot now)
    {
        if (command.IsDryRun || command.Outcome == Outcome.Refused)
        {
            if (LastingWrite(command) is { } write)
                Fail(command, $"it was refused or a dry run, but sent {write.Method} {write.Path} {write.Body}");
        }
        else if (command.Outcome == Outcome.Succeeded)
        {
            CheckWrites(command);
            if (!command.IsDisturbed)
                CheckContainers(command, now);
        }
    }

    /// <summary>Checks a deploy of the file that has just been deployed.</summary>
    public void CheckRepeated(Command command, Snapshot now)
    {
        if (command.Outcome != Outcome.Succeeded || !command.Plan!.IsEmpty)
            violated(Invariant.Idempotent,
                $"{command} has a plan that is not empty, and ended as {command.Outcome} {command.Message}");
        else if (LastingWrite(command) is { } write)
            violated(Invariant.Idempotent, $"{command} sent {write.Method} {write.Path} {write.Body}");
        else if (now.Started != command.Before.Started)
            violated(Invariant.Idempotent, $"a container started during {command}");
    }

    /// <summary>The first write that is for neither a lease nor the probe that asks nodes for a volume.</summary>
    private static Cluster.ApiRequest? LastingWrite(Command command) =>
        command.Writes.Find(write => write.Path.Split('/')[1] switch
    {
        "services" => command.ServiceWrites.Count > 0,
        "configs" => write.Method == "POST"
            && !write.Body.Contains($"\"{RecordLabels.Kind}\":\"{RecordLabels.Lease}\"", StringComparison.Ordinal),
        _ => true,
    });

    private void CheckChanges(Command command, ServiceStep step)
    {
        if (command.Before.Specs.Find(step.Name) is not { } old || command.Target.Find(step.Name) is not { } wanted)
            return;
        var hasNewDigest = old.Task.Digest is { } digest && (wanted.Task.Digest ?? digest) != digest;
        (string Field, bool Differs)[] fields =
        [
            ("image", old.Task.Tag != wanted.Task.Tag || hasNewDigest),
            ("environment", old.Task.Setting != wanted.Task.Setting),
            ("volumes", old.Volume != wanted.Volume),
            ("configs", old.Task.Config != wanted.Task.Config),
            ("secrets", old.Task.Secret != wanted.Task.Secret),
            ("mode", old.Mode != wanted.Mode),
            ("replicas", old.Replicas != wanted.Replicas),
            ("placement", old.Constraints != wanted.Constraints),
            ("ports", old.Port != wanted.Port),
        ];
        foreach (var (field, _) in fields.Where(field => field.Differs))
        {
            if (!step.Changes.Any(change => change.Field.StartsWith(field, StringComparison.Ordinal)))
                Fail(command, $"it does not list the change of {field} from {old} to {wanted}");
        }
        if (wanted.Task.Secret is { } secret
            && step.Changes.Any(change => change.ToString().Contains(secret, StringComparison.Ordinal)))
            Fail(command, $"it shows the secret of {step.Name}");
    }

    private void CheckWrites(Command command)
    {
        var plan = command.Plan!;
        var planned = plan.Services.Where(step => step.IsChange)
            .Select(step => $"{(step.Action == ServiceAction.Retry ? ServiceAction.Update : step.Action)} {step.Name}")
            .Concat(plan.Removed.Select(service => $"Remove {service.Spec.Name}"))
            .Order(StringComparer.Ordinal);
        var done = command.ServiceWrites.GroupBy(write => write.Name)
            .Select(writes => $"{ActionOf([.. writes])} {writes.Key}")
            .Order(StringComparer.Ordinal);
        if (!planned.SequenceEqual(done))
            Fail(command, $"it says [{string.Join(", ", planned)}], and the command did [{string.Join(", ", done)}]");
    }

    private static string ActionOf(List<ServiceWrite> writes) =>
        writes[^1].Result is null ? "Remove"
        : writes[0].IsCreation ? nameof(ServiceAction.Create)
        : writes.Exists(write => write.IsCreation) ? nameof(ServiceAction.Replace)
        : nameof(ServiceAction.Update);

    private void CheckContainers(Command command, Snapshot now)
    {
        var (plan, before) = (command.Plan!, command.Before);
        foreach (var step in plan.Services.Where(step => !step.RestartsTasks && before.IsSettled(step.Name)))
        {
            var (old, running) = (before.Running[step.Name].ToList(), now.Running[step.Name].ToList());
            if (old.Intersect(running).Count() < Math.Min(old.Count, running.Count))
                Fail(command, $"it says that {step.Name} keeps its tasks, but they were replaced");
        }
        foreach (var container in now.Running.SelectMany(containers => containers).Where(container => !container.IsGlobal))
        {
            var volume = plan.Volumes.FirstOrDefault(volume => volume.Name == container.Shape.Volume);
            if (container.Shape.Volume is not null && command.Target.Find(container.Service)?.IsJob == false
                && volume?.Hostname != container.Host.Name)
                Fail(command,
                    $"it puts {container.Shape.Volume} on {volume?.Hostname ?? "no node"}, and {container} uses it");
        }
        foreach (var name in before.Specs.Services.Select(service => service.Volume).OfType<string>())
        {
            var isDetached = !now.Specs.UsersOf(name).Any() && !command.Target.UsersOf(name).Any()
                && data.CurrentCopyOf(name) is not null;
            if (isDetached && !plan.Volumes.Any(volume => volume.Name == name && volume.State == VolumeState.Detached))
                Fail(command, $"it does not say that {name} is left unused");
        }
    }

    private void Fail(Command command, string message) => violated(Invariant.TruePlan, $"the plan of {command}: {message}");
}
