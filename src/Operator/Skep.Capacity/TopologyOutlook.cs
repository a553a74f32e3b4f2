namespace Skep.Capacity;

/// <summary>The commit latency with the leader at a site while another site, or none, is down; null when it cannot commit.</summary>
internal sealed record LeaderLatency(int LeaderSite, int? SiteDown, CommitLatency? Latency);

/// <summary>What to expect of a topology: the failures that it survives, and its commit latencies with the leader at each site and each other site down.</summary>
internal sealed class TopologyOutlook
{
    // These are enough for a p99 that varies by only some percent. Where only the median is shown, fewer are enough.
    private const int Proposals = 2000;
    private const int ProposalsWhileDown = 500;

    public TopologyOutlook(SiteMap sites, Topology topology, DiskSync disk, int seed)
    {
        Topology = topology;
        Survives = Enum.GetValues<FailureKind>().ToDictionary(kind => kind, kind => Survival.Of(topology, kind));
        Latencies = [.. Cases(topology).AsParallel().AsOrdered().Select(at => new LeaderLatency(at.Leader, at.Down, CommitSimulation.Run(new CommitConditions
        {
            Sites = sites,
            Topology = topology,
            LeaderSite = at.Leader,
            SiteDown = at.Down,
            Disk = disk,
            Proposals = at.Down is null ? Proposals : ProposalsWhileDown,
            Seed = seed,
        })))];
        var whole = Latencies.Where(l => l.SiteDown is null && l.Latency is not null).OrderBy(l => l.Latency!.Value.P50).ToList();
        (Best, Worst) = (whole[0], whole[^1]);
    }

    public Topology Topology { get; }

    public IReadOnlyDictionary<FailureKind, Survival> Survives { get; }

    public IReadOnlyList<LeaderLatency> Latencies { get; }

    /// <summary>The latency with the leader at its best site, while all sites are up.</summary>
    public LeaderLatency Best { get; }

    /// <summary>The latency with the leader at its worst site, while all sites are up.</summary>
    public LeaderLatency Worst { get; }

    /// <summary>The latency with the worst site down and the leader at the best remaining one; null when there can be no leader then.</summary>
    public CommitLatency? WithWorstSiteDown
    {
        get
        {
            var best = Topology.UsedSites.Select(down => Latencies.Where(l => l.SiteDown == down && l.Latency is not null)
                .Select(l => l.Latency).OrderBy(l => l!.Value.P50).FirstOrDefault()).ToList();
            return best.Contains(null) ? null : best.MaxBy(l => l!.Value.P50);
        }
    }

    private static IEnumerable<(int Leader, int? Down)> Cases(Topology topology) =>
        from leader in topology.UsedSites
        from down in topology.UsedSites.Select(site => (int?)site).Prepend(null)
        where down != leader
        select (leader, down);
}
