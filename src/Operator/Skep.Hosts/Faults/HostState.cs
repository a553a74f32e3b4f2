using Skep.Hosts.Network;
using static Skep.Hosts.Faults.HostOutput;

namespace Skep.Hosts.Faults;

/// <summary>The file system of a folder.</summary>
/// <param name="Size">In KiB, like <paramref name="Free"/>.</param>
public sealed record HostDisk(string Mount, long Size, long Free)
{
    /// <summary>In KiB. A write of a few megabytes fails before the last block is taken.</summary>
    private const long Reserve = 64 << 10;

    public bool LacksInodes { get; init; }

    public bool IsReadOnly { get; init; }

    public bool IsFull => LacksInodes || Free < Math.Min(Reserve, Size / 20);
}

/// <param name="Device">Null if the host has no route to the address.</param>
public sealed record HostRoute(string Address, string? Device);

/// <summary>Whether the programs, disks and network devices that a node needs work. What a host cannot say is no fault.</summary>
public sealed record HostState
{
    /// <summary>
    /// Changes nothing, and waits for one hung program at most. It asks only running programs, because asking starts Docker.
    /// </summary>
    public const string Script = $$$$"""
        (
        {{{{ListFunction}}}}
        {{{{HostContainer.Script}}}}
        properties() { systemctl show -p LoadState,ActiveState,SubState,Result,ExecMainCode,StatusErrno "$1" | tr '\n' ' '; }
        log() { timeout 3 journalctl -q --no-pager -o cat -b -n 100 "_SYSTEMD_UNIT=$1.service" $2; }
        last_line() { log "$1" | tail -n 1; }
        limits='(Memory(Max|High|Limit)|CPUQuota|TasksMax|Limit[A-Z]*)=[0-9]|User=|MountFlags=|NoNewPrivileges=|DevicePolicy='
        limits=$limits'|IPAddress|SocketBind|Restrict|Protect|Private|ReadOnly|Inaccessible|NoExec|CapabilityBounding|SystemCall'
        unit() {
            state=$(properties "$2")
            # Between two attempts, a unit still has the result of the last one.
            case $state in *SubState=start*) sleep 1; state=$(properties "$2") ;; esac
            echo "$1.unit=$state"
            echo "$1.limits="$(grep -hE "^($limits)" \
                /etc/systemd/system*/"$2".service.d/*.conf /run/systemd/system*/"$2".service.d/*.conf)
            case $state in
                *ActiveState=active*)
                    echo "$1.recent=$(log "$2" --since=-1min | grep -E 'level=error| ERR ' | grep -vE 'Handler for|resolver' | tail -n 1)"
                    return 0 ;;
            esac
            program=$(systemctl show -p ExecStart --value "$2" | sed -nE 's/^. path=([^ ]*(skepd|dockerd|containerd)) .*/\1/p')
            [ -z "$program" ] || { timeout 3 "$program" --version; [ $? != 124 ] || echo slow; } | grep -q . || echo "$1.broken=$program"
            case $state in *ExecMainCode=1*) ;; *) return 1 ;; esac
            error=$(systemctl show -p StatusText --value "$2")
            echo "$1.error=${error:-$(last_line "$2")}"
            return 1
        }
        hung= manager=
        answers() {
            name=$1 service=$2; shift 2
            [ -z "$hung" ] || return 1
            timeout 5 "$@" >/dev/null 2>&1
            [ $? = 124 ] || return 0
            hung=$name
            echo "$name.hung=true"
            echo "$name.error=$(last_line "$service")"
            echo "$name.process=$(cut -d' ' -f3 "/proc/$(systemctl show -p MainPID --value "$service")/stat")"
            return 1
        }
        info() { timeout 3 docker -H "unix://$1" info --format "$2"; }
        swarm() { echo "$1.swarm=$(info "$2" '{{.Swarm.LocalNodeState}} {{.Swarm.Error}}' | head -n 1)"; }
        cut_off() {
            own=" $(ip -o address show | awk '{ sub("/.*", "", $4); printf "%s ", $4 }')"
            for manager in $(info $engine '{{range .Swarm.RemoteManagers}}{{.Addr}} {{end}}'); do
                address=$(echo "${manager%:*}" | tr -d '[]')
                case $own in *" $address "*) continue ;; esac
                { timeout 2 bash -c 'exec 3<>"/dev/tcp/$1/$2"' bash "$address" "${manager##*:}" && echo reached || echo "$address"; } &
            done | { others=$(cat); echo "$others" | grep -q reached || echo "$others" | head -n 1; }
        }
        disk() {
            [ -d "$2" ] || return 0
            blocks=$(df -Pk "$2" | awk 'NR == 2 { print $2, $4, $6 }')
            inodes=$(df -Pi "$2" | awk 'NR == 2 { print $2, $4 }')
            echo "$1.disk=$blocks $inodes $([ -w "$2" ] && echo rw || echo ro)"
        }
        setting() { sed -n "s/.*\"$1\" *: *\"\([^\"]*\)\".*/\1/p" "$2" 2>/dev/null | grep . || echo "$3"; }
        engine=/run/docker-engine.sock; [ -S $engine ] || engine={{{{HostFacts.EngineSocket}}}}
        root=$(setting data-root /etc/docker/daemon.json /var/lib/docker)
        data=$(setting data-dir /etc/skep/skepd.json /var/lib/skep)
        flags=$(systemctl show -p ExecStart --value docker 2>/dev/null; cat /etc/docker/daemon.json 2>/dev/null)
        case $flags in *--containerd*) unit runtime containerd && answers runtime containerd ctr version ;; esac
        if unit engine docker && answers engine docker docker -H unix://$engine version; then
            swarm engine $engine
            root=$(info $engine '{{.DockerRootDir}}' | grep ^/ || echo "$root")
            containers | list containers
            ! command -v bash >/dev/null || manager=$(cut_off)
            [ -z "$manager" ] || echo "network.route=$manager $(ip -o route get "$manager" | sed -n 's/.* dev \([^ ]*\).*/\1/p')"
            if timeout 3 docker -H unix://$engine network inspect docker_gwbridge >/dev/null 2>&1; then
                ip -o -4 address show dev docker_gwbridge up 2>/dev/null | grep -q inet || echo "network.bridge=down"
                echo "$flags" | grep -qE 'iptables"?[ :=]*false|firewall-backend"?[ :="]*nftables' ||
                for chain in '-S FORWARD' '-t nat -S PREROUTING'; do
                    ! rules=$(iptables -w 2 $chain 2>/dev/null) || echo "$rules" | grep -q DOCKER || echo "network.rules=missing"
                done
            fi
        fi
        echo "host.name=$(uname -n)"
        echo "host.certificate=$(base64 "$root/swarm/certificates/swarm-node.crt" 2>/dev/null | tr -d '\n')"
        for file in swarm-node.crt swarm-node.key swarm-root-ca.crt; do
            grep -qe '^-----END' "$root/swarm/certificates/$file" || echo "engine.identity=damaged"
        done
        { command -v dockerd || pidof dockerd; } >/dev/null || echo "engine.missing=true"
        { command -v skepd || systemctl is-active skepd; } >/dev/null || echo "skepd.missing=true"
        echo "engine.socket=$engine"
        {{{{ChangedFiles.Script}}}}
        echo "skepd.folder=$data"
        disk engine "$root"; disk runtime /var/lib/containerd; disk skepd "$data"; disk run /run
        [ "$root" -ef /var/lib/docker ] || [ ! -s /var/lib/docker/swarm/docker-state.json ] || echo "engine.moved=$root"
        ! pidof dockerd >/dev/null || [ "$(cat /proc/sys/net/ipv4/ip_forward)" != 0 ] || echo "network.forwarding=off"
        {{{{HostPaths.Script}}}}
        socket={{{{HostFacts.SkepSocket}}}}
        unit skepd skepd && answers skepd skepd docker -H unix://$socket version && swarm skepd $socket
        tunnel_works() { ip -o -4 address show dev "$1" up | grep -q inet && timeout 3 wg show "$1" public-key; }
        if [ -s {{{{MeshScripts.Files}}}}.conf ] && ! tunnel_works {{{{Mesh.Device}}}} >/dev/null; then
            echo "tunnel.down=true"
            unit tunnel wg-quick@{{{{Mesh.Device}}}}
        fi
        [ ! -s {{{{MeshScripts.Files}}}}.mark ] || {{{{MeshScripts.IsAsWritten}}}} || echo "tunnel.edited=true"
        ) 2>/dev/null | sort -u
        """;

