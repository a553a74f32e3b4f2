using Skep.Docker.Access;

namespace Skep.View.Health;

/// <summary>What a command does, as far as other advice depends on it.</summary>
public enum CommandKind
{
    Other,

    /// <summary>It changes a service's spec, which also resumes a paused update.</summary>
    Update,

    Rollback,
    Doctor,
}

/// <summary>A command, or a setting of a Compose file, that a remedy names.</summary>
/// <param name="Role">The lowest role that may use it.</param>
public sealed record RemedyCommand(string Line, Role Role, CommandKind Kind = CommandKind.Other)
{
    /// <summary>This skep command, for a namespace that is not the reader's own.</summary>
    /// <param name="suffix">That of the namespace's objects, such as @team-a; empty for the reader's own.</param>
    public RemedyCommand In(string suffix) =>
        suffix.Length == 0 ? this : this with { Line = $"SKEP_NAMESPACE={suffix[1..]} {Line}", Role = Role.Admin };
}

/// <summary>Creates the commands of remedies.</summary>
public static class Run
{
    public static readonly RemedyCommand Doctor = new("skep doctor", Role.Admin, CommandKind.Doctor);

    /// <summary>The setting of a Compose file with which an update needs no room for an extra task.</summary>
    public static readonly RemedyCommand StopFirst = AsDeveloper("order: stop-first");

    public static RemedyCommand AsViewer(string line) => new(line, Role.Viewer);

    public static RemedyCommand AsLogViewer(string line) => new(line, Role.LogViewer);

    public static RemedyCommand AsDeveloper(string line) => new(line, Role.Developer);

    /// <summary>Also for every command that runs on a host.</summary>
    public static RemedyCommand AsAdmin(string line) => new(line, Role.Admin);

    /// <param name="target">A service or a task.</param>
    public static RemedyCommand Logs(string target) => AsLogViewer($"docker service logs {target}");

    internal static RemedyCommand Logs(ServiceRow service) =>
        IsInProject(service) ? AsLogViewer($"skep logs {service.Name}") : Logs(service.Name);

    public static RemedyCommand LastLogs(string target) => AsLogViewer($"docker service logs --tail 20 {target}");

    public static RemedyCommand Update(string service, string flags) =>
        new($"docker service update {flags} {service}", RoleToChange(service), CommandKind.Update);

    public static RemedyCommand Restart(string service) => Update(service, "--force");

    internal static RemedyCommand Restart(ServiceRow service) => IsInProject(service)
        ? new RemedyCommand($"skep restart -p {service.Stack} {service.Name}", Role.Developer, CommandKind.Update)
        : Restart(service.Name);

    public static RemedyCommand Scale(string service, long replicas) =>
        new($"docker service scale {service}={replicas}", RoleToChange(service));

    public static RemedyCommand RollBack(string service) =>
        new($"docker service rollback {service}", RoleToChange(service), CommandKind.Rollback);

    /// <param name="release">Null for the one before the current release.</param>
    public static RemedyCommand RollBackProject(string project, int? release = null) =>
        new($"skep rollback {project}{(release is null ? "" : $" --to {release}")}", Role.Developer, CommandKind.Rollback);

    public static RemedyCommand UpdateNode(string node, string flags) => new($"docker node update {flags} {node}", Role.Operator);

    /// <summary>Whether the service is in a project of the reader's own namespace, and not in an add-on.</summary>
    private static bool IsInProject(ServiceRow service) =>
        service.Stack.Length > 0 && HealthFacts.Split(service.Name).Suffix.Length == 0
        && RoleToChange(service.Name) == Role.Developer;

    private static Role RoleToChange(string service) =>
        service.StartsWith("skep-", StringComparison.Ordinal) ? Role.Admin : Role.Developer;
}
