using Skep.Client;
using Skep.Planning;
using Skep.Simulation.Deployments.Checks;

namespace Skep.Simulation.Deployments.Users;

internal enum Outcome
{
    Running,
    Succeeded,
    Refused,

    /// <summary>It failed, and undid what it could.</summary>
    Failed,

    /// <summary>It ended with another error, such as a lost connection.</summary>
    Aborted,
    Killed,
}

/// <summary>A change of one of the project's services that the manager has accepted.</summary>
/// <param name="Result">Null if the service was removed.</param>
internal sealed record ServiceWrite(string Name, bool IsCreation, ServiceShape? Result)
{
    /// <summary>The run of a job that it has begun, if that has no completions and so only ends the former run.</summary>
    public (string Service, ulong Iteration)? EmptyRun { get; init; }
}

/// <summary>One run of skep deploy or skep rollback: what was asked, what goes wrong, and what came of it.</summary>
/// <param name="file">The file to deploy, or that of the release which a rollback must restore; null if there is no such release.</param>
internal sealed class Command(ComposeFile? file)
{
    public ComposeFile? File => file;

    public bool IsRollback { get; init; }

    /// <summary>The value of --to.</summary>
    public int? To { get; init; }

    public bool IsDryRun { get; init; }

    public IReadOnlySet<string> Abandoned { get; init; } = new HashSet<string>();

    /// <summary>The process is killed after so many writes; 0 for never.</summary>
    public int KilledAfter { get; init; }

    /// <summary>The write during which a manager fails; null for none. It excuses nothing.</summary>
    public Cluster.LostWrite? Lost { get; init; }

    /// <summary>Also the user that its release records.</summary>
    public string Name { get; set; } = "";

    /// <summary>Whether a node failed while it ran.</summary>
    public bool IsDisturbed { get; set; }

    /// <summary>Whether another command ran at the same time.</summary>
    public bool HasRival { get; set; }

    /// <summary>The file with the digests that must run.</summary>
    public ComposeFile Target { get; set; } = new([]);

    public Expectation Expected { get; set; } = new();

    /// <summary>The cluster when the last plan was shown, or when it got the lease.</summary>
    public Snapshot Before { get; set; } = null!;

    public DeployPlan? Plan { get; set; }

    /// <summary>Every request that changes something, with its body.</summary>
    public List<Cluster.ApiRequest> Writes { get; } = [];

    public List<ServiceWrite> ServiceWrites { get; } = [];

    public Outcome Outcome { get; set; }

    public CommandException? Error { get; set; }

    /// <summary>The services that its failure names as different from the last successful release.</summary>
    public IReadOnlyList<string> Differences { get; set; } = [];

    public string Message => Error is null ? "" : string.Join(" | ", [Error.Message, .. Error.Details]);

    public Command Abandoning(IEnumerable<string> volumes) =>
        new(file) { IsRollback = IsRollback, To = To, Abandoned = Abandoned.Union(volumes).ToHashSet() };

    public override string ToString() => $"{Name}: skep {(IsRollback ? "rollback" : "deploy")}"
        + (To is { } number ? $" --to {number}" : "")
        + (IsDryRun ? " --dry-run" : "")
        + string.Concat(Abandoned.Select(volume => $" --abandon-volume {volume}"));
}
