# shellcheck shell=sh source-path=SCRIPTDIR disable=SC2174,SC3013
# Installs and configures skepd, and restores a backup of a cluster on its first new manager.
. ./common.sh

set -e
# As long as it has the file backup.json, the recovery is unfinished.
recovery=/var/lib/skep-recovery

# Standard input is an archive of PackageFolder. /tmp may be a small tmpfs.
install_skepd() {
    export TMPDIR="${TMPDIR:-/var/tmp}"
    work=$(mktemp -d); trap 'rm -rf "$work"' EXIT; trap 'exit 1' HUP INT PIPE TERM
    log=$(tar -C "$work" -x 2>&1) || fail "cannot copy the packages to $TMPDIR: $(echo "$log" | head -n 1)"
    ! has dpkg || dpkg --configure -a >/dev/null 2>&1 || true
    tool=skep; ! has dpkg || ls "$work"/skep[_-]* >/dev/null 2>&1 || tool=
    log=$(SKEP_NO_PACKAGE_CACHE=1 sh "$work/install" --from "$work" skepd $tool 2>&1) ||
        fail "$(last_logged | sed 's/^install: //')"
    wait_for_api /run/skep.sock "skepd was installed but is not responding. See: journalctl -u skepd"
}

# Standard input is an archive of HostAccess. A skepd that serves TLS already reads the new files, and others ignore them.
certify_skepd() {
    mkdir -p -m 700 /etc/skep/tls
    tar -C /etc/skep/tls -x
    systemctl kill -s HUP skepd 2>/dev/null || true
    mv /etc/skep/tls/mark.new /etc/skep/tls/mark
}

# Standard input is the new settings file. With "check" as $1 it is only validated.
configure_skepd() {
    mkdir -p /etc/skep
    (umask 077; cat >/etc/skep/skepd.json.new) # the URLs of receivers are secrets
    log=$(skepd --config /etc/skep/skepd.json.new --validate 2>&1) || fail "skepd rejected the settings for this host: $log"
    [ -z "$1" ] || { rm /etc/skep/skepd.json.new; exit 0; }
    mv /etc/skep/skepd.json.new /etc/skep/skepd.json
    systemctl restart skepd
}

# Makes the docker command of the user who logs in talk to the managers ($1 is their socket), so that a context of the form
# ssh://USER@HOST reaches them. That user may become root by sudo already, so the group docker gives no new rights.
show_managers() {
    user=${SUDO_USER:-root}
    [ "$user" = root ] || usermod -aG docker "$user"
    context() { as_user "$user" docker context "$@" >/dev/null 2>&1; }
    if [ "$1" = /var/run/docker.sock ] || [ "$1" -ef /var/run/docker.sock ]; then context use default; exit; fi
    context inspect skep || context create skep --docker "host=unix://$1"
    context use skep
}

# Prints when skepd's socket was created, if it has Docker's default path.
socket_taken_at() { [ ! /var/run/docker.sock -ef /run/skep.sock ] || stat -L -c %Y /run/skep.sock; }

read_recovery_mark() { cat $recovery/backup.json 2>/dev/null || true; }
create_folders() { for folder; do [ -e "$folder" ] || mkdir -p -- "$folder" || exit; done; }
finish_recovery() { rm -rf $recovery; }

# Standard input has the repository's settings. The arguments are the system image, the storage's folder or nothing,
# the snapshot or nothing, and "fetch" to unpack the state and the images. It prints what the backup has.
read_backup() {
    image=$1 storage=$2 snapshot=$3 fetch=$4
    [ -z "$storage" ] || [ -d "$storage" ] || fail "it has no folder $storage. Mount the storage on all hosts"
    # That of an interrupted run may still be downloading.
    $docker rm -f -v skep-recovery >/dev/null 2>&1 || true
    set -- "$image" cluster read-backup ${snapshot:+--snapshot "$snapshot"}
    if [ -n "$fetch" ]; then
        mkdir -p -m 700 $recovery
        set -- -v $recovery:/state -v skep-images:/images "$@" --state /state --images /images
    fi
    read=$($docker run -i --rm --name skep-recovery --network host --userns host --security-opt label=disable \
        --log-driver none --tmpfs /tmp -v /cache ${storage:+-v "$storage:$storage:ro"} "$@")
    [ -z "$fetch" ] || { printf '%s\n' "$read" >$recovery/backup.json; sync -f $recovery; }
    printf '%s\n' "$read"
}

# The arguments are the advertise address, the data directory, and the value of VolumeLabels.Recovery.
# Standard input has the unlock key, if one is needed.
restore_cluster() {
    PATH=$PATH:/usr/local/bin
    if [ ! -e "$2/swarm.json" ]; then
        # An interrupted run or a former cluster has left it.
        if [ -n "$(ls -A "$2" 2>/dev/null)" ]; then
            find "$2" -mindepth 1 -maxdepth 1 -exec mv -t "$(mktemp -d "$2.before-recovery.XXXXXX")" {} +
        fi
        skep cluster restore $recovery/cluster.skep --data-dir "$2" --advertise-addr "$1" --recovery "$3" >/dev/null
    fi
    rm -f $recovery/cluster.skep
}
