# shellcheck shell=sh source-path=SCRIPTDIR
# The hosts' part in a rotation of the keys. See KeyRotation.cs.
. ./network.sh

# $1 is a RotationMark.
mark_rotation() {
    set -e
    mkdir -p "${rotation_mark%/*}"
    echo "$1" >$rotation_mark.new
    sync $rotation_mark.new
    mv $rotation_mark.new $rotation_mark
}

finish_rotation() { rm -f $rotation_mark $wireguard.next; }

# Prints the public key. set_peers switches to the private one when the peers have that.
create_mesh_key() {
    set -e
    umask 077
    exec 9>$wireguard.lock; flock 9
    wg genkey >$wireguard.next
    sync $wireguard.next
    wg pubkey <$wireguard.next
}

# Takes the input and the five arguments of set_peers, and then the present mark, and another host's next key and its
# address. It leaves a process that runs set_peers at the first handshake with that key, and gives up after five minutes.
expect_mesh_key() {
    set -e
    peers=$(cat)
    [ "$(cat $wireguard.mark)" = "$6" ] || fail "another command has changed its WireGuard peers meanwhile"
    wg set skep0 peer "$7"
    follow_mesh_key "$@" &
}

follow_mesh_key() {
    # ssh waits for whoever has its output open, and a function's redirection would keep a copy.
    exec </dev/null >/dev/null 2>&1
    trap '' HUP
    deadline=$(($(date +%s) + 300))
    while handshake=$(wg show skep0 latest-handshakes | awk -v key="$7" '$1 == key { print $2 }'); [ "$handshake" = 0 ]; do
        [ "$(date +%s)" -lt $deadline ] || { wg set skep0 peer "$7" remove; return; }
        sleep 0.1
    done
    [ -n "$handshake" ] || return
    # set_peers does this too, but only after its files are on the disk.
    [ "$(cat $wireguard.mark)" != "$6" ] || wg set skep0 peer "$7" allowed-ips "$8/32"
    printf '%s\n' "$peers" | set_peers "$@"
}