    private const int MaxErrorLength = 400;

    public string Hostname { get; init; } = "";

    /// <summary>The engine's; null without one.</summary>
    public NodeCertificate? Certificate { get; init; }

    /// <summary>Whether the engine's certificate, key or CA is missing or cut short.</summary>
    public bool HasDamagedIdentity { get; init; }

    public string EngineSocket { get; init; } = HostFacts.EngineSocket;

    public ChangedFiles? Changes { get; init; }

    /// <summary>containerd, if the engine uses the system's.</summary>
    public HostUnit Runtime { get; init; } = HostUnit.Unknown;

    public HostUnit Engine { get; init; } = HostUnit.Unknown;

    public HostUnit Skepd { get; init; } = HostUnit.Unknown;

    /// <summary>WireGuard's unit while the mesh's interface does not work; null otherwise.</summary>
    public HostUnit? DeadTunnel { get; init; }

    /// <summary>Whether the mesh's configuration is not what skep apply has written.</summary>
    public bool HasEditedTunnel { get; init; }

    public HostPaths Paths { get; init; } = new();

    public IReadOnlyList<HostContainer> Containers { get; init; } = [];

    /// <summary>Those with images, containers and volumes.</summary>
    public IReadOnlyList<HostDisk> EngineDisks { get; init; } = [];

