# shellcheck shell=sh source-path=SCRIPTDIR disable=SC3013
# The inspection's sections that find the faults of a host. They change nothing.
. ./facts.sh

# Prints the lines of its input for HostOutput.List.
list() { awk -v key="$1" 'NR < 1000 { printf "%s.%03d=%s\n", key, NR, substr($0, 1, 1000) }'; }

# The section that HostState reads. It waits for one hung program at most. It asks only running programs, because asking
# starts Docker.
inspect_faults() (
    hung=''
    root=$(setting data-root $daemon_json /var/lib/docker)
    data=$(setting data-dir /etc/skep/skepd.json /var/lib/skep)
    flags=$(systemctl show -p ExecStart --value docker; cat $daemon_json)
    case $flags in *--containerd*) unit runtime containerd && answers runtime containerd ctr version ;; esac
    if unit engine docker && answers engine docker $docker version; then
        swarm engine $socket
        root=$(info $socket '{{.DockerRootDir}}' | grep ^/ || echo "$root")
        task_containers | list containers
        if timeout 3 $docker network inspect docker_gwbridge >/dev/null; then
            ip -o -4 address show dev docker_gwbridge up | grep -q inet || echo "network.bridge=down"
            echo "$flags" | grep -qE 'iptables"?[ :=]*false|firewall-backend"?[ :="]*nftables' ||
            for chain in '-S FORWARD' '-t nat -S PREROUTING'; do
                ! rules=$(iptables -w 2 $chain) || echo "$rules" | grep -q DOCKER || echo "network.rules=missing"
            done
        fi
    fi
    echo "host.name=$(uname -n)"
    echo "host.certificate=$(certificate_in "$root/swarm")"
    for file in swarm-node.crt swarm-node.key swarm-root-ca.crt; do
        grep -qe '^-----END' "$root/swarm/certificates/$file" || echo "engine.identity=damaged"
    done
    has dockerd || pidof dockerd >/dev/null || echo "engine.missing=true"
    has skepd || systemctl is-active skepd >/dev/null || echo "skepd.missing=true"
    echo "engine.socket=$socket"
    changed_files | list changes
    echo "skepd.folder=$data"
    disk engine "$root"; disk runtime /var/lib/containerd; disk skepd "$data"; disk run /run
    [ "$root" -ef /var/lib/docker ] || [ ! -s /var/lib/docker/swarm/docker-state.json ] || echo "engine.moved=$root"
    ! pidof dockerd >/dev/null || [ "$(cat /proc/sys/net/ipv4/ip_forward)" != 0 ] || echo "network.forwarding=off"
    unit skepd skepd && answers skepd skepd docker -H unix:///run/skep.sock version && swarm skepd /run/skep.sock
    tunnel_works() { ip -o -4 address show dev skep0 up | grep -q inet && timeout 3 wg show skep0 public-key; }
    if [ -s $wireguard.conf ] && ! tunnel_works >/dev/null; then
        echo "tunnel.down=true"
        unit tunnel wg-quick@skep0
    fi
    [ ! -s $wireguard.mark ] || mesh_is_as_written || echo "tunnel.edited=true"
) 2>/dev/null

properties() { systemctl show -p LoadState,ActiveState,SubState,Result,ExecMainCode,StatusErrno "$1" | tr '\n' ' '; }
journal() { timeout 3 journalctl -q --no-pager -o cat -b -n 100 "_SYSTEMD_UNIT=$1.service"; }
info() { timeout 3 docker -H "unix://$1" info --format "$2"; }
swarm() { echo "$1.swarm=$(info "$2" '{{.Swarm.LocalNodeState}} {{.Swarm.Error}}' | head -n 1)"; }

# unit KEY UNIT: prints a HostUnit, and fails unless it is active.
unit() {
    limits='(Memory(Max|High|Limit)|CPUQuota|TasksMax|Limit[A-Z]*)=[0-9]|User=|MountFlags=|NoNewPrivileges=|DevicePolicy='
    limits=$limits'|IPAddress|SocketBind|Restrict|Protect|Private|ReadOnly|Inaccessible|NoExec|CapabilityBounding|SystemCall'
    state=$(properties "$2")
    # Between two attempts, a unit still has the result of the last one.
    case $state in *SubState=start*) sleep 1; state=$(properties "$2") ;; esac
    echo "$1.unit=$state"
    limits=$(grep -hE "^($limits)" /etc/systemd/system*/"$2".service.d/*.conf /run/systemd/system*/"$2".service.d/*.conf)
    echo "$1.limits="$limits
    case $state in *ActiveState=active*) return 0 ;; esac
    program=$(systemctl show -p ExecStart --value "$2" | sed -nE 's/^. path=([^ ]*(skepd|dockerd|containerd)) .*/\1/p')
    [ -z "$program" ] || { timeout 3 "$program" --version; [ $? != 124 ] || echo slow; } | grep -q . || echo "$1.broken=$program"
    case $state in *ExecMainCode=1*) ;; *) return 1 ;; esac
    error=$(systemctl show -p StatusText --value "$2")
    echo "$1.error=${error:-$(journal "$2" | tail -n 1)}"
    return 1
}

