# shellcheck shell=sh source-path=SCRIPTDIR
# The WireGuard mesh, the neighbour table, and Skep's nftables table. No other table is touched.
. ./common.sh

tunnel=wg-quick@skep0
watchdog=skep-mesh-watchdog.service
firewall_unit=/etc/systemd/system/skep-firewall.service

install_package() {
    if has apt-get; then
        export DEBIAN_FRONTEND=noninteractive LC_ALL=C
        dpkg --configure -a >/dev/null 2>&1 || true
        # The recommended packages of wireguard-tools include a kernel.
        apt() { timeout 900 apt-get -q -y -o DPkg::Lock::Timeout=300 --no-install-recommends "$@" 2>&1 </dev/null; }
        log=$(apt install "$1") || log=$(apt update; apt install "$1")
    elif has dnf; then
        log=$(dnf install -y -q "$1" 2>&1)
    else
        log=$(zypper -n -q install "$1" 2>&1)
    fi || fail "cannot install $1: $(last_logged). Install it by hand"
}

# $1 is the limit. The two lower thresholds follow it as in Linux' defaults.
raise_neighbour_limit() {
    set -e
    for family in ipv4 ipv6; do
        echo "net.$family.neigh.default.gc_thresh1 = $(($1 / 8))"
        echo "net.$family.neigh.default.gc_thresh2 = $(($1 / 2))"
        echo "net.$family.neigh.default.gc_thresh3 = $1"
    done >/etc/sysctl.d/90-skep.conf
    sysctl -q -e -p /etc/sysctl.d/90-skep.conf
}

# Installs the programs and the watchdog, and creates the private key, which never leaves the host.
install_mesh() {
    set -e
    PATH=$PATH:/usr/sbin:/sbin
    has_systemd || fail "the WireGuard mesh requires systemd"
    has wg-quick || install_package wireguard-tools
    if ip link add skep-probe type wireguard 2>/dev/null; then
        ip link del skep-probe
    elif [ ! -e /sys/module/wireguard ]; then
        [ -c /dev/net/tun ] || fail "its kernel has no WireGuard, and it has no /dev/net/tun for wireguard-go"
        has wireguard-go || install_package wireguard-go
        # Some releases of Debian and Ubuntu name the program differently.
        has wireguard-go || ln -s "$(command -v wireguard)" /usr/local/bin/wireguard-go
    fi
    umask 077
    mkdir -p /etc/wireguard
    if ! wg pubkey <$wireguard.key >/dev/null 2>&1; then
        wg genkey >$wireguard.key.new
        sync $wireguard.key.new
        mv $wireguard.key.new $wireguard.key
    fi
    install_mesh_watchdog
}

# HostScripts replaces the included file by its text, also in a here-document.
install_mesh_watchdog() {
    set -e
    umask 022
    cat >$wireguard.watchdog <<'END'
. ./mesh-watchdog.sh
END
    cat >/etc/systemd/system/$watchdog <<END
[Unit]
Description=Repairs the interface of Skep's WireGuard mesh
After=$tunnel.service

[Service]
ExecStart=/bin/sh $wireguard.watchdog
Restart=always

[Install]
WantedBy=multi-user.target
END
    sync $wireguard.watchdog /etc/systemd/system/$watchdog
    systemctl enable --now --quiet $watchdog
}

