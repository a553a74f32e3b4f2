namespace Skep.Capacity;

/// <summary>Chooses the topologies that are compared, and the one that is recommended.</summary>
internal static class TopologyChoice
{
    /// <summary>With more managers, every commit would only wait for more of them.</summary>
    public const int MostManagers = 9;

    // These are the usual numbers of managers and sites. 6(4) is shown for comparison with 5(4).
    private static readonly (int Managers, int Sites)[] Usual = [(3, 1), (5, 1), (3, 3), (5, 3), (5, 4), (6, 4), (5, 5), (7, 5)];
    private static readonly (int Managers, int Sites)[] OnTwoSites = [(3, 1), (5, 1), (3, 2), (5, 2)];

    /// <summary>The best placement of each usual number of managers, if there are enough sites. For a given number, the best on each number of sites.</summary>
    public static IReadOnlyList<Topology> ToCompare(SiteMap sites, int? managers, DiskSync disk) =>
        [.. (managers is { } number ? Enumerable.Range(1, Math.Min(number, sites.Count)).Select(used => (number, used))
            : (sites.Count == 2 ? OnTwoSites : Usual).Where(n => n.Sites <= sites.Count))
            .Select(n => BestPlacement(sites, n.Item1, n.Item2, disk))];

    /// <summary>The fewest managers that always survive a failure of this kind, placed so that they commit fastest; null when no placement does.</summary>
    public static Topology? Fewest(SiteMap sites, FailureKind mustSurvive, int? managers, DiskSync disk)
    {
        for (var number = managers ?? 1; number <= (managers ?? MostManagers); number++)
        {
            var best = Enumerable.Range(1, Math.Min(number, sites.Count))
                .SelectMany(used => Topology.All(number, used, sites.Count))
                .Where(topology => Survival.Of(topology, mustSurvive).Always)
                .OrderBy(topology => Floor(sites, topology, disk)).ThenBy(topology => FloorWithWorstSiteDown(sites, topology, disk)).ThenBy(topology => topology.UsedSites.Count)
                .FirstOrDefault();
            if (best is not null)
                return best;
        }
        return null;
    }

    /// <summary>The shortest possible commit latency, with the leader at its best site.</summary>
    public static TimeSpan Floor(SiteMap sites, Topology topology, DiskSync disk) =>
        topology.UsedSites.Min(leader => CommitLatency.Floor(sites, topology, leader, siteDown: null, disk.Median))!.Value;

    private static TimeSpan FloorWithWorstSiteDown(SiteMap sites, Topology topology, DiskSync disk) => topology.UsedSites.Max(down => topology.UsedSites
        .Where(leader => leader != down)
        .Min(leader => CommitLatency.Floor(sites, topology, leader, down, disk.Median)) ?? TimeSpan.MaxValue);

    /// <summary>
    /// The placement on exactly this many sites that survives the most failures. Among equals it is the one that commits fastest, and then the one that
    /// commits fastest with its worst site down.
    /// </summary>
    public static Topology BestPlacement(SiteMap sites, int managers, int used, DiskSync disk) => Topology.All(managers, used, sites.Count)
        .OrderByDescending(topology => Enum.GetValues<FailureKind>().Count(kind => Survival.Of(topology, kind).Always))
        .ThenByDescending(topology => Enum.GetValues<FailureKind>().Sum(kind => Survived(topology, kind)))
        .ThenBy(topology => Floor(sites, topology, disk)).ThenBy(topology => FloorWithWorstSiteDown(sites, topology, disk))
        .First();

    private static double Survived(Topology topology, FailureKind kind) =>
        Survival.Of(topology, kind) is { Cases: > 0 } survival ? (double)survival.Survived / survival.Cases : 0;
}
