#!/bin/sh
# shellcheck disable=SC2154,SC2153 # the agent sets the variables in capitals
# The actions of the agent for replicated volumes (CopyAction.cs), and DRBD's handler. The agent writes this file when it starts.
set -eu
PATH=$PATH:/usr/sbin:/sbin:/usr/bin:/bin
run=/run/skep-replicas
socket=/run/docker-engine.sock; [ -S $socket ] || socket=/var/run/docker.sock

fail() { echo "$*" >&2; exit 1; }
engine() { timeout 60 docker -H unix://$socket "$@"; }

# The kernel calls this when it has lost the peer. Exit code 4 lets it write alone, and 5 would do so too.
fence_peer() {
    [ ! -e "$run/$1.granted" ] || exit 4
    # A promotion without a grant.
    grep -q "^ *${1#skep}: .* ro:Primary" /proc/drbd || exit 1
    mkfifo -m 600 "$run/.$$"
    exec 3<>"$run/.$$"
    mv "$run/.$$" "$run/$1.fence.$$"
    read -r answer <&3
    [ "$answer" != granted ] || exit 4
    exit 1
}

# At shutdown, a frozen device would block every unmount.
shut_down() {
    [ "$(systemctl is-system-running)" = stopping ] || exit 0
    for file in "$run"/skep*.id; do
        [ -e "$file" ] || continue
        MINOR=${file##*/skep}; MINOR=${MINOR%.id} ID=$(cat "$file")
        describe
        down 2>/dev/null || release
    done
}

describe() {
    resource=skep$MINOR device=/dev/drbd$MINOR link=$run/$ID.device volume=skep-replica.$ID
    data=${FILES:-}.data meta=${FILES:-}.meta
}

loop_of() { losetup --direct-io=on --nooverlap --find --show "$1"; }
free_in() { echo $(($(stat -f -c '%a * %S' "$1"))); }
used_by() { du -sxB1 "$1" 2>/dev/null | cut -f1; }

# FOLDER BYTES: the host and its other volumes need some room too.
require_room() {
    room=$(($(free_in "$1") - (256 << 20)))
    [ "$2" -le $room ] || fail "it needs $(($2 >> 20)) MiB more in $1, which has room for $((room > 0 ? room >> 20 : 0)) MiB"
}

# FILE BYTES: a failed fallocate keeps what it has got.
allocate() {
    touch "$1"
    former=$(stat -c %s "$1")
    [ "$2" -le "$former" ] || require_room "${1%/*/*}" $(($2 - former))
    fallocate -l "$2" "$1" || { truncate -s "$former" "$1"; fail "cannot allocate $(($2 >> 20)) MiB in ${1%/*/*}"; }
    sync "$1"
}

create() {
    umask 077
    # An interrupted attempt has left them.
    [ ! -e "$data" ] || [ -e "$FILES.new" ] || fail "$data exists already. Move it away"
    touch "$FILES.new"
    rm -f "$data" "$meta"
    (allocate "$data" "$SIZE"; allocate "$meta" $((40 << 20))) || { rm -f "$data" "$meta"; exit 1; }
    log=$(drbdmeta --force "$MINOR" v08 "$meta" flex-external create-md 2>&1) || fail "$log"
    sync -f "$meta"
}

attach() {
    [ -e "$data" ] && [ -e "$meta" ] || fail "its copy $data is missing"
    rm -f "$FILES.new"
    modprobe -a loop drbd || fail "this kernel has no DRBD. Install its modules, or boot the former kernel"
    printf %s "$0" >/sys/module/drbd/parameters/usermode_helper
    ! grep -q "^ *$MINOR: " /proc/drbd || fail "$device belongs to another volume"
    data_loop=$(loop_of "$data") meta_loop=$(loop_of "$meta")
    log=$(drbdmeta "$MINOR" v08 "$meta_loop" flex-external apply-al 2>&1) || fail "$log"
    echo "$ID" >"$run/$resource.id"
    drbdsetup new-resource "$resource"
    drbdsetup new-minor "$resource" "$MINOR" 0
    drbdsetup attach "$MINOR" "$data_loop" "$meta_loop" flexible --fencing=resource-and-stonith --on-io-error=detach \
        --c-max-rate=200M --c-fill-target=1M --c-min-rate=20M
    # They end when DRBD closes them.
    losetup --detach "$data_loop" "$meta_loop"
}

# After a cancelled growth, the file shrinks again, but never below the device.
resize() {
    allocate "$data" "$SIZE"
    sectors=$(cat "/sys/block/drbd$MINOR/size")
    [ "$sectors" -eq 0 ] || [ $((sectors * 512)) -gt "$SIZE" ] || truncate -s "$SIZE" "$data"
    losetup --set-capacity "$(losetup --noheadings --output NAME --associated "$data")"
}

connect() {
    nft -f - <<END
table inet $resource
delete table inet $resource
table inet $resource {
    chain input {
        type filter hook input priority -10; policy accept;
        ip daddr $ADDRESS tcp dport $PORT iifname skep0 ip saddr $PEER accept
        ip daddr $ADDRESS tcp dport $PORT drop
    }
}
END
    rm -f "$run/$resource.granted"
    disconnect
    echo "ipv4:$ADDRESS:$PORT ipv4:$PEER:$PORT" >"$run/$resource.link"
    drbdsetup connect "$resource" "ipv4:$ADDRESS:$PORT" "ipv4:$PEER:$PORT" --protocol=C --cram-hmac-alg=sha256 \
        "--shared-secret=$SECRET" --ping-int=3 --ping-timeout=30 --timeout=60 --connect-int=7 --verify-alg=crc32c "$@"
}
connect_and_discard() { connect --discard-my-data; }

disconnect() {
    [ -s "$run/$resource.link" ] || return 0
    read -r own other <"$run/$resource.link"
    drbdsetup disconnect "$own" "$other" --force=yes 2>/dev/null || grep -q "^ *$MINOR: cs:StandAlone" /proc/drbd ||
        fail "cannot disconnect $device"
}

initialise() { drbdsetup new-current-uuid "$MINOR" --clear-bitmap; }
promote() { drbdsetup primary "$MINOR" "$@"; }

promote_alone() {
    grep -q "^ *$MINOR: cs:StandAlone" /proc/drbd || fail "$device is connected"
    trap 'rm -f "$run/$resource.granted"' EXIT
    touch "$run/$resource.granted"
    promote "$@"
}
force() { promote_alone --force; }

# A plain volume with the name of the device's would win silently.
publish() {
    if found=$(engine volume inspect --format '{{.Options.device}}' "$volume" 2>/dev/null); then
        [ "$found" = "$link" ] || fail "the engine's volume $volume does not mount $link. Remove it"
    fi
    ln -sfn "$device" "$link"
}

demote() { rm -f "$link"; drbdsetup secondary "$MINOR" 2>/dev/null || true; }

# Prints the processes that have mounted the device. Those that only see the engine's mount of it do not count.
users() { grep -Hs " 147:$MINOR " /proc/[0-9]*/mountinfo | grep -vF "/$volume/_data " | cut -d/ -f3; }

unmount() {
    folder=$DOCKER_ROOT/volumes/$volume/_data
    for _ in $(seq 20); do
        users | xargs -r kill -9 2>/dev/null || true
        ! drbdsetup secondary "$MINOR" 2>/dev/null || return 0
        sleep 1
        # An engine that has died has left its mount. Removing the folder ends the copies of it in other namespaces. A
        # container must never get that folder instead of the device.
        [ -d "$folder" ] && [ -z "$(users)" ] || continue
        umount "$folder" 2>/dev/null || true
        chattr -i "$folder" 2>/dev/null || true
        ! rmdir "$folder" 2>/dev/null || { mkdir "$folder"; chattr +i "$folder" 2>/dev/null || true; }
    done
    fail "something keeps $device open"
}

evict() { rm -f "$link"; unmount; }

# Resuming before the detach would let the frozen writes succeed.
release() {
    rm -f "$link"
    users | xargs -r kill -9 2>/dev/null || true
    disconnect
    drbdsetup detach "$MINOR" --force=yes 2>/dev/null || true
    for _ in $(seq 50); do ! grep -qE "^ *$MINOR: .* ds:(Diskless|Failed)/" /proc/drbd || break; sleep 0.2; done
    grep -qE "^ *$MINOR: .* ds:(Diskless|Failed)/" /proc/drbd || fail "cannot detach $device"
    drbdsetup resume-io "$MINOR"
    unmount
    down
}

down() {
    rm -f "$link"
    drbdsetup down "$resource" || return
    nft delete table inet "$resource" 2>/dev/null || true
    rm -f "$run/$resource.id" "$run/$resource.link"
}

delete() {
    chattr -i "$DOCKER_ROOT/volumes/$volume/_data" 2>/dev/null || true
    engine ps -aq --filter "volume=$volume" --filter status=exited --filter status=created |
        xargs -r timeout 60 docker -H unix://$socket rm >/dev/null 2>&1 || true
    engine volume rm --force "$volume" >/dev/null 2>&1 || true
    rm -f "$data" "$meta" "$FILES.new"
}

# Mounts the device at $mounted. The mount is in this script's own namespace, and ends with it.
mount_device() {
    mounted=$run/$ID.mount
    mkdir -p "$mounted"
    mount -t ext4 "$device" "$mounted"
}

# A discard would give the file's space back, and lost+found upsets databases.
format() {
    ! blkid -p "$device" >/dev/null || { e2fsck -fy "$device" >/dev/null 2>&1 || [ $? -lt 4 ] || fail "$device has damaged data"; }
    blkid -p "$device" >/dev/null || mkfs.ext4 -q -m 0 -E nodiscard,lazy_journal_init=1 "$device"
    mount_device
    [ ! -d "$mounted/lost+found" ] || rmdir "$mounted/lost+found"
    sync -f "$mounted"
    # The services still run.
    plain=$(folder_of "$NAME")
    [ -n "$plain" ] || return 0
    used=$(used_by "$plain") room=$(free_in "$mounted")
    [ "$used" -le "$room" ] || fail "it has $((used >> 20)) MiB of data, and its size has room for $((room >> 20)) MiB. Raise the size"
}

# NAME: prints the folder of that plain volume, or nothing if the engine has none.
folder_of() {
    names=$(engine volume ls -q)
    echo "$names" | grep -qxF "$1" || return 0
    engine volume inspect --format '{{if or (ne .Driver "local") .Options}}other{{else}}{{.Mountpoint}}{{end}}' "$1" |
        grep ^/ || fail "the engine's volume $1 has a driver or options"
}

require_unused() {
    running=$(engine ps --filter "volume=$1" --format '{{.Names}}')
    [ -z "$running" ] || fail "the container $(echo "$running" | head -n 1) still uses the volume"
}

copy_in() {
    require_unused "$NAME"
    plain=$(folder_of "$NAME")
    mount_device
    find "$mounted" -mindepth 1 -delete
    [ -z "$plain" ] || cp -a "$plain/." "$mounted" || fail "cannot copy the volume in. Is its size too small?"
    sync -f "$mounted"
    require_unused "$NAME"
}

# Moves the data of the plain volume into a new one, so that no service can start on it by mistake.
set_aside() {
    plain=$(folder_of "$NAME")
    [ -n "$plain" ] && [ -n "$(ls -A "$plain")" ] || return 0
    old=$NAME-old-$(date -u +%Y%m%d-%H%M%S)
    engine volume create "$old" >/dev/null
    mv -T "$plain" "$(folder_of "$old")"
    mkdir "$plain"
    sync -f "$plain"
}

copy_out() {
    rm -f "$link"
    require_unused "$volume"
    [ -n "$(folder_of "$NAME")" ] || engine volume create "$NAME" >/dev/null
    target=$(folder_of "$NAME")
    mount_device
    rm -rf "$target.incoming"
    require_room "$DOCKER_ROOT/volumes" "$(used_by "$mounted")"
    cp -a "$mounted" "$target.incoming" || { rm -rf "$target.incoming"; fail "cannot copy the volume out. Is the disk full?"; }
    sync -f "$target.incoming"
    set_aside
    mv -T "$target.incoming" "$target"
    sync -f "$target"
}

grow() {
    drbdsetup resize "$MINOR" --assume-clean
    [ "$(blockdev --getsize64 "$device")" -ge "$SIZE" ] || fail "$device has not grown"
    mount_device
    log=$(resize2fs "$device" 2>&1) || fail "$log"
}

case $1 in
    agent) describe; "$2" ;;
    shut-down) DOCKER_ROOT=$2; shut_down ;;
    # The rest are the kernel's calls, which may concern resources that are not Skep's.
    *) case ${2:-} in
        skep*) [ "$1" != fence-peer ] || fence_peer "$2" ;;
        *) [ -e "$run/skep${DRBD_MINOR:-${2#minor-}}.id" ] || exec drbdadm "$@" ;;
    esac ;;
esac
