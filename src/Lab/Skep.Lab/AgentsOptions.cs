using System.Net;
using Skep.Engines.Simulated;

namespace Skep.Lab;

/// <summary>The options of <c>skep lab agents</c>.</summary>
internal sealed record AgentsOptions
{
    /// <summary>The host:port of each manager; at least one.</summary>
    public required IReadOnlyList<string> Managers { get; init; }

    public required string Token { get; init; }

    public required int Count { get; init; }

    /// <summary>How many agents join at a time, at most.</summary>
    public int JoinParallel { get; init; } = 64;

    /// <summary>The beginning of the nodes' hostnames. A number follows it.</summary>
    public string Prefix { get; init; } = "agent-";

    /// <summary>How many statuses one call has, at most. Stock engines send one.</summary>
    public int StatusesPerCall { get; init; } = 1;

    /// <summary>The engines belong to these sites in turn, and connect from their addresses.</summary>
    public IReadOnlyList<(string Name, IPAddress Address)> Sites { get; init; } = [];

    public int Seed { get; init; } = 1;

    public SimulationOptions Simulation { get; init; } = new();

    public TroubleOptions Trouble { get; init; } = new();

    /// <summary>How long the agents run; null: until a signal comes.</summary>
    public TimeSpan? Duration { get; init; }

    /// <summary>The time between lines of progress; zero: there are none.</summary>
    public TimeSpan StatusInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The file in which the report is kept up to date; null when there is none.</summary>
    public string? ReportPath { get; init; }
}
