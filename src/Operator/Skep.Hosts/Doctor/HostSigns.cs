using System.Text;

namespace Skep.Hosts.Doctor;

/// <summary>
/// The measurements that tell whether a host works well. One script takes them, with <see cref="HostFacts"/> and
/// <see cref="Faults.HostState"/>.
/// </summary>
public sealed record HostSigns
{
    /// <summary>How many writes the script times at once.</summary>
    private const int SyncedWrites = 8;

    /// <summary>Without this filter, Docker 29's command hides untagged images. An image may be in both lists.</summary>
    internal const string CountUntagged = """
        images() { timeout 10 docker -H unix://$engine images --filter dangling=$1 --format '{{.ID}} {{.Tag}}' 2>/dev/null; }
        echo "untagged=$({ images true; images false; } | sort -u | grep -c '<none>')"
        """;

    /// <summary>Prints the components of whoever answers on Docker's usual socket, where skepd's units should take it.</summary>
    private const string AskSocket = $$$"""
        if [ -n "$skepd" ] && [ -x /usr/lib/skep/docker-socket ] && [ -d /run/systemd/system ] &&
            [ ! -e /etc/skep/no-docker-socket ]; then
            components='{{range .Server.Components}}{{.Name}} {{end}}'
            echo "socket=$(timeout 10 docker -H unix://{{{HostFacts.EngineSocket}}} version --format "$components" 2>/dev/null)"
        fi
        """;

    /// <summary>Prints lines of KEY=VALUE. Changes nothing, except that it writes a few small blocks beside the managers' log and removes them again.</summary>
    public const string Script = "echo \"begin=$(date +%s.%N)\"\n" + HostFacts.Script + "\n" + $$$"""
        skepd=$(pidof skepd | cut -d' ' -f1)
        root=$(timeout 10 docker -H unix://{{{HostFacts.EngineSocket}}} info --format '{{.DockerRootDir}} {{.Swarm.NodeAddr}}' 2>/dev/null)
        address=${root##* }
        root=${root%% *}
        echo "advertised=$address"
        device=$(ip -o addr show 2>/dev/null | awk -v address="$address" '{ sub("/.*", "", $4) } $4 == address { print $2; exit }')
        [ -n "$device" ] || device=$(ip -o route show default 2>/dev/null | sed -n '1s/.* dev \([^ ]*\).*/\1/p')
        echo "device=$device"
        echo "mtu=$(cat "/sys/class/net/$device/mtu" 2>/dev/null)"
        echo "bridge=$(ip -4 route show dev docker_gwbridge 2>/dev/null | cut -d' ' -f1 | tr '\n' ' ')"
        echo "elsewhere=$(ip -4 route show 2>/dev/null | awk '!/docker_gwbridge/ { print ($1 ~ /^[0-9]/ ? $1 : $2) }' | grep '^[0-9]' | tr '\n' ' ')"
        echo "thresholds=$(cat /proc/sys/net/ipv4/neigh/default/gc_thresh[123] 2>/dev/null | tr '\n' ' ')"
        [ -e /proc/net/ip_vs ] || modprobe -qn ip_vs 2>/dev/null || echo "ipvs=missing"
        if grep -qsE '"firewall-backend" *: *"nftables"' /etc/docker/daemon.json || tr '\0' ' ' 2>/dev/null <"/proc/$dockerd/cmdline" | grep -qE 'firewall-backend[= ]nftables'; then
            # From 29.6 on, this feature lets such an engine be in a cluster.
            grep -qsE '"swarm-nftables" *: *true' /etc/docker/daemon.json || echo "nftables=true"
        fi
        for log in /var/lib/skep "${root:-/var/lib/docker}/swarm" ''; do [ ! -d "$log/raft" ] || break; done
        if [ -n "$log" ]; then
            for try in 1 2 3; do
                begin=$(date +%s%N)
                dd if=/dev/zero "of=$log/.skep-doctor" bs=4k count=8 oflag=dsync 2>/dev/null && syncs="$syncs $(($(date +%s%N) - begin))"
            done
            rm -f "$log/.skep-doctor"
            echo "syncs=$syncs"
            echo "busy=$(awk -v up="$(cut -d' ' -f1 /proc/uptime)" '{ print ($14 + $15) / 100, up - $22 / 100 }' "/proc/${skepd:-$dockerd}/stat" 2>/dev/null)"
        fi
        {{{CountUntagged}}}
        {{{AskSocket}}}
        echo "cores=$(nproc 2>/dev/null)"
        for folder in /var/lib/skep "${root:-/var/lib/docker}/swarm"; do
            [ ! -s "$folder/certificates/swarm-node.crt" ] || certificates="$certificates $(base64 <"$folder/certificates/swarm-node.crt" | tr -d '\n')"
        done
        echo "certificates=$certificates"
        # An engine that reaches others by TCP and not by UDP complains of it every few seconds. A busy machine may do so once.
        echo "complaints=$(timeout 10 journalctl -q --no-pager -u docker --since -1min 2>/dev/null | sed -n 's/.*Was able to connect to \([0-9a-f]*\) but other probes failed.*/\1/p' | awk '{ lines++; if (!known[$1]++) others++ } END { print (lines > 4 ? others : 0) }')"
        {{{Faults.HostState.Script}}}
        {{{Connections.CountPackets}}}
        echo "end=$(date +%s.%N)"
        """;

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