    /// <summary>That of /run, which has the state of running containers.</summary>
    public HostDisk? RunDisk { get; init; }

    /// <summary>The engine's data-root, if it is not the default one, and that still has a node's state.</summary>
    public string? NewDataRoot { get; init; }

    public HostDisk? SkepdDisk { get; init; }

    public string SkepdFolder { get; init; } = "/var/lib/skep";

    /// <summary>Whether net.ipv4.ip_forward is 0. The engine sets it only when it starts, like its rules and its bridge.</summary>
    public bool LacksForwarding { get; init; }

    public bool LacksFirewallRules { get; init; }

    public bool LacksBridge { get; init; }

    /// <summary>Null unless it can connect to none of the other managers that its engine knows.</summary>
    public HostRoute? UnreachedManager { get; init; }

    /// <summary>Reads what <see cref="Script"/> printed, also among other lines.</summary>
    public static HostState Parse(string output)
    {
        var values = new HostOutput(output.Split('\n'));
        HostDisk? Disk(string name) => ParseDisk(values[$"{name}.disk"] ?? "");
        return new()
        {
            Hostname = values["host.name"] ?? "",
            Certificate = values["host.certificate"] is { } certificate ? NodeCertificate.Parse(certificate) : null,
            HasDamagedIdentity = values.Has("engine.identity"),
            EngineSocket = values["engine.socket"] ?? HostFacts.EngineSocket,
            Changes = ChangedFiles.Parse(values),
            Runtime = ParseUnit(values, "runtime"),
            Engine = ParseUnit(values, "engine"),
            Skepd = ParseUnit(values, "skepd"),
            DeadTunnel = values.Has("tunnel.down") ? ParseUnit(values, "tunnel") : null,
            HasEditedTunnel = values.Has("tunnel.edited"),
            Paths = HostPaths.Parse(values),
            Containers = [.. values.List("containers").Select(HostContainer.Parse)],
            EngineDisks = [.. new[] { Disk("engine"), Disk("runtime") }.OfType<HostDisk>().DistinctBy(disk => disk.Mount)],
            RunDisk = Disk("run"),
            NewDataRoot = values["engine.moved"],
            SkepdDisk = Disk("skepd"),
            SkepdFolder = values["skepd.folder"] ?? "/var/lib/skep",
            LacksForwarding = values.Has("network.forwarding"),
            LacksFirewallRules = values.Has("network.rules"),
            LacksBridge = values.Has("network.bridge"),
            UnreachedManager = values["network.route"]?.Split(' ') is [var address, .. var device]
                ? new(address, device.FirstOrDefault())
                : null,
        };
    }

    private static HostUnit ParseUnit(HostOutput values, string name)
    {
        var unit = new HostOutput(values[$"{name}.unit"]?.Split(' ') ?? []);
        string Property(string key) => unit[key] ?? "";
        var state = (Property("ActiveState"), Property("SubState")) switch
        {
            _ when Property("LoadState") == "not-found" => UnitState.Unknown,
            ("active", _) => values.Has($"{name}.hung") ? UnitState.Hung : UnitState.Running,
            ("inactive", _) => UnitState.Stopped,
            ("failed", _) or (_, "auto-restart") => UnitState.Failed,
            _ => UnitState.Unknown,
        };
        var swarm = (values[$"{name}.swarm"] ?? "").Split(' ', 2);
        var error = values[$"{name}.error"]
            ?? (state == UnitState.Failed ? $"systemd reports the result {Property("Result")}" : swarm.ElementAtOrDefault(1) ?? "");
        return new(state, Shorten(error))
        {
            HasDamagedState = state == UnitState.Failed && Number(Property("StatusErrno")) == SkepdStatus.DamagedState,
            BrokenProgram = values[$"{name}.broken"],
            IsMissing = values.Has($"{name}.missing"),
            IsMasked = Property("LoadState") == "masked",
            IsSuspended = values[$"{name}.process"] == "T",
            Limits = Shorten(values[$"{name}.limits"] ?? ""),
            RecentError = Shorten(values[$"{name}.recent"] ?? ""),
            Swarm = swarm[0],
        };
    }

    /// <summary>Btrfs reports no inodes at all.</summary>
    private static HostDisk? ParseDisk(string text) =>
        text.Split(' ') is [var size, var free, var mount, var inodes, var freeInodes, var access] && Number(size) > 0
            ? new(mount, Number(size), Number(free))
            {
                LacksInodes = Number(inodes) > 0 && Number(freeInodes) == 0,
                IsReadOnly = access == "ro",
            }
            : null;

    private static string Shorten(string text) => text.Length > MaxErrorLength ? $"{text[..MaxErrorLength]}…" : text;
}
