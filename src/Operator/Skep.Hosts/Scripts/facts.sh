# shellcheck shell=sh source-path=SCRIPTDIR
# The inspection's sections that skep apply needs. Every section prints lines of KEY=VALUE for HostOutput.
. ./host-firewall.sh

# The section that HostFacts reads. It runs on any Linux, and changes nothing.
inspect_facts() {
    echo "system=$(. /etc/os-release 2>/dev/null; echo "${PRETTY_NAME:-$(uname -s)}")"
    echo "hostname=$(uname -n)"
    echo "architecture=$(uname -m)"
    ! grep -s ^flags /proc/cpuinfo | grep -qv 'sse4_2.* popcnt' || echo old-cpu=true
    echo "boot=$(cat /proc/sys/kernel/random/boot_id 2>/dev/null)"
    has apt-get && echo "packages=deb"
    dockerd=$(engine_pid)
    if has dockerd; then
        echo "engine=$(ask_engine version --format '{{.Server.Version}}' | grep . || echo stopped)"
        echo "member=$(membership $socket)"
        echo "engine-certificate=$(certificate_in "$(setting data-root $daemon_json /var/lib/docker)/swarm")"
        flags=/proc/$dockerd/cmdline
        ! has_systemd || grep -qs max-size $daemon_json "$flags" ||
            echo "logs=$(ask_engine info --format '{{.LoggingDriver}} {{.ContainersRunning}}')"
        ! grep -qs -e --log-opt "$flags" || echo log-flags=true
    fi
    if has skepd; then
        echo "skepd=$(skepd --version | cut -d' ' -f3)"
        # Beside a stock manager, skepd passes on to it.
        ask /run/skep.sock version '{{range .Server.Components}}{{.Details}}{{end}}' | grep -q SwarmManager:engine ||
            echo "manager=$(membership /run/skep.sock)"
        echo "settings=$(sha256sum /etc/skep/skepd.json 2>/dev/null | cut -d' ' -f1)"
        ! grep -qs /etc/skep/tls/people.pem /etc/skep/skepd.json || echo "manager-serves=true"
        echo "manager-tls=$(cat /etc/skep/tls/mark 2>/dev/null)"
        print_authority manager-ca /etc/skep/tls
    fi
    { ls /var/lib/skep-system-image 2>/dev/null | sed -n 's/\.tar$//p' | grep . || echo none; } | words system-images
    echo "engine-tls=$(cat /etc/docker/tls/mark 2>/dev/null)"
    print_authority engine-ca /etc/docker/tls
    echo "rotation=$(cat $rotation_mark 2>/dev/null)"
    devices | awk '$1 !~ /^(docker|veth|br-|skep0$)/ { print $2 }' | words addresses
    ip -4 route show 2>/dev/null | awk '$1 ~ /^[0-9]/ { print $1 }' | words routes
    (PATH=$PATH:/usr/sbin:/sbin; has iptables) || echo "iptables=none"
    echo "neighbours=$(cat /proc/sys/net/ipv4/neigh/default/gc_thresh3 2>/dev/null)"
    inspect_wrapper 2>/dev/null
    inspect_replicas 2>/dev/null
    inspect_network
}

words() { echo "$1=$(tr '\n' ' ')"; }

# KEY FOLDER: prints the hash of the CA in those TLS files, unless they are not in use yet.
print_authority() {
    [ ! -e "$2/people.pem" ] || [ -e "$2/mark.new" ] || echo "$1=$(sed '/^#/d; /^-----END/q' "$2/people.pem" | sha256)"
}

# ask SOCKET COMMAND FORMAT
ask() { timeout 10 docker -H "unix://$1" "$2" --format "$3" 2>/dev/null; }

# An engine that had to start its part in the swarm again says "error" without an error until it is restarted.
membership() {
    state='{{if and (eq (print .Swarm.LocalNodeState) "error") (not .Swarm.Error)}}active{{else}}{{.Swarm.LocalNodeState}}{{end}}'
    ask "$1" info "$state {{.Swarm.NodeID}} {{.Swarm.ControlAvailable}} {{if .Swarm.Cluster}}{{.Swarm.Cluster.ID}}{{end}}"
}

# Prints the device, the address, the MTU and the MAC address for each IPv4 address.
devices() {
    ip -o -4 address show scope global | while read -r _ device _ address _; do
        read -r mtu <"/sys/class/net/$device/mtu" || mtu=
        read -r mac <"/sys/class/net/$device/address" || mac=
        echo "$device ${address%/*} $mtu $mac"
    done
} 2>/dev/null

