using System.Text;

namespace Skep.Hosts.Doctor;

/// <summary>The measurements that tell whether a host works well. Only <see cref="HostScript.InspectAll"/> takes them.</summary>
public sealed record HostSigns
{
    /// <summary>How many writes the script times at once.</summary>
    private const int SyncedWrites = 8;

    /// <summary>The host's clock, beside the operator's; null where the host cannot say.</summary>
    public ClockLead? Clock { get; init; }

    /// <summary>The address at which the engine tells others to reach it; null if it is in no swarm.</summary>
    public string? Advertised { get; init; }

    /// <summary>The network device with that address.</summary>
    public string Device { get; init; } = "";

    /// <summary>The largest packet of that device.</summary>
    public int? Mtu { get; init; }

    /// <summary>gc_thresh1 to 3 of the neighbour table; empty where the host cannot say.</summary>
    public IReadOnlyList<int> Thresholds { get; init; } = [];

    /// <summary>Whether the engine is told to make its firewall rules with nftables, and not that clusters may do so.</summary>
    public bool WantsNftables { get; init; }

    public bool LacksIpvs { get; init; }

    /// <summary>Whether the engine answers on Docker's usual socket, although skepd's units should have taken it over.</summary>
    public bool EngineKeepsSocket { get; init; }

    /// <summary>A route that takes all or a part of docker_gwbridge's subnet to another device; null if there is none.</summary>
    public string? BridgeOverlap { get; init; }

    /// <summary>How long the disk with the managers' log takes for one synced write; null on other hosts.</summary>
    public TimeSpan? Sync { get; init; }

    /// <summary>How many processors the manager's process has kept busy on average; null if it has not run for long.</summary>
    public double? Busy { get; init; }

    public int UntaggedImages { get; init; }

    public int Cores { get; init; } = 1;

    public IReadOnlyList<CertificateLife> Certificates { get; init; } = [];

    /// <summary>The number of hosts that the engine reached lately by TCP but not by UDP, according to its log.</summary>
    public int Complaints { get; init; }

    /// <summary>The number of UDP packets that the host has received since its start.</summary>
    public long? Packets { get; init; }

    /// <param name="began">When the operator's machine sent the script.</param>
    /// <param name="ended">When the answer arrived.</param>
    internal static HostSigns Parse(HostOutput output, DateTimeOffset began, DateTimeOffset ended)
    {
        static double Real(string word) => double.TryParse(word, NumberStyles.Float, CultureInfo.InvariantCulture, out var n) ? n : 0;
        static CertificateLife LifeOf(string pem) => CertificateLife.FromPem(Encoding.ASCII.GetString(Convert.FromBase64String(pem)));
        double[] Numbers(string key) => [.. output.Items(key).Select(Real)];
        double? Number(string key) => Numbers(key) is [var number, ..] ? number : null;
        TimeSpan? Ahead(string key, DateTimeOffset of) => Number(key) is > 0 and var seconds ? DateTimeOffset.UnixEpoch.AddSeconds(seconds) - of : null;
        return new HostSigns
        {
            // The script ran between these two times. How long each way took is not known.
            Clock = Ahead("begin", began) is { } most && Ahead("end", ended) is { } least ? new ClockLead(least, most) : null,
            Advertised = output.Items("advertised") is [var address] ? address : null,
            Device = output["device"] ?? "",
            Mtu = (int?)Number("mtu"),
            Thresholds = [.. Numbers("thresholds").Select(number => (int)number)],
            WantsNftables = output.Has("nftables"),
            LacksIpvs = output["ipvs"] == "missing",
            EngineKeepsSocket = output.Items("socket") is [_, ..] components && !components.Contains("Skep"),
            BridgeOverlap = (from bridge in AddressPools.Parse(output.Items("bridge"))
                             from route in AddressPools.Parse(output.Items("elsewhere"))
                             where route.PrefixLength >= bridge.PrefixLength && bridge.Contains(route.BaseAddress)
                             select route.ToString()).FirstOrDefault(),
            Sync = Numbers("syncs") is { Length: > 0 } syncs ? TimeSpan.FromMicroseconds(syncs.Min() / 1000 / SyncedWrites) : null,
            Busy = Numbers("busy") is [var worked, > 600 and var age] ? worked / age : null,
            UntaggedImages = (int)(Number("untagged") ?? 0),
            Cores = (int)(Number("cores") ?? 1),
            Certificates = [.. output.Items("certificates").Select(LifeOf)],
            Complaints = (int)(Number("complaints") ?? 0),
            Packets = (long?)Number("packets"),
        };
    }
}

/// <summary>By how much a clock is ahead of another one. The truth lies between the two values.</summary>
public readonly record struct ClockLead(TimeSpan Least, TimeSpan Most)
{
    public TimeSpan Middle => (Least + Most) / 2;

    /// <summary>How far the true value may be from the middle.</summary>
    public TimeSpan Doubt => (Most - Least) / 2;
}
