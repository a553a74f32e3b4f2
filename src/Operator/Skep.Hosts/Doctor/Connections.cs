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

    /// <summary>
    /// $1 is the address to which UDP packets and pings go, $2 its VXLAN port, and $3 the size of the largest ping. The others
    /// are ADDRESS:PORT to connect to. Prints the microseconds of each connection. The packets are too short for a
    /// VXLAN, so the kernel counts and drops them.
    /// </summary>
    public const string Try = """
        command -v bash >/dev/null || exit 0
        neighbour=$1 port=$2 size=$3; shift 3
        answers() { ping -q -n -c 3 -i 0.2 -W 1 -M do -s "$1" "$neighbour" >/dev/null 2>&1; }
        if [ "$size" -gt 576 ] && answers 56; then echo "full-size=$({ answers $((size - 28)) || answers $((size - 28)); } && echo 0)"; fi &
        for place; do
            (
                time=$(timeout 4 bash -c 'for try in 1 2 3; do begin=${EPOCHREALTIME/[.,]/}; exec 3<>"/dev/tcp/$1/$2" || exit; echo $((${EPOCHREALTIME/[.,]/} - ${begin:-0})); done' bash "${place%:*}" "${place##*:}" 2>/dev/null | sort -n | head -n 1)
                echo "$place=$time"
            ) &
        done
        timeout 4 bash -c 'exec 3>"/dev/udp/$1/$2"; for packet in {1..500}; do echo >&3; done' bash "$neighbour" "$port" 2>/dev/null
        wait
        """;

    /// <summary>Prints how many UDP packets came to the host, whether or not somebody wanted them.</summary>
    public const string CountPackets = """echo "packets=$(awk '$1 == "Udp:" && $2 != "InDatagrams" { print $2 + $3 + $4 }' /proc/net/snmp 2>/dev/null)" """;

    /// <summary>Returns the ports that a host tries: the managers' port, and the gossip ports of the next hosts in the list.</summary>
    /// <param name="hosts">The hosts whose engine answers.</param>
    public static IEnumerable<(SeenHost To, int Port)> For(int place, IReadOnlyList<SeenHost> hosts) =>
        hosts.Where((host, index) => index != place && host.IsManager).Select(host => (host, ClusterPort))
            .Concat(Enumerable.Range(1, Math.Min(Neighbours, hosts.Count - 1)).Select(step => (hosts[(place + step) % hosts.Count], GossipPort)));

    /// <summary>Reads what <see cref="Try"/> printed: the time for each ADDRESS:PORT, or null. Those it does not name are unknown.</summary>
    public static Dictionary<string, TimeSpan?> Parse(string output) =>
        output.Split('\n').Select(line => line.Split('=', 2)).Where(parts => parts.Length == 2).DistinctBy(parts => parts[0])
            .ToDictionary(parts => parts[0], parts => long.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var time) ? TimeSpan.FromMicroseconds(time) : (TimeSpan?)null);
}
