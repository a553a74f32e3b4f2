namespace Skep.Engines;

/// <summary>An agent's description, and how it reports.</summary>
public sealed record AgentSettings
{
    /// <summary>What the node tells managers about itself.</summary>
    public required Wire.NodeDescription Description { get; init; }

    /// <summary>The address from which it connects to managers; null for any.</summary>
    public System.Net.IPAddress? LocalAddress { get; init; }

    /// <summary>How many task statuses one call has at most. Stock engines send one.</summary>
    public int StatusesPerCall { get; init; } = 1;

    /// <summary>
    /// Runs the code that takes in assignments. When thousands of agents share one process, a burst of assignments would hold up the answers to their other calls. A real
    /// engine gets its answers while it takes in assignments.
    /// </summary>
    public TaskScheduler Assignments { get; init; } = TaskScheduler.Default;
}
