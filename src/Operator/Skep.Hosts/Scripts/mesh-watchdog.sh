# shellcheck shell=sh
# wg-quick's unit stays active when its interface is gone, so systemd cannot restart it. A unit that the admin has stopped
# stays stopped. Lost peers and a changed key or port are restored without a restart, if is_as_written holds.
device=skep0 files=/etc/wireguard/skep0

# Like mesh_is_as_written in common.sh, which the host does not keep.
is_as_written() {
    grep -qsFf $files.key $files.conf && grep -qx 'ListenPort = 51377' $files.conf &&
        sed '1,/^PrivateKey/d' $files.conf | sha256sum | grep -qsFf $files.mark
}

while sleep 5; do
    if address=$(ip -o -4 address show dev $device up 2>/dev/null | awk '{ print $4; exit }' | grep .); then
        # WireGuard skips the peer with its own key.
        own=$(wg pubkey <$files.key)
        live=$(timeout 5 wg show $device dump) || continue
        echo "$live" | awk -v own="$own" -v self="${address%/*}/32" '
            NR == 1 { has[$3]; has[self]; if ($2 == own) has[own]; next }
            NR == FNR { has[$1]; has[$4]; next }
            $1 ~ /^(ListenPort|PublicKey|AllowedIPs)$/ && !($3 in has) { exit 1 }' - $files.conf ||
        ! is_as_written || {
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
