# shellcheck shell=sh source-path=SCRIPTDIR
# Takes a host out of its cluster, and removes Skep from it.
. ./facts.sh
. ./replicas.sh

# Followed by the time, or by "volumes" for the list of the cluster's volumes.
kept=/var/lib/skep-uninstalled-
task=com.docker.swarm.task.id holder=skep.uninstalling

engine() { timeout 300 $docker "$@"; }

# The cluster's volumes are those that it has created or writes to, unless another container has them.
cluster_volumes() {
    mounts() { engine ps -aq | xargs -r $docker inspect --format "$1" | xargs; }
    is_task="(index .Config.Labels \"$task\")" is_holder="(index .Config.Labels \"$holder\")"
    written=$(mounts "{{if $is_task}}{{range .Mounts}}{{if .RW}}{{.Name}} {{end}}{{end}}{{end}}")
    others=$(mounts "{{if not (or $is_task $is_holder)}}{{range .Mounts}}{{.Name}} {{end}}{{end}}")
    listed=$(cat ${kept}volumes | xargs)
    engine volume ls --filter driver=local --format '{{.Name}} {{.Label "com.docker.stack.namespace"}}' | while read -r name stack; do
        case " $written $listed " in *" $name "*) stack=written ;; esac
        case $name in skep-images | skep-backups | skep-volumes_* | skep-edge_* | skep-monitor_*) stack=skep ;; esac
        case " $others " in *" $name "*) stack= ;; esac
        [ -z "$stack" ] || echo "$name"
    done
} 2>/dev/null

# The inspection with the section that InstalledHost reads: what the cluster has left on the host.
inspect_installation() {
    inspect_facts
    print_certificates "$(engine info --format '{{.DockerRootDir}}' 2>/dev/null)"
    engine ps --filter label=$task --format 'service={{.Label "com.docker.swarm.service.name"}}' 2>/dev/null
    cluster_volumes | sed 's/^/volume=/'
    for folder in "$kept"*; do [ ! -d "$folder" ] || echo "kept=$folder"; done
}

# Lets the host leave its swarm if its engine is the node $1: by now another machine may have the address. A skepd that was
# a manager once leaves together with its engine; it could not be promoted again otherwise.
leave() {
    [ "$($docker info --format '{{.Swarm.NodeID}}' 2>/dev/null)" = "$1" ] || exit 0
    { [ -S /run/skep.sock ] && docker -H unix:///run/skep.sock swarm leave --force >/dev/null 2>&1; } ||
        $docker swarm leave --force >/dev/null || exit
    remove_replica_agent
    remove_mesh
    remove_firewall
    clean_host_firewall
}

# An engine removes a task's anonymous volumes with its container, unless another container has them. The list of
# volumes is for a later --delete-data, when no container names them any more.
hold_volumes() {
    set -e
    volumes=$(cluster_volumes)
    [ -z "$volumes" ] || echo "$volumes" >${kept}volumes
    format='{{.Image}}{{range .Mounts}}{{if .Name}} -v {{.Name}}:/{{.Name}}:nocopy{{end}}{{end}}'
    for container in $(engine ps -aq --filter label=$task); do
        # shellcheck disable=SC2046 # the image and the options
        set -- $(engine inspect --format "$format" "$container" 2>/dev/null)
        [ $# -gt 1 ] || continue
        image=$1; shift
        engine create --label $holder=true --network none --entrypoint none "$@" "$image" >/dev/null
    done
}

# Stops a manager, moves its state to the folder $1, and prints that. $2 is "stock" if the engine is the manager.
stop_manager() {
    set -e
    umask 077
    if [ "$2" = stock ]; then
        root=$(engine info --format '{{.DockerRootDir}}')
        mkdir -p "$1"
        # Only the copy of a stopped manager is valid.
        systemctl stop docker.socket docker
        cp -a "$root/swarm" "$1/" || failed=true
        systemctl start docker
        [ -z "$failed" ] || exit
        must "its engine cannot leave the cluster" engine swarm leave --force
        echo "$1"
    fi
    systemctl disable --now --quiet skepd.service 2>/dev/null || true
    ! pidof skepd >/dev/null || has_systemd || fail "skepd runs without systemd. Stop it, and try again"
    [ -e /var/lib/skep/swarm.json ] || exit 0
    mkdir -p "$1"
    cp -a /etc/skep "$1/settings"
    # The folder may be a mount point.
    cp -a /var/lib/skep/. "$1/state"
    sync -f "$1"
    rm /var/lib/skep/swarm.json
    [ "$2" = stock ] || echo "$1"
}

remove_skep() {
    set -e
    if [ "$(engine info --format '{{.Swarm.LocalNodeState}}' 2>/dev/null || echo inactive)" != inactive ]; then
        # Leaving would kill them.
        engine ps -q --filter label=$task | xargs -r $docker stop >/dev/null || true
        must "its engine cannot leave the cluster" engine swarm leave --force
    fi
    for label in $task $holder; do
        engine ps -aq --filter label=$label 2>/dev/null | xargs -r $docker rm -f >/dev/null
    done
    engine network rm docker_gwbridge >/dev/null 2>&1 || true
    systemctl disable --now --quiet skep-system-image.service 2>/dev/null || true
    engine images --format '{{.Repository}}:{{.Tag}}' 127.0.0.1:9326/skep 2>/dev/null | xargs -r $docker rmi >/dev/null 2>&1 || true
    remove_replica_agent
    remove_mesh || true
    remove_firewall || true
    clean_host_firewall
    [ ! -x /usr/lib/skep/docker-socket ] || /usr/lib/skep/docker-socket give
    systemctl disable --now --quiet skepd.service skepd.socket 2>/dev/null || true
    systemctl stop skepd-away.service 2>/dev/null || true
    if has dpkg && { dpkg -s skepd || dpkg -s skep; } >/dev/null 2>&1; then
        must "cannot remove the packages" env DEBIAN_FRONTEND=noninteractive dpkg --purge skepd skep
    fi
    for user in root ${SUDO_USER:-}; do as_user "$user" docker context rm --force skep >/dev/null 2>&1 || true; done
    cd /etc/systemd/system 2>/dev/null && rm -f skepd.service skepd.socket skepd-away.service skep-prune.service \
        skep-prune.timer skep-system-image.service docker.socket.d/skepd.conf docker.service.d/skepd.conf
    [ ! -d /var/lib/skep ] || { find /var/lib/skep -mindepth 1 -delete; rmdir /var/lib/skep 2>/dev/null || true; }
    rm -f /usr/local/bin/skep /usr/local/bin/skepd /usr/local/bin/skep-lab
    rm -rf /usr/local/share/skep /usr/lib/skep /etc/skep /etc/default/skepd /etc/sysctl.d/90-skep.conf \
        /var/lib/skep-system-image /var/lib/skep-recovery /var/cache/skep /run/skep.sock /run/skep-taken.sock /run/skep-removed
    ! has_systemd || systemctl daemon-reload
}

# The arguments are volumes.
delete_data() {
    set -e
    [ $# = 0 ] || engine volume rm --force "$@" >/dev/null
    rm -rf "$kept"*
}
