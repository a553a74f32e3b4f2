namespace Skep.Lab.Cloud;

/// <summary>How a provider's stub misbehaves.</summary>
public sealed record CloudOptions
{
    /// <summary>The share of calls that fail with a 5xx or a broken connection: half of them before their work is done, half after.</summary>
    public double Failures { get; init; }

    /// <summary>This many of the machines are made and never come up.</summary>
    public int Dead { get; init; }

    /// <summary>How long a machine takes from its creation or power-on until it is active.</summary>
    public TimeSpan Boot { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Lists show what was so long ago.</summary>
    public TimeSpan Lag { get; init; }

    /// <summary>More calls than this within a second are answered with 429.</summary>
    public int CallsPerSecond { get; init; } = 100;

    /// <summary>The account may have this many machines.</summary>
    public int Limit { get; init; } = 10_000;

    public int Seed { get; init; } = 1;
}
