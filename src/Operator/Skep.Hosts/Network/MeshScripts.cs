namespace Skep.Hosts.Network;

/// <summary>The scripts that put a host into the WireGuard mesh. They can be interrupted and run again.</summary>
internal static class MeshScripts
{
    /// <summary>Followed by .key, .conf and .mark.</summary>
    public const string Files = $"/etc/wireguard/{Mesh.Device}";

    public const string Watchdog = "skep-mesh-watchdog.service";

    /// <summary>A shell test of whether the configuration has the key, port and peers that <see cref="SetPeers"/> wrote.</summary>
    public const string IsAsWritten = $$"""
        { grep -qsFf {{Files}}.key {{Files}}.conf && grep -qx 'ListenPort = 51377' {{Files}}.conf &&
            sed '1,/^PrivateKey/d' {{Files}}.conf | sha256sum | grep -qsFf {{Files}}.mark; }
        """;

    /// <summary>Installs the programs and the watchdog, and creates the private key, which never leaves the host.</summary>
    public const string Install = HostScripts.InstallPackage + $$"""

        [ -d /run/systemd/system ] || fail "the WireGuard mesh requires systemd"
        command -v wg-quick >/dev/null || install_package wireguard-tools
        if ip link add skep-probe type wireguard 2>/dev/null; then
            ip link del skep-probe
        elif [ ! -e /sys/module/wireguard ]; then
            [ -c /dev/net/tun ] || fail "its kernel has no WireGuard, and it has no /dev/net/tun for wireguard-go"
            command -v wireguard-go >/dev/null || install_package wireguard-go
            # Some releases of Debian and Ubuntu name the program differently.
            command -v wireguard-go >/dev/null || ln -s "$(command -v wireguard)" /usr/local/bin/wireguard-go
        fi
        umask 077
        mkdir -p /etc/wireguard
        if ! wg pubkey <{{Files}}.key >/dev/null 2>&1; then
            wg genkey >{{Files}}.key.new
            sync {{Files}}.key.new
            mv {{Files}}.key.new {{Files}}.key
        fi
        {{InstallWatchdog}}
        """;

    /// <summary>
    /// wg-quick's unit stays active when its interface is gone, so systemd cannot restart it. A unit that the admin has stopped
    /// stays stopped. Lost peers and a changed key or port are restored without a restart.
    /// </summary>
    public const string InstallWatchdog = $$"""
        set -e
        umask 022
        cat >{{Files}}.watchdog <<'END'
        device={{Mesh.Device}} files={{Files}}
        while sleep 5; do
            if address=$(ip -o -4 address show dev $device up 2>/dev/null | awk '{ print $4; exit }' | grep .); then
                # WireGuard skips the peer with its own key.
                own=$(wg pubkey <$files.key)
                live=$(timeout 5 wg show $device dump) || continue
                echo "$live" | awk -v own="$own" -v self="${address%/*}/32" '
                    NR == 1 { has[$3]; has[self]; if ($2 == own) has[own]; next }
                    NR == FNR { has[$1]; has[$4]; next }
                    $1 ~ /^(ListenPort|PublicKey|AllowedIPs)$/ && !($3 in has) { exit 1 }' - $files.conf ||
                ! {{IsAsWritten}} || {
                    echo "$device differs from $files.conf: loading that again"
                    flock $files.lock sh -c 'text=$(wg-quick strip $0) && echo "$text" | wg syncconf $0 /dev/stdin' $device
                    sleep 25
                }
                ip -4 route show dev $device | grep -q . && continue
            fi
            systemctl is-active wg-quick@$device | grep -qxE 'active|failed' || continue
            echo "$device is down: restarting wg-quick@$device"
            flock $files.lock systemctl restart wg-quick@$device || sleep 25
        done
        END
        cat >/etc/systemd/system/{{Watchdog}} <<'END'
        [Unit]
        Description=Repairs the interface of Skep's WireGuard mesh
        After=wg-quick@{{Mesh.Device}}.service

        [Service]
        ExecStart=/bin/sh {{Files}}.watchdog
        Restart=always

        [Install]
        WantedBy=multi-user.target
        END
        sync {{Files}}.watchdog /etc/systemd/system/{{Watchdog}}
        systemctl enable --now --quiet {{Watchdog}}
        """;

