using Skep.Hosts.Network;

namespace Skep.Hosts.Uninstalling;

/// <summary>The scripts of skep uninstall. They can be interrupted and run again.</summary>
internal static class UninstallScripts
{
    /// <summary>Followed by the time.</summary>
    public const string KeptState = "/var/lib/skep-uninstalled-";

    /// <summary>Prints the <see cref="HostFacts"/>, and what the cluster has left on the host. It changes nothing.</summary>
    public const string Inspect = HostFacts.Script + "\n" + Begin + $$$"""

        root=$(engine info --format '{{.DockerRootDir}}' 2>/dev/null)
        for folder in /var/lib/skep "${root:-/var/lib/docker}/swarm"; do
            [ ! -s "$folder/certificates/swarm-node.crt" ] || echo "certificate=$(base64 <"$folder/certificates/swarm-node.crt" | tr -d '\n')"
        done
        engine ps --filter $task --format 'service={{.Label "com.docker.swarm.service.name"}}' 2>/dev/null
        cluster_volumes | sed 's/^/volume=/'
        for folder in {{{KeptState}}}*; do [ ! -d "$folder" ] || echo "kept=$folder"; done
        """;

    /// <summary>
    /// An engine removes a task's anonymous volumes with its container, unless another container has them. The list of
    /// volumes is for a later --delete-data, when no container names them any more.
    /// </summary>
    public const string HoldVolumes = "set -e\n" + Begin + $$$"""

        volumes=$(cluster_volumes)
        [ -z "$volumes" ] || echo "$volumes" >{{{VolumeList}}}
        for container in $(engine ps -aq --filter $task); do
            set -- $(engine inspect --format '{{.Image}}{{range .Mounts}}{{if .Name}} -v {{.Name}}:/{{.Name}}:nocopy{{end}}{{end}}' "$container" 2>/dev/null)
            [ $# -gt 1 ] || continue
            image=$1; shift
            engine create --label $holder=true --network none --entrypoint none "$@" "$image" >/dev/null
        done
        """;

    /// <summary>Stops a manager, moves its state to the folder $1, and prints that. $2 is "stock" if the engine is the manager.</summary>
    public const string StopManager = "set -e\n" + Begin + """

        umask 077
        if [ "$2" = stock ]; then
            root=$(engine info --format '{{.DockerRootDir}}')
            mkdir -p "$1"
            # Only the copy of a stopped manager is valid.
            systemctl stop docker.socket docker
            cp -a "$root/swarm" "$1/" || failed=true
            systemctl start docker
            [ -z "$failed" ] || exit
            engine swarm leave --force >/dev/null
            echo "$1"
        fi
        systemctl disable --now --quiet skepd.service 2>/dev/null || true
        ! pidof skepd >/dev/null || [ -e /run/systemd/system ] || { echo "skepd runs without systemd. Stop it, and try again" >&2; exit 1; }
        [ -e /var/lib/skep/swarm.json ] || exit 0
        mkdir -p "$1"
        cp -a /etc/skep "$1/settings"
        # The folder may be a mount point.
        cp -a /var/lib/skep/. "$1/state"
        sync -f "$1"
        rm /var/lib/skep/swarm.json
        [ "$2" = stock ] || echo "$1"
        """;

