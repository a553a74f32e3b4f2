namespace Skep.Lab;

/// <summary>What is wrong with some of the nodes of a fleet. The seed decides which ones, and when.</summary>
internal sealed record TroubleOptions
{
    /// <summary>The average number of power losses in the whole fleet.</summary>
    public double DeathsPerMinute { get; init; }

    /// <summary>How long a node stays without power: a random time between the two. Null: it does not return.</summary>
    public (TimeSpan Min, TimeSpan Max)? ReturnAfter { get; init; }

    /// <summary>The share of returns, 0 to 1, without the containers that ran before.</summary>
    public double ReturnEmpty { get; init; }

    /// <summary>The share of nodes, 0 to 1, whose containers take <see cref="SlowFactor"/> times longer to start.</summary>
    public double SlowShare { get; init; }

    public double SlowFactor { get; init; } = 1;

    /// <summary>The share of nodes, 0 to 1, whose heartbeats go on while their tasks stay in PREPARING.</summary>
    public double StuckShare { get; init; }
}