    /// <summary>
    /// Standard input is <see cref="Mesh.Text"/>. The arguments are the host's address, the subnet's prefix length, the MTU,
    /// the port and the mark. Peers that stay keep their sessions.
    /// </summary>
    public const string SetPeers = $$"""
        set -e
        fail() { echo "$*" >&2; exit 1; }
        unit=wg-quick@{{Mesh.Device}} files={{Files}}
        mkdir -p "/etc/systemd/system/$unit.service.d"
        exec 9>"$files.lock"; flock 9
        order="/etc/systemd/system/$unit.service.d/skep.conf"
        [ -s "$order" ] || { printf '[Unit]\nBefore=docker.service skepd.service\n' >"$order"; systemctl daemon-reload; }
        umask 077
        cat >"$files.peers"
        [ "$(sha256sum <"$files.peers" | cut -d' ' -f1)" = "$5" ] || fail "the list of WireGuard peers arrived incomplete"
        former=$(sed -n 's/^# self //p' "$files.conf" 2>/dev/null || true)
        {
            printf '# Written by skep apply, from cluster.yaml.\n# self %s %s\n' "$1" "$3"
            printf '[Interface]\nAddress = %s/%s\nMTU = %s\nListenPort = %s\nTable = off\nPrivateKey = ' "$1" "$2" "$3" "$4"
            cat "$files.key" "$files.peers"
        } >"$files.new"
        rm -f "$files.peers" "$files.mark"
        sync "$files.new"
        mv "$files.new" "$files.conf"
        systemctl is-enabled --quiet "$unit" || systemctl enable --quiet "$unit"
        if [ "$former" = "$1 $3" ] && systemctl is-active --quiet "$unit" && wg show {{Mesh.Device}} public-key >/dev/null 2>&1; then
            wg-quick strip {{Mesh.Device}} | wg syncconf {{Mesh.Device}} /dev/stdin
        else
            systemctl stop "$unit"
            ip link del {{Mesh.Device}} 2>/dev/null || true
            systemctl start "$unit" 2>/dev/null || fail "WireGuard did not start. See: journalctl -u $unit"
        fi
        echo "$5" >"$files.mark"
        """;

    /// <summary>Fails unless one of the managers answers in the mesh. The arguments are WireGuard's port and their addresses.</summary>
    public const string Reach = $$"""
        port=$1; shift
        for try in 1 2 3 4 5; do
            for manager; do timeout 3 bash -c 'exec 3<>"/dev/tcp/$1/2377"' bash "$manager" 2>/dev/null && exit; done
            sleep 1
        done
        for manager; do
            wg show {{Mesh.Device}} dump | awk -v ip="$manager/32" -v now="$(date +%s)" '$4 == ip && now - $5 < 180' | grep -q . || continue
            echo "its WireGuard tunnel works, but no manager accepts port 2377/tcp on {{Mesh.Device}}. Check that skepd runs there," \
                "and open the managers' own firewalls: set 'open-ports: true' in cluster.yaml, and run: skep apply" >&2
            exit 1
        done
        echo "it reaches no manager through WireGuard. Open port $port/udp between the hosts, also in the provider's firewall. If a host is behind NAT, set its public address in cluster.yaml" >&2
        exit 1
        """;

    public const string Remove = $$"""
        if [ -e {{Files}}.key ]; then
            systemctl disable --now --quiet {{Watchdog}} 2>/dev/null
            systemctl disable --now --quiet wg-quick@{{Mesh.Device}}
            rm -rf {{Files}}.* /etc/systemd/system/wg-quick@{{Mesh.Device}}.service.d /etc/systemd/system/{{Watchdog}}
        fi
        """;
}