# Standard input is Mesh.Text. The arguments are the host's address, the subnet's prefix length, the MTU, the port and
# the mark. With a sixth, it does nothing unless that is the present mark. Peers that stay keep their sessions.
set_peers() {
    set -e
    order=/etc/systemd/system/$tunnel.service.d/skep.conf
    mkdir -p "${order%/*}"
    exec 9>$wireguard.lock; flock 9
    [ -z "$6" ] || [ "$(cat $wireguard.mark)" = "$6" ] || return 0
    [ -s $order ] || { printf '[Unit]\nBefore=docker.service skepd.service\n' >$order; systemctl daemon-reload; }
    umask 077
    cat >$wireguard.peers
    [ "$(sha256 <$wireguard.peers)" = "$5" ] || fail "the list of WireGuard peers arrived incomplete"
    if [ -s $wireguard.next ] && grep -qxF "PublicKey = $(wg pubkey <$wireguard.next)" $wireguard.peers; then
        mv $wireguard.next $wireguard.key
    fi
    former=$(sed -n 's/^# self //p' $wireguard.conf 2>/dev/null || true)
    {
        printf '# Written by skep apply, from cluster.yaml.\n# self %s %s\n' "$1" "$3"
        printf '[Interface]\nAddress = %s/%s\nMTU = %s\nListenPort = %s\nTable = off\nPrivateKey = ' "$1" "$2" "$3" "$4"
        cat $wireguard.key $wireguard.peers
    } >$wireguard.new
    rm -f $wireguard.peers $wireguard.mark
    sync $wireguard.new
    mv $wireguard.new $wireguard.conf
    systemctl is-enabled --quiet $tunnel || systemctl enable --quiet $tunnel
    if [ "$former" = "$1 $3" ] && systemctl is-active --quiet $tunnel && wg show skep0 public-key >/dev/null 2>&1; then
        wg-quick strip skep0 | wg syncconf skep0 /dev/stdin
    else
        systemctl stop $tunnel
        ip link del skep0 2>/dev/null || true
        systemctl start $tunnel 2>/dev/null || fail "WireGuard did not start. See: journalctl -u $tunnel"
    fi
    echo "$5" >$wireguard.mark
}

# Fails unless one of the managers answers in the mesh. The arguments are WireGuard's port and their addresses.
reach_managers() {
    port=$1; shift
    for _ in 1 2 3 4 5; do
        for manager; do timeout 3 bash -c 'exec 3<>"/dev/tcp/$1/2377"' bash "$manager" 2>/dev/null && exit; done
        sleep 1
    done
    for manager; do
        wg show skep0 dump | awk -v ip="$manager/32" -v now="$(date +%s)" '$4 == ip && now - $5 < 180' | grep -q . || continue
        fail "its WireGuard tunnel works, but no manager accepts port 2377/tcp on skep0. Check that skepd runs there," \
            "and open the managers' own firewalls: set 'open-ports: true' in cluster.yaml, and run: skep apply"
    done
    fail "it reaches no manager through WireGuard. Open port $port/udp between the hosts, also in the provider's firewall." \
        "If a host is behind NAT, set its public address in cluster.yaml"
}

remove_mesh() {
    [ -e $wireguard.key ] || return 0
    systemctl disable --now --quiet $watchdog 2>/dev/null
    systemctl disable --now --quiet $tunnel
    rm -rf $wireguard.* /etc/systemd/system/$tunnel.service.d /etc/systemd/system/$watchdog
}

# Standard input is Firewall.Text, and $1 its mark. The distribution's nftables.service flushes all tables, so the unit
# follows it.
load_firewall() {
    set -e
    PATH=$PATH:/usr/sbin:/sbin
    has_systemd || fail "the firewall requires systemd"
    mkdir -p /etc/skep
    new=$(mktemp $firewall_rules.XXXXXX); trap 'rm -f "$new"' EXIT
    cat >"$new"
    [ "$(sha256 <"$new")" = "$1" ] || fail "the firewall's rules arrived incomplete"
    has nft || install_package nftables
    if ! systemctl is-enabled --quiet skep-firewall 2>/dev/null; then
        cat >$firewall_unit <<END
[Unit]
Description=Skep's firewall for the cluster's ports
After=nftables.service
Before=docker.service skepd.service
PartOf=nftables.service
ReloadPropagatedFrom=nftables.service
ConditionPathExists=$firewall_rules

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=$(command -v nft) -f $firewall_rules
ExecReload=$(command -v nft) -f $firewall_rules

[Install]
WantedBy=multi-user.target nftables.service
END
        systemctl enable --quiet skep-firewall
    fi
    log=$(nft -f "$new" 2>&1) || fail "nftables rejected the firewall's rules: $(echo "$log" | head -n 1)." \
        "Check that 'nft list ruleset' works there. After a kernel update, the host may need a reboot"
    sync "$new"
    mv "$new" $firewall_rules
    systemctl start skep-firewall
}

remove_firewall() {
    [ -e $firewall_rules ] || return 0
    systemctl disable --now --quiet skep-firewall
    PATH=$PATH:/usr/sbin:/sbin nft delete table inet skep 2>/dev/null
    rm -f $firewall_unit $firewall_rules
}
