using System.Net;
using Skep.Capacity;

namespace Skep.Lab.Sites;

/// <summary>The sites of an experiment. Its addresses are 10.77.SITE.HOST, and engines are spread evenly over all sites.</summary>
/// <param name="Loss">The fraction of packets between different sites that is lost.</param>
internal sealed record SiteLayout(SiteMap Map, Topology Managers, double Loss = 0)
{
    public const string Subnet = "10.77.0.0/16";

    private const byte EnginesHost = 200;

    /// <summary>Puts one manager in each site in turn.</summary>
    public static SiteLayout Spread(SiteMap map, int managers, double loss) =>
        new(map, new([.. map.Names.Select((_, site) => (managers + map.Count - 1 - site) / map.Count)]), loss);

    /// <summary>Ten sites, 12 to 150 ms from the first, which has all managers.</summary>
    public static SiteLayout TenSites(int managers, double loss)
    {
        int[] milliseconds = [0, 12, 15, 60, 70, 70, 80, 90, 120, 150];
        var roundTrips = new TimeSpan[milliseconds.Length, milliseconds.Length];
        for (var from = 0; from < milliseconds.Length; from++)
        {
            for (var to = 0; to < milliseconds.Length; to++)
                roundTrips[from, to] = from == to ? SitesSpec.DefaultInside : TimeSpan.FromMilliseconds(milliseconds[from] + milliseconds[to]);
        }
        var names = milliseconds.Select((_, site) => FormattableString.Invariant($"site{site + 1}")).ToList();
        return new(new(names, roundTrips), new([.. names.Select((_, site) => site == 0 ? managers : 0)]), loss);
    }

    public static IPAddress EnginesAddress(int site) => new([10, 77, (byte)site, EnginesHost]);

    /// <returns>The site, and whether it is the engines' address there; null for any other address.</returns>
    public (int Site, bool IsEngine)? Locate(ReadOnlySpan<byte> address) =>
        address is [10, 77, var site, var host] && site < Map.Count ? (site, host == EnginesHost) : null;

    /// <param name="number">From 1.</param>
    public IPAddress ManagerAddress(int number) => new([10, 77, (byte)Managers.SiteOf(number - 1), (byte)number]);
}
