namespace Skep.Capacity;

/// <summary>How many managers stand at each site. The name n(s) means n managers on s sites.</summary>
internal sealed class Topology
{
    private readonly int[] _siteOf;

    /// <param name="managersPerSite">The number of managers for each site of the <see cref="SiteMap"/>, in its order; zero where there are none.</param>
    public Topology(IReadOnlyList<int> managersPerSite)
    {
        ManagersPerSite = managersPerSite;
        _siteOf = [.. managersPerSite.SelectMany((count, site) => Enumerable.Repeat(site, count))];
        UsedSites = [.. Enumerable.Range(0, managersPerSite.Count).Where(site => managersPerSite[site] > 0)];
    }

    public IReadOnlyList<int> ManagersPerSite { get; }

    /// <summary>The sites with at least one manager.</summary>
    public IReadOnlyList<int> UsedSites { get; }

    public int Managers => _siteOf.Length;

    /// <summary>The smallest number of managers that can commit.</summary>
    public int Majority => (Managers / 2) + 1;

    public int SiteOf(int manager) => _siteOf[manager];

    /// <summary>The short name, such as 5(3).</summary>
    public string Name => $"{Managers}({UsedSites.Count})";

    /// <summary>The placement, such as "fra 2, ams 2, lon 1".</summary>
    public string Describe(SiteMap sites) => string.Join(", ", UsedSites.Select(site => $"{sites.Names[site]} {ManagersPerSite[site]}"));

    /// <summary>Returns every way to put this many managers on exactly this many of the sites.</summary>
    public static IEnumerable<Topology> All(int managers, int usedSites, int sites) => Split(managers, usedSites, sites).Select(counts => new Topology(counts));

    private static IEnumerable<int[]> Split(int managers, int used, int sites)
    {
        if (sites == 0)
        {
            if (managers == 0 && used == 0)
                yield return [];
            yield break;
        }
        // Placements on the first sites come first, because of equally good ones the first is chosen.
        for (var here = managers; here >= 0; here--)
        {
            foreach (var rest in Split(managers - here, here > 0 ? used - 1 : used, sites - 1))
                yield return [here, .. rest];
        }
    }
}