    /// <summary>Reads what <see cref="Script"/> printed.</summary>
    /// <param name="began">When the operator's machine sent the script.</param>
    /// <param name="ended">When the answer arrived.</param>
    public static HostSigns Parse(string output, DateTimeOffset began, DateTimeOffset ended)
    {
        ArgumentNullException.ThrowIfNull(output);
        var values = output.Split('\n').Select(line => line.Split('=', 2)).Where(parts => parts.Length == 2 && parts[1].Trim().Length > 0).ToDictionary(parts => parts[0], parts => parts[1].Trim());
        string[] Words(string key) => values.GetValueOrDefault(key)?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
        double[] Numbers(string key) => [.. Words(key).Select(word => double.TryParse(word, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : 0)];
        double? Number(string key) => Numbers(key) is [var number, ..] ? number : null;
        TimeSpan? Ahead(string key, DateTimeOffset of) => Number(key) is > 0 and var seconds ? DateTimeOffset.UnixEpoch.AddSeconds(seconds) - of : null;
        return new HostSigns
        {
            // The script ran between these two times. How long each way took is not known.
            Clock = Ahead("begin", began) is { } most && Ahead("end", ended) is { } least ? new ClockLead(least, most) : null,
            Advertised = Words("advertised") is [var address] ? address : null,
            Device = values.GetValueOrDefault("device") ?? "",
            Mtu = (int?)Number("mtu"),
            Thresholds = [.. Numbers("thresholds").Select(number => (int)number)],
            WantsNftables = values.ContainsKey("nftables"),
            LacksIpvs = values.GetValueOrDefault("ipvs") == "missing",
            EngineKeepsSocket = Words("socket") is [_, ..] components && !components.Contains("Skep"),
            BridgeOverlap = (from bridge in AddressPools.Parse(Words("bridge"))
                             from route in AddressPools.Parse(Words("elsewhere"))
                             where route.PrefixLength >= bridge.PrefixLength && bridge.Contains(route.BaseAddress)
                             select route.ToString()).FirstOrDefault(),
            Sync = Numbers("syncs") is { Length: > 0 } syncs ? TimeSpan.FromMicroseconds(syncs.Min() / 1000 / SyncedWrites) : null,
            Busy = Numbers("busy") is [var worked, > 600 and var age] ? worked / age : null,
            UntaggedImages = (int)(Number("untagged") ?? 0),
            Cores = (int)(Number("cores") ?? 1),
            Certificates = [.. Words("certificates").Select(pem => CertificateLife.FromPem(Encoding.ASCII.GetString(Convert.FromBase64String(pem))))],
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
