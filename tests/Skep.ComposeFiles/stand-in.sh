#!/box/busybox sh
# Stands in for every program of a project's images: the service itself, what its health check runs, and a job that ends.
# STANDIN_PORTS: the ports to serve. STANDIN_ENDS: by which arguments it is a job, as the SHA-256 of each command line.
# STANDIN_FOLDERS: where folders of the project are mounted, whose files it lists.
# What it sees goes to the log, in lines that begin with "stand-in:".
name=${0##*/}
now() { read -r up _ </proc/uptime; echo "$up"; }

# Programs inside of a health check: each port that they name must be served.
client() {
    for number in $(echo "$*" | /box/grep -oE '[0-9]+'); do
        case " $STANDIN_PORTS " in *" $number "*) /box/nc -w 2 127.0.0.1 "$number" </dev/null >/dev/null 2>&1 || exit 1 ;; esac
    done
    echo PONG
    exit 0
}

if [ $$ != 1 ] && [ $PPID != 1 ]; then
    # A health check is begun by the engine, from outside.
    [ $PPID != 0 ] || [ -e /dev/shm/asked ] || now >/dev/shm/asked
    case $name in
        sh | ash | bash) case "$*" in *'/dev/tcp/'*) client "$@" ;; 
            # This shell takes its own commands first, which know fewer options.
            *) exec /box/busybox sh -c 'nc() { /usr/bin/nc "$@"; }; wget() { /usr/bin/wget "$@"; }; pgrep() { /usr/bin/pgrep "$@"; }; '"$2" ;; esac ;;
        *) client "$@" ;;
    esac
fi

PATH=/box
trap 'echo "stand-in: stopped $(now)"; exit 0' TERM INT QUIT USR1 WINCH
echo "stand-in: started $(now)"
echo "stand-in: environment $(base64 -w 0 /proc/$$/environ)"
# Volumes, files and folders that were given to the container.
while read -r _ _ _ _ at options _; do
    case $at in / | /proc* | /sys* | /dev* | /etc/resolv.conf | /etc/hostname | /etc/hosts) continue ;; esac
    case $options in ro*) echo "stand-in: read-only $at" ;; esac
    if [ -f "$at" ]; then
        echo "stand-in: file $(sha256sum "$at")"
        continue
    fi
    echo "stand-in: folder $at"
    case " $STANDIN_FOLDERS " in
        *" $at "*) find "$at" -type f -exec sha256sum {} + | while read -r file; do echo "stand-in: file $file"; done ;;
    esac
done </proc/self/mountinfo
case " $STANDIN_ENDS " in *" $(printf %s "$*" | sha256sum | cut -d ' ' -f 1) "*) sleep 1; echo "stand-in: ended $(now)"; exit 0 ;; esac
for port in $STANDIN_PORTS; do httpd -p "$port" -h /box/www || echo "stand-in: cannot serve $port"; done
while :; do sleep 1d & wait; done
