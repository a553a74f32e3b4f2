using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>Why a task has failed, and what helps.</summary>
/// <param name="Why">In words that follow a colon.</param>
internal sealed record FailureCause(Cause Cause, string Why, Remedy Remedy)
{
    public static Remedy ProvideDevices =>
        $"connect its devices to a host with host-access: true in cluster.yaml, and run {Run.AsAdmin("skep apply")}";

    public static FailureCause Of(ServiceCase about, TaskRow task)
    {
        var cause = OfError(about, task);
        if (NodeTrust.IsTrusted(about.Nodes.FirstOrDefault(node => node.Id == task.NodeId)?.Labels))
            return cause;
        // Nobody here can log in to that node, and it gets no registry credentials.
        Remedy drain = $"{task.Node} is untrusted. If its tasks fail only there: {Run.UpdateNode(task.Node, "--availability drain")}";
        var otherwise = cause.Cause == Cause.PullFailed
            ? Remedy.Of($"Its image must be public")
            : Remedy.Of($"Otherwise, check the logs: {Run.Logs(about.Service)}");
        return cause with { Remedy = drain.Then(otherwise) };
    }

    private static FailureCause OfError(ServiceCase about, TaskRow task)
    {
        var (service, needs, error, node) = (about.Service, about.Needs(), TaskErrors.Parse(task.Error), task.Node);
        var rollback = RollbackAdvice.ForTasks(about);
        Remedy RollBackOr(Remedy otherwise) => rollback ?? otherwise;
        if (needs.Files.FirstOrDefault(file => file.Id == error.FileId) is { } file)
            return OfFile(service, file);
        return error.Kind switch
        {
            TaskError.NonZeroExit when error.Number is { } code => OfExit(service, needs, code, error.IsUnhealthy),
            TaskError.PortInUse when error.Number is { } port => OfPort(about, port, node),
            TaskError.MissingImage => RegistryProblems.CauseOf(task, needs) ?? OfImage(service, needs, task, rollback),
            TaskError.MissingBindSource => new(
                Cause.MissingBindSource, $"the bind mount source {error.Detail} does not exist on {node}",
                $"create it on each node that may run {service.Name}: {Run.AsAdmin($"mkdir -p {ShellWord.Quote(error.Detail)}")}"),
            TaskError.MountNotShared => new(
                Cause.MountNotShared, ErrorText.Short(task.Error),
                $"on {node} and each other node where it fails: {Run.AsAdmin("mount --make-rshared /")}"),
            TaskError.MissingCommand or TaskError.MissingShell =>
                new(Cause.BadCommand, $"the command {error.Detail} was not found in its image",
                    RollBackOr($"correct its command, or its image")),
            TaskError.CommandNotExecutable => new(Cause.BadCommand, $"the command {error.Detail} is not executable",
                RollBackOr($"correct its command, or make the file executable")),
            TaskError.WrongArchitecture =>
                new(Cause.WrongArchitecture, $"its image does not support the architecture of {node}",
                    RollBackOr($"build the image for that architecture too, or add a constraint on node.platform.arch")),
            TaskError.UnknownUser => new(
                Cause.UnknownUser, $"its image has no user {error.Detail}",
                    $"{Run.Update(service.Name, "--user root")} runs it as root"),
            TaskError.DiskFull => new(
                Cause.DiskFull, $"the disk of {node} is full",
                $"on {node}, {Run.AsAdmin("docker image prune --force")} removes dangling images, "
                + $"and {Run.AsAdmin("du -hxd2 /var/lib/docker /var/lib/containerd /var/log")} shows what else takes space"),
            TaskError.MissingRuntime => new(Cause.RuntimeDown, $"{node} lacks {error.Detail}, which Docker needs to start containers",
                $"on {node}, reinstall the package that has it: runc, containerd or containerd.io"),
            TaskError.Evicted => OfEviction(about, task),
            TaskError.MissingWrapper => new(Cause.NoHostAccess, $"the runtime wrapper for host access is missing or inactive on {node}",
                $"check that {node} has host-access: true in cluster.yaml, and run {Run.AsAdmin("skep apply")}"),
            TaskError.GrantFailed => new(Cause.NoHostAccess, $"{node} cannot grant it host access: {error.Detail}", ProvideDevices),
            TaskError.DamagedImage => new(Cause.TaskFailed,
                $"layers of its image are missing from Docker's data on {node} ({ErrorText.Short(task.Error)})",
                Remedy.Of($"on {node}, remove that image and its stopped containers, so that it is pulled again")
                    .Then($"Also remove other images that share those layers")
                    .Then($"Look for a cleanup job that deletes files in Docker's data")),
            TaskError.NoSuchContainer => new(Cause.TaskFailed, $"its container was removed from {node}",
                $"look for a job on {node} that removes containers, such as docker system prune"),
            _ => new(Cause.TaskFailed, task.Error.Length > 0 ? ErrorText.Short(task.Error) : "no error was reported",
                RollBackOr($"on {node}, {Run.AsAdmin("journalctl -u docker -n 20")} shows the engine's errors")),
        };
    }

