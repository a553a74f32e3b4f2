# shellcheck shell=sh disable=SC2034,SC3013
# What all scripts share. HostScripts.cs says how they are put together and sent.

# Where skepd has taken Docker's usual socket, the engine's own is beside it.
socket=/run/docker-engine.sock; [ -S $socket ] || socket=/var/run/docker.sock
docker="docker -H unix://$socket"
daemon_json=/etc/docker/daemon.json
firewall_rules=/etc/skep/firewall.nft
wrapper_home=/usr/local/lib/skep-wrapper
replica_home=/usr/local/lib/skep-replicas
rotation_mark=/etc/skep/rotation
# Followed by .key, .conf and .mark, and by .next for the key that a rotation has created.
wireguard=/etc/wireguard/skep0

fail() { echo "$*" >&2; exit 1; }
has() { command -v "$1" >/dev/null; }
has_systemd() { [ -d /run/systemd/system ]; }
sha256() { sha256sum | cut -d' ' -f1; }
last_logged() { echo "$log" | tail -n 1; }
ask_engine() { timeout 10 $docker "$@" 2>/dev/null; }
as_user() { user=$1; shift; runuser -u "$user" -- env "HOME=$(getent passwd "$user" | cut -d: -f6)" "$@"; }

# must PROBLEM COMMAND...: if the command fails, the script ends with the problem and the command's last line.
must() { problem=$1; shift; log=$("$@" 2>&1) || fail "$problem: $(last_logged)"; }

# Privileged containers may run other engines.
engine_pid() { for pid in $(pidof dockerd); do [ ! "/proc/$pid/root/etc" -ef /etc ] || echo "$pid"; done | head -n 1; }

# wait_for_api SOCKET PROBLEM
wait_for_api() {
    for _ in $(seq 60); do docker -H "unix://$1" version >/dev/null 2>&1 && return; sleep 0.5; done
    fail "$2"
}

# setting KEY FILE DEFAULT: prints a string of a JSON file.
setting() { sed -n "s/.*\"$1\" *: *\"\([^\"]*\)\".*/\1/p" "$2" 2>/dev/null | grep . || echo "$3"; }

# Prints the node certificate in the swarm directory $1, as one word.
certificate_in() { base64 "$1/certificates/swarm-node.crt" 2>/dev/null | tr -d '\n'; }

# Prints the certificates of skepd, and of the engine with the data-root $1.
print_certificates() { echo "certificates=$(certificate_in /var/lib/skep) $(certificate_in "${1:-/var/lib/docker}/swarm")"; }

# Whether the mesh's configuration has the key, port and peers that set_peers wrote.
mesh_is_as_written() {
    grep -qsFf $wireguard.key $wireguard.conf && grep -qx 'ListenPort = 51377' $wireguard.conf &&
        sed '1,/^PrivateKey/d' $wireguard.conf | sha256sum | grep -qsFf $wireguard.mark
}
