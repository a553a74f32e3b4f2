using Skep.Hosts.Network;
using Skep.Hosts.Wrapper;

namespace Skep.Hosts;

/// <summary>The facts about a host. One script finds them all, so that even thousands of hosts are asked quickly.</summary>
public sealed record HostFacts
{
    /// <summary>Where the docker command looks. On managers skepd answers there, and the engine's own socket is beside it (packaging/skepd/docker-socket).</summary>
    public const string EngineSocket = "/var/run/docker.sock";
    public const string SkepSocket = "/run/skep.sock";

    /// <summary>Sets $dockerd to the engine's process ID. Privileged containers may run other engines.</summary>
    internal const string FindEngine = """
        dockerd=$(for pid in $(pidof dockerd); do [ ! /proc/$pid/root/etc -ef /etc ] || echo $pid; done | head -n 1)
        """;

    /// <summary>Prints lines of KEY=VALUE. An engine that had to start its part in the swarm again says "error" without an error until it is restarted. Runs with root's rights on any Linux, and changes nothing.</summary>
    public const string Script = $$$"""
        swarm() { timeout 10 docker -H "unix://$1" info --format '{{if and (eq (print .Swarm.LocalNodeState) "error") (not .Swarm.Error)}}active{{else}}{{.Swarm.LocalNodeState}}{{end}} {{.Swarm.NodeID}} {{.Swarm.ControlAvailable}} {{if .Swarm.Cluster}}{{.Swarm.Cluster.ID}}{{end}}' 2>/dev/null; }
        engine=/run/docker-engine.sock; [ -S $engine ] || engine={{{EngineSocket}}}
        echo "system=$(. /etc/os-release 2>/dev/null; echo "${PRETTY_NAME:-$(uname -s)}")"
        echo "hostname=$(uname -n)"
        echo "architecture=$(uname -m)"
        echo "boot=$(cat /proc/sys/kernel/random/boot_id 2>/dev/null)"
        command -v apt-get >/dev/null && echo "packages=deb"
        {{{FindEngine}}}
        if command -v dockerd >/dev/null; then
            echo "engine=$(timeout 10 docker -H unix://$engine version --format '{{.Server.Version}}' 2>/dev/null | grep . || echo stopped)"
            echo "member=$(swarm $engine)"
            root=$(sed -n 's/.*"data-root" *: *"\([^"]*\)".*/\1/p' /etc/docker/daemon.json 2>/dev/null)
            certificate=${root:-/var/lib/docker}/swarm/certificates/swarm-node.crt
            echo "engine-certificate=$(base64 "$certificate" 2>/dev/null | tr -d '\n')"
            flags=/proc/$dockerd/cmdline
            [ ! -d /run/systemd/system ] || grep -qs max-size /etc/docker/daemon.json "$flags" ||
                echo "logs=$(timeout 10 docker -H unix://$engine info --format '{{.LoggingDriver}} {{.ContainersRunning}}' 2>/dev/null)"
            ! grep -qs -e --log-opt "$flags" || echo log-flags=true
        fi
        if command -v skepd >/dev/null; then
            echo "skepd=$(skepd --version | cut -d' ' -f3)"
            # Beside a stock manager, skepd passes on to it.
            timeout 10 docker -H unix://{{{SkepSocket}}} version --format '{{range .Server.Components}}{{.Details}}{{end}}' 2>/dev/null | grep -q SwarmManager:engine || echo "manager=$(swarm {{{SkepSocket}}})"
            echo "settings=$(sha256sum /etc/skep/skepd.json 2>/dev/null | cut -d' ' -f1)"
            ! grep -qs /etc/skep/tls/people.pem /etc/skep/skepd.json || echo "manager-serves=true"
            echo "manager-tls=$(cat /etc/skep/tls/mark 2>/dev/null)"
        fi
        echo "system-images=$(ls /var/lib/skep-system-image 2>/dev/null | sed -n 's/\.tar$//p' | tr '\n' ' ' | grep . || echo none)"
        echo "engine-tls=$(cat /etc/docker/tls/mark 2>/dev/null)"
        echo "addresses=$(ip -o -4 addr show scope global 2>/dev/null | awk '$2 !~ /^(docker|veth|br-|{{{Mesh.Device}}}$)/ { sub("/.*", "", $4); print $4 }' | tr '\n' ' ')"
        echo "routes=$(ip -4 route show 2>/dev/null | awk '$1 ~ /^[0-9]/ { print $1 }' | tr '\n' ' ')"
        PATH=$PATH:/usr/sbin:/sbin command -v iptables >/dev/null || echo "iptables=none"
        echo "neighbours=$(cat /proc/sys/net/ipv4/neigh/default/gc_thresh3 2>/dev/null)"
        {{{WrapperScripts.Facts}}}
        {{{HostNetwork.Script}}}
        """;

    /// <summary>The distribution, in its own words.</summary>
    public string System { get; init; } = "";

    public string Hostname { get; init; } = "";

    /// <summary>The kernel's id of its last start. Containers share it with their host, and copies of a machine have ids of their own.</summary>
    public string BootId { get; init; } = "";

    /// <summary>Whether these are the facts of one and the same machine, which ssh reaches by two names.</summary>
    public bool IsSameMachine(HostFacts other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return BootId.Length > 0 && BootId == other.BootId && Hostname == other.Hostname && Addresses.Count > 0 && Addresses.SequenceEqual(other.Addresses);
    }

    /// <summary>The processor, as uname calls it.</summary>
    public string Architecture { get; init; } = "";

    /// <summary>Whether the distribution has Debian's packages.</summary>
    public bool HasDebianPackages { get; init; }