    private static FailureCause OfExit(ServiceRow service, ServiceNeeds needs, int code, bool isUnhealthy)
    {
        Remedy logs = $"check the logs: {Run.Logs(service)}";
        if (isUnhealthy)
        {
            var check = needs.HealthCheck.Length > 0 ? $" ({CommandWords.Of(needs.HealthCheck.Split(' '))})" : "";
            return new(Cause.Unhealthy, $"its health check failed{check}, so it was stopped",
                logs.Then($"If it only needs more time to start: {Run.Update(service.Name, "--health-start-period 2m")}"));
        }
        if (code == 137 && needs.MemoryLimit > 0)
        {
            return new(Cause.OutOfMemory,
                $"it was killed, probably for exceeding its memory limit of {Quantities.Size(needs.MemoryLimit)}",
                Run.Update(service.Name, $"--limit-memory {2 * needs.MemoryLimit >> 20}M"));
        }
        var why = code switch
        {
            137 => "it was killed (exit code 137), by a user or because its node ran out of memory",
            139 => "it crashed (exit code 139)",
            143 => "it was terminated by SIGTERM (exit code 143)",
            _ => $"task: non-zero exit ({code})",
        };
        return new(Cause.NonZeroExit, why, logs);
    }

    /// <summary>The service has not changed, so it is the node that has lost a label.</summary>
    private static FailureCause OfEviction(ServiceCase about, TaskRow task)
    {
        var labels = about.Nodes.FirstOrDefault(node => node.Id == task.NodeId)?.Labels;
        var lost = Constraint.Of(about.Needs().Constraints).Select(constraint => constraint.Label).OfType<LabelRule>()
            .Where(label => label.IsRequired && labels?.GetValueOrDefault(label.Name) != label.Value).ToList();
        if (lost.Find(label => label.HostLabel is not null)?.HostLabel is { } missing)
            return new(Cause.Evicted, $"{task.Node} no longer has {missing.Subject}", ProvideDevices);
        var flags = string.Join(' ', lost.Select(label => label.Flag));
        var undo = flags.Length > 0 ? Run.UpdateNode(task.Node, flags) : Remedy.Of($"undo the change of {task.Node}");
        return new(Cause.Evicted, ErrorText.Short(task.Error), $"unless this is intended, {undo}");
    }

    private static FailureCause OfPort(ServiceCase about, int port, string node)
    {
        var holder = about.HoldersOf(port)(node) is { Count: > 0 } holders
            ? ServiceProblems.Names(holders)
            : "a process or container outside the cluster";
        return new(Cause.PortInUse, $"port {port} on {node} is in use by {holder}",
            $"on {node}, find the container with {Run.AsAdmin($"docker ps --filter publish={port}")}, "
            + $"or the process with {Run.AsAdmin("ss -lntup")}");
    }

    private static FailureCause OfImage(ServiceRow service, ServiceNeeds needs, TaskRow task, RemedyCommand? rollback)
    {
        var hasChanged = needs.PreviousImage.Length > 0 && needs.PreviousImage != service.Image;
        var before = hasChanged && rollback is not null ? Remedy.Of($"{rollback} returns to {needs.PreviousImage}; ") : Remedy.None;
        var login = Run.AsAdmin($"skep image login {ImageName.RegistryOf(task.Image.Split('@')[0])}");
        return new(Cause.PullFailed, ErrorText.Short(task.Error),
            Remedy.Of($"{before}check that the image exists").Then($"If its registry needs credentials: {login}"));
    }

    private static FailureCause OfFile(ServiceRow service, StoredFile file)
    {
        var source = file.Options.Length > 0 ? $"source={file.Name}{file.Options}" : file.Name;
        var renew = Run.Update(service.Name, $"--{file.Kind}-rm {file.Name} --{file.Kind}-add {source}");
        var why = $"the {file.Kind} {file.Name} that it uses was removed";
        return file.State == FileState.Replaced
            ? new(Cause.FileRemoved, $"{why}, and a different one now has that name", renew)
            : new(Cause.FileRemoved, why,
                $"recreate it with {Run.AsDeveloper($"docker {file.Kind} create {file.Name} FILE")}, and then {renew}");
    }
}
