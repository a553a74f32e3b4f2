using Skep.Capacity;

namespace Skep.Lab.Sites;

/// <summary>What the planner predicts for a layout. It leaves out CPU time and packet loss.</summary>
internal sealed class SitePrediction(SiteLayout layout, DiskSync disk, int seed)
{
    private const int Proposals = 300;

    /// <summary>The lab sends one write at a time, so none waits for another.</summary>
    private const int ProposalsPerSecond = 2;

    public bool HasQuorum(int? lost) =>
        layout.Managers.Managers - (lost is { } site ? layout.Managers.ManagersPerSite[site] : 0) >= layout.Managers.Majority;

    /// <summary>Two round trips to a majority: a read barrier, and the commit.</summary>
    public TimeSpan? Write(int leader, int? lost) => 2 * CommitSimulation.Run(Conditions(leader, lost))?.P50;

    /// <param name="leader">The leader's site before the loss.</param>
    public TimeSpan? Recovery(int leader, int lost) => leader == lost ? CommitSimulation.Failover(Conditions(leader, null)) : Write(leader, lost);

    private CommitConditions Conditions(int leader, int? lost) => new()
    {
        Sites = layout.Map,
        Topology = layout.Managers,
        LeaderSite = leader,
        SiteDown = lost,
        Disk = disk,
        Proposals = Proposals,
        ProposalsPerSecond = ProposalsPerSecond,
        Seed = seed,
    };
}
