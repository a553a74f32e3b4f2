using System.Globalization;
using System.Text.RegularExpressions;

namespace Skep.View;

/// <summary>Puts the errors of engines into words, with the command that helps.</summary>
internal static partial class FailureCause
{
    private static readonly string[] s_imageErrors = ["No such image", "pull access denied", "manifest unknown", "not found: manifest", "unauthorized", "manifest for"];

    /// <returns>Why, in words that follow a colon, and what helps; empty if nobody knows.</returns>
    public static (string Why, string Remedy) Of(ServiceCase about, TaskRow task)
    {
        var (service, needs, error, node) = (about.Service, about.Needs(), task.Error, task.Node);
        var rollback = needs.HasPrevious && service.Update != "rollback_completed" ? $"`docker service rollback {service.Name}`" : "";
        if (Exit().Match(error) is { Success: true } exit)
            return OfExit(service, needs, int.Parse(exit.Groups[1].ValueSpan, CultureInfo.InvariantCulture), error);
        if (StoredId().Match(error) is { Success: true } stored && needs.Files.FirstOrDefault(file => file.Id == stored.Groups[2].Value) is { } file)
            return OfFile(service, file);
        if (Port().Match(error) is { Success: true } taken)
        {
            var port = taken.Groups["port"].Value;
            return (
                $"port {port} on {node} is in use by "
                + $"{(about.HoldersOf(port) is { Count: > 0 } holders ? ServiceTroubles.Names(holders) : "a process or container outside the cluster")}",
                    $"on {node}, find the container with `docker ps --filter publish={port}`, or the process with `ss "
                    + "-lntup`");
        }
        if (s_imageErrors.Any(text => error.Contains(text, StringComparison.OrdinalIgnoreCase)))
        {
            if (RegistryTroubles.CauseOf(task) is { } cause)
                return cause;
            var before = needs.PreviousImage.Length > 0 && needs.PreviousImage != service.Image && rollback.Length > 0
                ? $"{rollback} returns to {needs.PreviousImage}; " : "";
            return (ErrorText.Short(error),
                $"{before}check that the image exists. If its registry needs credentials: `skep image login "
                + $"{ImageName.RegistryOf(task.Image.Split('@')[0])}`");
        }
        if (Folder().Match(error) is { Success: true } folder)
            return ($"the bind mount source {folder.Groups[1].Value} does not exist on {node}",
                $"create it on each node that may run {service.Name}: `mkdir -p {folder.Groups[1].Value}`");
        if (error.Contains("is not a shared or slave mount", StringComparison.Ordinal))
            return (ErrorText.Short(error), $"on {node} and each other node where it fails: `mount --make-rshared /`");
        if (Executable().Match(error) is { Success: true } program)
            return (
                $"the command {program.Groups[1].Value} "
                + $"{(error.Contains("permission denied", StringComparison.Ordinal) ? "is not executable" : "was not found in its image")}", rollback);
        if (error.Contains("exec format error", StringComparison.Ordinal))
            return ($"its image does not support the architecture of {node}", rollback);
        if (User().Match(error) is { Success: true } user)
            return ($"its image has no user {user.Groups[1].Value}", $"`docker service update --user root {service.Name}` runs it as root");
        if (error.Contains("no space left on device", StringComparison.Ordinal))
            return ($"the disk of {node} is full",
                $"on {node}, `docker system prune --force` removes stopped containers and dangling images, and `du -hxd2 /var/lib/docker /var/log` "
                + "shows what else takes space");
        return (error.Length > 0 ? ErrorText.Short(error) : "no error was reported", rollback);
    }

    private static (string Why, string Remedy) OfExit(ServiceRow service, ServiceNeeds needs, int code, string error)
    {
        var logs = $"check the logs: `docker service logs {service.Name}`";
        if (error.Contains("unhealthy container", StringComparison.Ordinal))
            return ($"its health check failed{(needs.HealthCheck.Length > 0 ? $" ({CommandWords.Of(needs.HealthCheck.Split(' '))})" : "")}, so it was stopped",
                $"{logs}. If it only needs more time to start: `docker service update --health-start-period 2m {service.Name}`");
        if (code == 137 && needs.MemoryLimit > 0)
            return ($"it was killed, probably for exceeding its memory limit of {Quantities.Size(needs.MemoryLimit)}", $"`docker service update --limit-memory {2 * needs.MemoryLimit >> 20}M {service.Name}`");
        return (code switch
        {
            137 => "it was killed (exit code 137), by a user or because its node ran out of memory",
            139 => "it crashed (exit code 139)",
            143 => "it was terminated by SIGTERM (exit code 143)",
            _ => $"task: non-zero exit ({code})",
        }, logs);
    }

    private static (string Why, string Remedy) OfFile(ServiceRow service, StoredFile file)
    {
        var renew = $"`docker service update --{file.Kind}-rm {file.Name} --{file.Kind}-add {(file.Options.Length > 0 ? "source=" : "")}{file.Name}{file.Options} {service.Name}`";
        return ($"the {file.Kind} {file.Name} that it uses was removed{(file.State == FileState.Replaced ? ", and a different one now has that name" : "")}",
            file.State == FileState.Replaced ? renew
                : $"recreate it with `docker {file.Kind} create {file.Name} FILE`, and then {renew}");
    }

    [GeneratedRegex(@"non-zero exit \((\d{1,3})\)")]
    private static partial Regex Exit();

    [GeneratedRegex(@"\b(secret|config) ([a-z0-9]{25})\b")]
    private static partial Regex StoredId();

    [GeneratedRegex(@"Bind for \S*:(?<port>\d+) failed|listen (?:tcp|udp|sctp)\d? \S*:(?<port>\d+): bind: address already in use"
        + @"|failed to bind host port (?:for )?[\d.]+:(?<port>\d+)\S*: address already in use")]
    private static partial Regex Port();

    [GeneratedRegex(@"bind source path does not exist: (\S+)")]
    private static partial Regex Folder();

    [GeneratedRegex("exec: \"([^\"]+)\": (?:stat [^:]*: no such file|executable file not found|permission denied|no such file)")]
    private static partial Regex Executable();

    [GeneratedRegex(@"unable to find (?:user|group) ([^\s:]+)")]
    private static partial Regex User();
}