    /// <summary>The version of the Docker Engine; null where there is none, "stopped" where it does not answer.</summary>
    public string? EngineVersion { get; init; }

    /// <summary>The version of skepd; null where there is none.</summary>
    public string? SkepVersion { get; init; }

    /// <summary>The swarm to which the engine belongs.</summary>
    public SwarmPart Engine { get; init; } = SwarmPart.None;

    /// <summary>The node and the cluster that the engine's certificate names; null if none was found.</summary>
    public NodeCertificate? Certificate { get; init; }

    /// <summary>The swarm to which skepd belongs.</summary>
    public SwarmPart Skepd { get; init; } = SwarmPart.None;

    /// <summary>The SHA-256 of skepd's settings file.</summary>
    public string SettingsHash { get; init; } = "";

    /// <summary>Says which certificates skepd has for its API with TLS (see <see cref="Access.HostAccess.IsCurrent"/>); null if it has none.</summary>
    public string? SkepdTls { get; init; }

    /// <summary>The same for the engine's API.</summary>
    public string? EngineTls { get; init; }

    /// <summary>The tags of the system images that the host keeps on disk; null where it has no disk, as in a simulation.</summary>
    public IReadOnlyList<string>? SystemImages { get; init; }

    /// <summary>The addresses at which other hosts may reach this one.</summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>The destinations of its IPv4 routes, such as 10.0.0.0/16.</summary>
    public IReadOnlyList<string> Routes { get; init; } = [];

    /// <summary>The most neighbours that the kernel remembers; null where the host cannot say.</summary>
    public int? NeighbourLimit { get; init; }

    public bool LacksIptables { get; init; }

    /// <summary>Whether the engine writes container logs to files that it never rotates.</summary>
    public bool HasUnboundedLogs { get; init; }

    /// <summary>Whether dockerd has log options as flags. It then refuses any in daemon.json.</summary>
    public bool HasLogFlags { get; init; }

    /// <summary>Whether containers run. It is known only with <see cref="HasUnboundedLogs"/>.</summary>
    public bool HasContainers { get; init; }

    /// <summary>Whether skepd's settings name the certificates of <see cref="SkepdTls"/>.</summary>
    public bool SkepdServesTls { get; init; }

    public HostNetwork Network { get; init; } = new();

    /// <summary>Null if the host has no runtime wrapper.</summary>
    public WrapperFacts? Wrapper { get; init; }

    /// <summary>Reads what <see cref="Script"/> printed.</summary>
    public static HostFacts Parse(string output)
    {
        ArgumentNullException.ThrowIfNull(output);
        var values = output.Split('\n').Select(line => line.Split('=', 2)).Where(parts => parts.Length == 2 && parts[1].Trim().Length > 0).DistinctBy(parts => parts[0]).ToDictionary(parts => parts[0], parts => parts[1].Trim());
        string? Value(string key) => values.GetValueOrDefault(key);
        return new HostFacts
        {
            System = Value("system") ?? "",
            Hostname = Value("hostname") ?? "",
            Architecture = Value("architecture") ?? "",
            BootId = Value("boot") ?? "",
            HasDebianPackages = Value("packages") == "deb",
            EngineVersion = Value("engine"),
            SkepVersion = Value("skepd"),
            Engine = SwarmPart.Parse(Value("member")),
            Certificate = Value("engine-certificate") is { } certificate ? NodeCertificate.Parse(certificate) : null,
            Skepd = SwarmPart.Parse(Value("manager")),
            SettingsHash = Value("settings") ?? "",
            SkepdTls = Value("manager-tls"),
            SkepdServesTls = Value("manager-serves") is not null,
            Network = HostNetwork.Parse(Value),
            Wrapper = WrapperFacts.Parse(Value),
            EngineTls = Value("engine-tls"),
            SystemImages = Value("system-images")?.Split(' ').Where(tag => tag != "none").ToList(),
            Addresses = Value("addresses")?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [],
            Routes = Value("routes")?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [],
            HasUnboundedLogs = Value("logs")?.Split(' ') is ["json-file", _],
            HasLogFlags = Value("log-flags") is not null,
            HasContainers = Value("logs")?.Split(' ') is [_, not "0"],
            LacksIptables = Value("iptables") == "none",
            NeighbourLimit = int.TryParse(Value("neighbours"), NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? limit : null,
        };
    }
}

/// <summary>What an engine or skepd says of its swarm.</summary>
/// <param name="State">inactive, pending, active, error or locked; empty where nobody answers.</param>
/// <param name="IsManager">Whether it is a manager that works.</param>
/// <param name="ClusterId">Known by managers only.</param>
public sealed record SwarmPart(string State, string NodeId, bool IsManager, string ClusterId)
{
    public static readonly SwarmPart None = new("", "", false, "");

    public bool IsActive => State == "active";

    /// <summary>Whether it has joined a swarm, or begun to, but does not reach it.</summary>
    public bool IsUnconnected => State is "pending" or "error";

    internal static SwarmPart From(Types.Info swarm) => Of(swarm is { LocalNodeState: "error", Error: "" } ? "active" : swarm.LocalNodeState, swarm.NodeID, swarm.ControlAvailable, swarm.Cluster?.ID ?? "");

    internal static SwarmPart Parse(string? text) => (text ?? "").Split(' ') switch
    {
        // A node without an id leaves two spaces.
        [var state, var node, var control, ..] parts => Of(state, node, control == "true", parts.Length > 3 ? parts[3] : ""),
        [var state] => None with { State = state },
        _ => None,
    };

    /// <summary>A manager that was promoted a moment ago does not know its cluster yet, and cannot answer for it.</summary>
    private static SwarmPart Of(string state, string node, bool control, string cluster) => new(state, node, control && cluster.Length > 0, cluster);
}
