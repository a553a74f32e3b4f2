namespace Skep.Capacity;

/// <summary>The conditions under which a <see cref="CommitSimulation"/> measures commits.</summary>
internal sealed record CommitConditions
{
    public required SiteMap Sites { get; init; }

    public required Topology Topology { get; init; }

    /// <summary>The leader's site, which must have managers.</summary>
    public required int LeaderSite { get; init; }

    /// <summary>The site whose managers are all down; null: none is. It must not be the leader's.</summary>
    public int? SiteDown { get; init; }

    public required DiskSync Disk { get; init; }

    /// <summary>How much longer than half the round trip a message takes, on average, as a share of that. The extra time is exponentially distributed.</summary>
    public double LinkJitter { get; init; } = 0.02;

    /// <summary>How many proposals are measured.</summary>
    public int Proposals { get; init; } = 2000;

    /// <summary>The average rate of proposals, which come at random moments. Each is one entry, like a turn of the leader's loop.</summary>
    public double ProposalsPerSecond { get; init; } = 100;

    public int Seed { get; init; } = 1;
}
