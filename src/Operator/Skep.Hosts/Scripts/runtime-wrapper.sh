# shellcheck shell=sh source-path=SCRIPTDIR
# Installs and removes the runtime wrapper. After each step, the engine can run containers.
. ./common.sh

set -e
umask 022
dockerd=$(engine_pid)
new=; trap 'rm -f "$new"' EXIT
replace() { sync "$new"; mv "$new" "$1"; }
[ -n "$dockerd" ] || fail "Docker Engine is not running. Start it: systemctl start docker"

# Unpacks skep from the system image with the tag $1.
install_wrapper_program() {
    flag=$(tr '\0' ' ' <"/proc/$dockerd/cmdline" | sed "s|--config-file[= ]$daemon_json||" |
        grep -oE -e '--(add-runtime|default-runtime|config-file)' | head -n 1)
    [ -z "$flag" ] || fail "dockerd runs with the flag $flag. Move that setting to $daemon_json, which the runtime wrapper needs"
    mkdir -p $wrapper_home
    new=$(mktemp $wrapper_home/.new.XXXXXX)
    tar -xOf "/var/lib/skep-system-image/$1.tar" program.tar.gz | tar -xzO ./usr/bin/skep >"$new"
    chmod 755 "$new"
    must "the runtime wrapper needs skep, which does not run on this host" "$new" --version
    replace $wrapper_home/skep
    echo "$1" >$wrapper_home/tag
}

# $1 is the name of the script, and $2 its text.
install_wrapper_script() {
    new=$(mktemp $wrapper_home/.new.XXXXXX)
    printf %s "$2" >"$new"
    chmod 755 "$new"
    replace "$wrapper_home/$1"
}

# Standard input is the new daemon.json, and $1 its default runtime. A reload restarts no container.
reload_engine() {
    [ ! -e "$wrapper_home/$1" ] || must "the engine's default runtime fails" "$wrapper_home/$1" --version
    mkdir -p /etc/docker
    file=$(readlink -f $daemon_json)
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
    for _ in $(seq 100); do [ "$(ask_engine info --format '{{.DefaultRuntime}}')" != "$1" ] || exit 0; sleep 0.2; done
    write "$former"
    fail "Docker Engine did not reload $file, so the file was restored. See: journalctl -u docker"
}

# Ends all grants, and prints the containers that still have a wrapper as their runtime.
remove_wrapper_program() {
    rm -f $wrapper_home/skep $wrapper_home/tag
    # The inspection fails if a container is removed meanwhile.
    for _ in 1 2 3 4 5; do
        all=$(timeout 60 $docker ps -aq)
        runtimes=$(echo "$all" | xargs -r timeout 60 $docker inspect --format '{{.HostConfig.Runtime}} {{.Name}}') || continue
        echo "$runtimes" | sed -n 's|^skep-.* /||p'
        exit
    done
    fail "cannot list the host's containers. Try again"
}

remove_wrapper_folder() { rm -rf $wrapper_home; }
