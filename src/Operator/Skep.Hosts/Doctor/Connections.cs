namespace Skep.Hosts.Doctor;

/// <summary>A port of one host, tried from another.</summary>
/// <param name="From">The host that tried.</param>
/// <param name="To">The host whose port it is.</param>
/// <param name="Port">As people write it: 2377/tcp.</param>
/// <param name="Time">How long a connection took; null if there was none.</param>
public sealed record Connection(SeenHost From, SeenHost To, string Port, TimeSpan? Time);

/// <summary>Tries the cluster's ports between hosts, with nothing but bash.</summary>
internal static class Connections
{
    public const int ClusterPort = 2377;
    public const int GossipPort = 7946;

    /// <summary>How many UDP packets a host sends to its neighbour. The neighbour counts all that arrive, so there must be enough to tell them from the others.</summary>
    public const int Burst = 500;

    /// <summary>Stands for the port in a <see cref="Connection"/> that is a ping of the full size, where a small one was answered.</summary>
    public const string FullSize = "full-size";

    /// <summary>How many other hosts each one tries at the gossip port. That is enough to find a closed port, and few enough for thousands of hosts.</summary>
    private const int Neighbours = 3;

    /// <summary>Returns the ports that a host tries: the managers' port, and the gossip ports of the next hosts in the list.</summary>
    /// <param name="hosts">The hosts whose engine answers.</param>
    public static IEnumerable<(SeenHost To, int Port)> For(int place, IReadOnlyList<SeenHost> hosts) =>
        hosts.Where((host, index) => index != place && host.IsManager).Select(host => (host, ClusterPort))
            .Concat(Enumerable.Range(1, Math.Min(Neighbours, hosts.Count - 1)).Select(step => (hosts[(place + step) % hosts.Count], GossipPort)));

    /// <summary>Reads what the script printed: the time for each ADDRESS:PORT, or null. Those it does not name are unknown.</summary>
    public static Dictionary<string, TimeSpan?> Parse(string output) =>
        output.Split('\n').Select(line => line.Split('=', 2)).Where(parts => parts.Length == 2).DistinctBy(parts => parts[0])
            .ToDictionary(parts => parts[0], parts => long.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var time) ? TimeSpan.FromMicroseconds(time) : (TimeSpan?)null);
}
