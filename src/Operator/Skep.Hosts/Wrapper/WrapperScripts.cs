using Skep.Docker.Grants;

namespace Skep.Hosts.Wrapper;

/// <summary>The scripts that inspect, install and remove the wrapper. After each step, the engine can run containers.</summary>
internal static class WrapperScripts
{
    /// <summary>A part of <see cref="HostFacts.Script"/>. It prints nothing on a host that has no trace of the wrapper.</summary>
    public const string Facts = $$$"""
        if [ -d {{{WrapperSettings.Folder}}} ] || grep -qs {{{WrapperSettings.Folder}}} /etc/docker/daemon.json; then (
            {{{Begin}}}
            words() { echo "wrapper.$1=$(sort -u | tr '\n' ' ')"; }
            containers() { timeout 10 $docker ps $1 | xargs -r timeout 10 $docker inspect --format "$2"; }
            echo "wrapper.settings=$({ cat $file; echo; } | base64 | tr -d '\n')"
            echo "wrapper.default=$(default_runtime)"
            [ ! -e $home/skep ] || echo "wrapper.program=$($home/skep --version >/dev/null && cat $home/tag || echo broken)"
            for script in $home/{{{WrapperSettings.Prefix}}}*; do
                [ ! -x "$script" ] || echo "${script##*/}:$(sha256sum <"$script" | cut -d' ' -f1)"
            done | words scripts
            containers -aq '{{.HostConfig.Runtime}}' | words used
            containers -q '{{index .Config.Labels "com.docker.swarm.service.name"}} {{json .HostConfig}}' |
                grep -F '"{{{HostGrant.Sysctl}}}":' | cut -d' ' -f1 | words services
            devices() { find /dev -path /dev/shm -prune -o "$@" \( -xtype b -o -xtype c \) -print | tr ' ' _; }
            devices ! -type l | words devices
            devices -type l | words links
            if command -v nvidia-container-runtime >/dev/null || grep -qs '"nvidia" *:' $file; then
                # Some embedded boards have a GPU, but no nvidia-smi.
                gpus='GPU 0'
                ! command -v nvidia-smi >/dev/null || gpus=$(timeout 10 nvidia-smi -L) || echo wrapper.driver=failed
                echo "$gpus" | grep -oE '^GPU [0-9]+|(GPU|MIG)-[0-9a-f-]+' | sed 's/^GPU //' | words gpus
            fi
        ) 2>/dev/null; fi
        """;

    /// <summary>Unpacks skep from the system image with the tag $1.</summary>
    public const string InstallProgram = Change + """

        flag=$(tr '\0' ' ' <"/proc/$dockerd/cmdline" | sed "s|--config-file[= ]$file||" |
            grep -oE -e '--(add-runtime|default-runtime|config-file)' | head -n 1)
        [ -z "$flag" ] || fail "dockerd runs with the flag $flag. Move that setting to $file, which the runtime wrapper needs"
        mkdir -p $home
        new=$(mktemp $home/.new.XXXXXX)
        tar -xOf "/var/lib/skep-system-image/$1.tar" program.tar.gz | tar -xzO ./usr/bin/skep >"$new"
        chmod 755 "$new"
        log=$("$new" --version 2>&1) || fail "the runtime wrapper needs skep, which does not run on this host: $(echo "$log" | tail -n 1)"
        replace $home/skep
        echo "$1" >$home/tag
        """;

    /// <summary>$1 is the name of the script, and $2 its text.</summary>
    public const string InstallScript = Change + """

        new=$(mktemp $home/.new.XXXXXX)
        printf %s "$2" >"$new"
        chmod 755 "$new"
        replace "$home/$1"
        """;

    /// <summary>Standard input is the new daemon.json, and $1 its default runtime. A reload restarts no container.</summary>
    public const string Reload = Change + """

        [ ! -e "$home/$1" ] || log=$("$home/$1" --version 2>&1) || fail "the engine's default runtime fails: $(echo "$log" | tail -n 1)"
        mkdir -p /etc/docker
        file=$(readlink -f $file)
        former=$(cat "$file" 2>/dev/null || echo '{}')
        write() {
            new=$(mktemp "$file.XXXXXX")
            cp -p "$file" "$new" 2>/dev/null || chmod 644 "$new"
            printf '%s\n' "$1" >"$new"
            replace "$file"
            kill -HUP "$dockerd"
        }
        settings=$(cat)
        case $(printf %s "$settings" | tail -n 1) in '}' | '{}') ;; *) fail "the engine's settings arrived incomplete" ;; esac
        trap '' HUP PIPE
        write "$settings"
        for i in $(seq 100); do [ "$(default_runtime)" != "$1" ] || exit 0; sleep 0.2; done
        write "$former"
        fail "Docker Engine did not reload $file, so the file was restored. See: journalctl -u docker"
        """;

    /// <summary>Ends all grants, and prints the containers that still have a wrapper as their runtime.</summary>
    public const string RemoveProgram = Change + $$$"""

        rm -f $home/skep $home/tag
        # The inspection fails if a container is removed meanwhile.
        for i in 1 2 3 4 5; do
            all=$(timeout 60 $docker ps -aq)
            runtimes=$(echo "$all" | xargs -r timeout 60 $docker inspect --format '{{.HostConfig.Runtime}} {{.Name}}') || continue
            echo "$runtimes" | sed -n 's|^{{{WrapperSettings.Prefix}}}.* /||p'
            exit
        done
        fail "cannot list the host's containers. Try again"
        """;

    public const string RemoveFolder = $"rm -rf {WrapperSettings.Folder}";

    private const string Begin = $$$"""
        home={{{WrapperSettings.Folder}}} file=/etc/docker/daemon.json
        socket=/run/docker-engine.sock; [ -S $socket ] || socket={{{HostFacts.EngineSocket}}}
        docker="docker -H unix://$socket"
        default_runtime() { timeout 10 $docker info --format '{{.DefaultRuntime}}'; }
        """;

    private const string Change = $$"""
        set -e
        umask 022
        {{Begin}}
        {{HostFacts.FindEngine}}
        fail() { echo "$*" >&2; exit 1; }
        replace() { sync "$new"; mv "$new" "$1"; }
        new=; trap 'rm -f "$new"' EXIT
        [ -n "$dockerd" ] || fail "Docker Engine is not running. Start it: systemctl start docker"
        """;
}