    /// <summary>Takes the host out of the cluster, and removes Skep.</summary>
    public const string Remove = "set -e\n" + Begin + $$$"""

        if [ "$(engine info --format '{{.Swarm.LocalNodeState}}' 2>/dev/null || echo inactive)" != inactive ]; then
            # Leaving would kill them.
            engine ps -q --filter $task | xargs -r docker -H unix://$socket stop >/dev/null || true
            engine swarm leave --force >/dev/null
        fi
        for filter in $task label=$holder; do
            engine ps -aq --filter $filter 2>/dev/null | xargs -r docker -H unix://$socket rm -f >/dev/null
        done
        engine network rm docker_gwbridge >/dev/null 2>&1 || true
        systemctl disable --now --quiet skep-system-image.service 2>/dev/null || true
        engine images --format '{{.Repository}}:{{.Tag}}' {{{BuiltInRegistry.SystemImage}}} 2>/dev/null | xargs -r docker -H unix://$socket rmi >/dev/null 2>&1 || true
        set +e
        {{{MeshScripts.Remove}}}
        {{{FirewallScripts.Remove}}}
        set -e
        {{{HostFirewallScripts.Remove}}}
        [ ! -x /usr/lib/skep/docker-socket ] || /usr/lib/skep/docker-socket give
        systemctl disable --now --quiet skepd.service skepd.socket 2>/dev/null || true
        systemctl stop skepd-away.service 2>/dev/null || true
        if command -v dpkg >/dev/null && { dpkg -s skepd || dpkg -s skep; } >/dev/null 2>&1; then
            log=$(DEBIAN_FRONTEND=noninteractive dpkg --purge skepd skep 2>&1) || { echo "cannot remove the packages: $(echo "$log" | tail -n 1)" >&2; exit 1; }
        fi
        for user in root ${SUDO_USER:-}; do
            runuser -u "$user" -- env "HOME=$(getent passwd "$user" | cut -d: -f6)" docker context rm --force skep >/dev/null 2>&1 || true
        done
        cd /etc/systemd/system 2>/dev/null &&
            rm -f skepd.service skepd.socket skepd-away.service skep-prune.service skep-prune.timer skep-system-image.service docker.socket.d/skepd.conf docker.service.d/skepd.conf
        [ ! -d /var/lib/skep ] || { find /var/lib/skep -mindepth 1 -delete; rmdir /var/lib/skep 2>/dev/null || true; }
        rm -f /usr/local/bin/skep /usr/local/bin/skepd /usr/local/bin/skep-lab
        rm -rf /usr/local/share/skep /usr/lib/skep /etc/skep /etc/default/skepd /etc/sysctl.d/90-skep.conf \
            /var/lib/skep-system-image /var/lib/skep-recovery /var/cache/skep /run/skep.sock /run/skep-taken.sock /run/skep-removed
        [ ! -d /run/systemd/system ] || systemctl daemon-reload
        """;

    /// <summary>The arguments are volumes.</summary>
    public const string DeleteData = "set -e\n" + Begin + $"""

        [ $# = 0 ] || engine volume rm --force "$@" >/dev/null
        rm -rf {KeptState}*
        """;

    private const string VolumeList = KeptState + "volumes";

    /// <summary>The cluster's volumes are those that it has created or writes to, unless another container has them.</summary>
    private const string Begin = $$$"""
        socket=/run/docker-engine.sock; [ -S $socket ] || socket={{{HostFacts.EngineSocket}}}
        engine() { timeout 300 docker -H unix://$socket "$@"; }
        task=label=com.docker.swarm.task.id holder=skep.uninstalling
        mounts() { engine ps -aq 2>/dev/null | xargs -r docker -H unix://$socket inspect --format "$1" 2>/dev/null | xargs; }
        cluster_volumes() {
            written=$(mounts '{{if index .Config.Labels "com.docker.swarm.task.id"}}{{range .Mounts}}{{if .RW}}{{.Name}} {{end}}{{end}}{{end}}')
            others=$(mounts '{{if not (or (index .Config.Labels "com.docker.swarm.task.id") (index .Config.Labels "skep.uninstalling"))}}{{range .Mounts}}{{.Name}} {{end}}{{end}}')
            listed=$(cat {{{VolumeList}}} 2>/dev/null | xargs)
            engine volume ls --filter driver=local --format '{{.Name}} {{.Label "com.docker.stack.namespace"}}' 2>/dev/null | while read -r name stack; do
                case " $written $listed " in *" $name "*) stack=written ;; esac
                case $name in skep-images | skep-backups | skep-volumes_* | skep-edge_* | skep-monitor_*) stack=skep ;; esac
                case " $others " in *" $name "*) stack= ;; esac
                [ -z "$stack" ] || echo "$name"
            done
        }
        """;
}
