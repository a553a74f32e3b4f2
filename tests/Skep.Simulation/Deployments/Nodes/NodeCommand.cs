namespace Skep.Simulation.Deployments.Nodes;

/// <summary>One run of skep apply, skep upgrade engines or skep machine rm: what cluster.yaml says, and what came of it.</summary>
/// <param name="Workers">The count of the worker group.</param>
internal sealed record NodeCommand(int Workers)
{
    /// <summary>The engine version that all hosts are to have.</summary>
    public int Engine { get; init; } = 1;

    /// <summary>The machine that skep machine rm destroys; null for the other commands.</summary>
    public string? Removes { get; init; }

    /// <summary>The worker for which the file says availability: drain.</summary>
    public string? Drains { get; init; }

    public IReadOnlySet<string> Abandoned { get; init; } = new HashSet<string>();

    public bool IsDryRun { get; init; }

    /// <summary>The process is killed after so many writes; 0 for never.</summary>
    public int KilledAfter { get; init; }

    public override string ToString() => $"{(Removes is null ? $"apply (count {Workers}, engine {Engine}, drain {Drains})" : $"machine rm {Removes}")}"
        + $"{(IsDryRun ? " --dry-run" : "")}{string.Concat(Abandoned.Order().Select(name => $" --abandon-volume {name}"))}";
}

/// <summary>What a node command has shown and done.</summary>
internal sealed class NodeOutcome
{
    public Users.Outcome Outcome { get; set; }

    public string Message { get; set; } = "";

    /// <summary>The hosts whose drain, removal or destruction a dry run lists.</summary>
    public HashSet<string> Listed { get; } = [];

    /// <summary>The data for which a dry run asks for the flag.</summary>
    public HashSet<string> AtRisk { get; } = [];

    /// <summary>The hosts that a real run has drained, removed or destroyed.</summary>
    public HashSet<string> Taken { get; } = [];
}
