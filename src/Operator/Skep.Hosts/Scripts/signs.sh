# shellcheck shell=sh source-path=SCRIPTDIR
# The whole inspection, with the measurements that only skep doctor takes.
. ./state.sh
. ./probes.sh

inspect_all() {
    echo "begin=$(date +%s.%N)"
    faults=$(inspect_faults); echo "$faults"
    # Each further question to a hung engine would take ten seconds.
    case $faults in *engine.hung=* | *runtime.hung=*) ask() { :; }; ask_engine() { :; } ;; esac
    inspect_facts
    inspect_signs 2>/dev/null
    count_packets
    echo "end=$(date +%s.%N)"
}

# The section that HostSigns reads. It changes nothing, except that it writes a few small blocks beside the managers' log
# and removes them again.
inspect_signs() {
    skepd=$(pidof skepd | cut -d' ' -f1)
    info=$(ask /var/run/docker.sock info '{{.DockerRootDir}} {{.Swarm.NodeAddr}}')
    root=${info%% *} address=${info##* }
    echo "advertised=$address"
    device=$(ip -o addr show | awk -v address="$address" '{ sub("/.*", "", $4) } $4 == address { print $2; exit }')
    [ -n "$device" ] || device=$(ip -o route show default | sed -n '1s/.* dev \([^ ]*\).*/\1/p')
    echo "device=$device"
    echo "mtu=$(cat "/sys/class/net/$device/mtu")"
    ip -4 route show dev docker_gwbridge | cut -d' ' -f1 | words bridge
    ip -4 route show | awk '!/docker_gwbridge/ { print ($1 ~ /^[0-9]/ ? $1 : $2) }' | grep '^[0-9]' | words elsewhere
    cat /proc/sys/net/ipv4/neigh/default/gc_thresh[123] | words thresholds
    [ -e /proc/net/ip_vs ] || modprobe -qn ip_vs || echo "ipvs=missing"
    if grep -qsE '"firewall-backend" *: *"nftables"' $daemon_json ||
        tr '\0' ' ' <"/proc/$dockerd/cmdline" | grep -qE 'firewall-backend[= ]nftables'; then
        # From 29.6 on, this feature lets such an engine be in a cluster.
        grep -qsE '"swarm-nftables" *: *true' $daemon_json || echo "nftables=true"
    fi
    for folder in /var/lib/skep "${root:-/var/lib/docker}/swarm" ''; do [ ! -d "$folder/raft" ] || break; done
    if [ -n "$folder" ]; then
        for _ in 1 2 3; do
            begin=$(date +%s%N)
            dd if=/dev/zero "of=$folder/.skep-doctor" bs=4k count=8 oflag=dsync && echo $(($(date +%s%N) - begin))
        done | words syncs
        rm -f "$folder/.skep-doctor"
        uptime=$(cut -d' ' -f1 /proc/uptime)
        awk -v up="$uptime" '{ print ($14 + $15) / 100, up - $22 / 100 }' "/proc/${skepd:-$dockerd}/stat" | words busy
    fi
    count_untagged
    # The components of whoever answers on Docker's usual socket, where skepd's units should take it.
    if [ -n "$skepd" ] && [ -x /usr/lib/skep/docker-socket ] && has_systemd && [ ! -e /etc/skep/no-docker-socket ]; then
        echo "socket=$(ask /var/run/docker.sock version '{{range .Server.Components}}{{.Name}} {{end}}')"
    fi
    echo "cores=$(nproc)"
    print_certificates "$root"
    # An engine that reaches others by TCP and not by UDP complains of it every few seconds. A busy machine may do so once.
    timeout 10 journalctl -q --no-pager -u docker --since -1min |
        sed -n 's/.*Was able to connect to \([0-9a-f]*\) but other probes failed.*/\1/p' |
        awk '{ lines++; if (!known[$1]++) others++ } END { print "complaints=" (lines > 4 ? others : 0) }'
}

# Without this filter, Docker 29's command hides untagged images. An image may be in both lists.
count_untagged() {
    images() { ask_engine images --filter "dangling=$1" --format '{{.ID}} {{.Tag}}'; }
    echo "untagged=$({ images true; images false; } | sort -u | grep -c '<none>')"
}
