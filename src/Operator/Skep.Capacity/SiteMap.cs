namespace Skep.Capacity;

/// <summary>Datacenters ("sites") and the round trips between them.</summary>
internal sealed class SiteMap
{
    private readonly TimeSpan[,] _roundTrips;

    /// <param name="roundTrips">The round trips between any two sites. The diagonal has those between two machines of one site. The table is symmetric.</param>
    public SiteMap(IReadOnlyList<string> names, TimeSpan[,] roundTrips) => (Names, _roundTrips) = (names, roundTrips);

    /// <summary>The sites' names in the order in which they were first given; at least one.</summary>
    public IReadOnlyList<string> Names { get; }

    public int Count => Names.Count;

    /// <summary>The round trip between a machine of one site and a machine of another, or of the same.</summary>
    public TimeSpan RoundTrip(int from, int to) => _roundTrips[from, to];

    /// <summary>The links that the planner uses when none are given: three European datacenters and one overseas. They are an example, not measured.</summary>
    public static string ExampleSpec => "fra-ams=8,fra-lon=14,ams-lon=9,fra-nyc=84,ams-nyc=80,lon-nyc=72";
}