# answers KEY UNIT COMMAND...
answers() {
    name=$1 service=$2; shift 2
    [ -z "$hung" ] || return 1
    timeout 5 "$@" >/dev/null 2>&1
    [ $? = 124 ] || return 0
    hung=$name
    echo "$name.hung=true"
    echo "$name.error=$(journal "$service" | tail -n 1)"
    echo "$name.process=$(cut -d' ' -f3 "/proc/$(systemctl show -p MainPID --value "$service")/stat")"
    return 1
}

disk() {
    [ -d "$2" ] || return 0
    blocks=$(df -Pk "$2" | awk 'NR == 2 { print $2, $4, $6 }')
    inodes=$(df -Pi "$2" | awk 'NR == 2 { print $2, $4 }')
    echo "$1.disk=$blocks $inodes $([ -w "$2" ] && echo rw || echo ro)"
}

# Prints the age in seconds and the path of files changed within an hour. Their content may be secret.
changed_files() {
    timeout 2 find /etc /usr/bin /usr/sbin /usr/local/bin -xdev ! -type d -cmin -60 ! -name '.*' ! -name '*.cache' -printf '%Cs %p\n' |
        sort -rn | head -n 100 | awk -v now="$(date +%s)" '{ $1 = now - $1; print }'
}

# Prints a HostContainer for the 100 newest tasks. Users choose paths and labels, so those are escaped, and a mount with
# special characters is not measured.
task_containers() {
    format='{{.State.Pid}} ,{{range .Mounts}}{{if .RW}}{{urlquery .Destination}},{{end}}{{end}}'
    format=$format' id={{printf "%.12s" .Id}} service={{index .Config.Labels "com.docker.swarm.service.id" | urlquery}}'
    format=$format' paused={{.State.Paused}} networks={{range .NetworkSettings.Networks}}{{.NetworkID}},{{end}}'
    format=$format' memory={{.HostConfig.Memory}}'
    end=$(($(date +%s) + 5))
    timeout 3 $docker ps -q --filter label=com.docker.swarm.task | head -n 100 |
        timeout 3 xargs -r $docker container inspect --format "$format" |
    while read -r pid mounts facts && [ "$(date +%s)" -lt $end ]; do
        # Its first mount without free blocks or inodes.
        full=$([ "$mounts" != , ] && cd "/proc/$pid/root" && echo "$mounts" | tr , '\n' | sed -n 's|%2F|/|g; s|^/|./|p' |
            timeout -s KILL 1 xargs -d '\n' stat -f -c '%b %a %c %d %n' |
            awk '($1 && $2 < 16 && $2 < $1 / 20) || ($3 && !$4) { print substr($5, 2); exit }')
        echo "$facts $(resources "$pid") full=$full"
    done
}

# Reads the cgroups of the process $1, in either version.
resources() {
    awk '
        function value(file, key,   line, words, found) {
            while ((getline line <file) > 0)
                if (split(line, words, " ") && (key == "" || words[1] == key)) found = words[key == "" ? 1 : 2]
            close(file)
            return found
        }
        function file(kind, name) { return (kind in group ? group[kind] : group[""]) "/" kind "." name }
        {
            split($0, parts, ":")
            folder = "/sys/fs/cgroup/" parts[2] substr($0, length(parts[1] parts[2]) + 3)
            if (!split(parts[2], kinds, ",")) group[""] = folder
            for (i in kinds) group[kinds[i]] = folder
        }
        END {
            processes = ("pids" in group ? group["pids"] : group[""]) "/cgroup.procs"
            while (count++ < 200 && (getline pid <processes) > 0)
                if (value("/proc/" pid "/status", "State:") == "T") stopped = stopped pid ","
            printf "stopped=%s pids=%s max=%s ", stopped, value(file("pids", "current")), value(file("pids", "max"))
            printf "refused=%s ", value(file("pids", "events"), "max")
            printf "kills=%s ", value(file("memory", "memory" in group ? "oom_control" : "events"), "oom_kill")
            cpu = file("cpu", "stat")
            printf "periods=%s throttled=%s", value(cpu, "nr_periods"), value(cpu, "nr_throttled")
        }' "/proc/$1/cgroup"
}