# Prints the address of this host that ssh has connected to. sudo removes the variable, so it is read from an ancestor.
ssh_address() {
    pid=$$
    while [ "${pid:-0}" -gt 1 ] && ! tr '\0' '\n' <"/proc/$pid/environ" | awk '/^SSH_CONNECTION=/ { print $3 }' | grep .; do
        pid=$(awk '/^PPid:/ { print $2 }' "/proc/$pid/status")
    done
} 2>/dev/null

# For HostNetwork. A mark counts only while the interface or the table is there, and will be after a reboot. Only managers
# list the peers.
inspect_network() {
    if [ -s $wireguard.key ]; then
        echo "mesh-key=$(wg pubkey <$wireguard.key 2>/dev/null)"
        echo "ssh-address=$(ssh_address)"
        echo "mesh-self=$(sed -n 's/^# self //p' $wireguard.conf 2>/dev/null)"
        ! wg show skep0 public-key >/dev/null 2>&1 || ! systemctl is-enabled --quiet wg-quick@skep0 ||
            ! mesh_is_as_written || echo "mesh-mark=$(cat $wireguard.mark 2>/dev/null)"
        ! has skepd || sed -n 's/^# peer //p' $wireguard.conf 2>/dev/null | joined mesh-peers
        ! has skepd || wg show skep0 endpoints 2>/dev/null | tr '\t' ' ' | joined mesh-endpoints
        systemctl is-enabled --quiet skep-mesh-watchdog.service 2>/dev/null || echo mesh-watchdog=none
    fi
    if [ -e $firewall_rules ]; then
        echo "firewall=$(PATH=$PATH:/usr/sbin:/sbin nft -t list table inet skep >/dev/null 2>&1 &&
            systemctl is-enabled --quiet skep-firewall && sha256 <$firewall_rules || echo unloaded)"
    fi
    devices | awk '{ print $2 ":" $3 }' | words mtus
    inspect_host_firewall
}

# For ReplicaFacts. It prints nothing on a host without the agent.
inspect_replicas() {
    [ -d $replica_home ] || return 0
    echo "replicas.volumes=$(find /run/skep-replicas -name 'skep*.id' | wc -l)"
    echo "replicas.tag=$(cat $replica_home/tag)"
    ! systemctl is-active --quiet skep-replicas || ! systemctl is-enabled --quiet skep-replicas || echo replicas.running=true
    kernel=$(find /lib/modules/ -maxdepth 2 -name kernel | cut -d/ -f4 | sort -V | tail -n 1)
    [ -z "$kernel" ] || grep -qs '/drbd\.ko' "/lib/modules/$kernel/modules.dep" "/lib/modules/$kernel/modules.builtin" ||
        echo "replicas.bare-kernel=$kernel"
}

# For WrapperFacts. It prints nothing on a host that has no trace of the wrapper.
inspect_wrapper() (
    [ -d $wrapper_home ] || grep -qs $wrapper_home $daemon_json || return 0
    distinct() { sort -u | words "wrapper.$1"; }
    containers() { ask_engine ps "$1" | xargs -r timeout 10 $docker inspect --format "$2"; }
    echo "wrapper.settings=$({ cat $daemon_json; echo; } | base64 | tr -d '\n')"
    echo "wrapper.default=$(ask_engine info --format '{{.DefaultRuntime}}')"
    [ ! -e $wrapper_home/skep ] ||
        echo "wrapper.program=$($wrapper_home/skep --version >/dev/null && cat $wrapper_home/tag || echo broken)"
    for script in "$wrapper_home"/skep-*; do
        [ ! -x "$script" ] || echo "${script##*/}:$(sha256 <"$script")"
    done | distinct scripts
    containers -aq '{{.HostConfig.Runtime}}' | distinct used
    containers -q '{{index .Config.Labels "com.docker.swarm.service.name"}} {{json .HostConfig}}' |
        grep -F '"skep.host":' | cut -d' ' -f1 | distinct services
    device_files() { find /dev -path /dev/shm -prune -o "$@" \( -xtype b -o -xtype c \) -print | tr ' ' _; }
    device_files ! -type l | distinct devices
    device_files -type l | distinct links
    if has nvidia-container-runtime || grep -qs '"nvidia" *:' $daemon_json; then
        # Some embedded boards have a GPU, but no nvidia-smi.
        gpus='GPU 0'
        ! has nvidia-smi || gpus=$(timeout 10 nvidia-smi -L) || echo wrapper.driver=failed
        echo "$gpus" | grep -oE '^GPU [0-9]+|(GPU|MIG)-[0-9a-f-]+' | sed 's/^GPU //' | distinct gpus
    fi
)
