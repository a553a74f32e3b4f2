# shellcheck shell=sh source-path=SCRIPTDIR
# Tries the ports, mounts and folders that the caller names. It changes nothing.
. ./common.sh

# $1 is the address to which UDP packets and pings go, $2 its VXLAN port, and $3 the size of the largest ping. The others
# are ADDRESS:PORT to connect to. Prints the microseconds of each connection. The packets are too short for a VXLAN, so
# the kernel counts and drops them.
try_connections() {
    has bash || exit 0
    neighbour=$1 port=$2 size=$3; shift 3
    pings() { ping -q -n -c 3 -i 0.2 -W 1 -M 'do' -s "$1" "$neighbour" >/dev/null 2>&1; }
    if [ "$size" -gt 576 ] && pings 56; then echo "full-size=$({ pings $((size - 28)) || pings $((size - 28)); } && echo 0)"; fi &
    connect='for try in 1 2 3; do
        begin=${EPOCHREALTIME/[.,]/}; exec 3<>"/dev/tcp/$1/$2" || exit; echo $((${EPOCHREALTIME/[.,]/} - ${begin:-0}))
    done'
    for place; do
        echo "$place=$(timeout 4 bash -c "$connect" bash "${place%:*}" "${place##*:}" 2>/dev/null | sort -n | head -n 1)" &
    done
    timeout 4 bash -c 'exec 3>"/dev/udp/$1/$2"; for packet in {1..500}; do echo >&3; done' bash "$neighbour" "$port" 2>/dev/null
    wait
}

# Prints how many UDP packets came to the host, whether or not somebody wanted them.
count_packets() { echo "packets=$(awk '$1 == "Udp:" && $2 != "InDatagrams" { print $2 + $3 + $4 }' /proc/net/snmp 2>/dev/null)"; }

# The arguments are paths and volumes. It prints a line for each. Listing a folder triggers its automount.
find_shared_mounts() {
    for name; do
        case $name in
        /*) echo "$(timeout -s KILL 10 sh -c '
                ls -d "$1/." >/dev/null 2>&1 || { echo missing; exit; }
                echo $(findmnt -n -o FSTYPE -T "$1/." | tail -n 1) $(mountpoint -q "$1/." && echo mounted)' sh "$name")." ;;
        *) case $($docker volume inspect --format '{{.Driver}} {{len .Options}}' -- "$name" 2>/dev/null) in
            "" | "local 0") echo plain. ;;
            *) echo driver. ;;
            esac ;;
        esac
    done
}

# The arguments are paths. A volume with options is not mounted while it is unused, so it looks empty. A move marks
# the copy that it leaves with an extended attribute, which tar can read where getfattr is not installed. The mark
# ends with its time, and a copy that has changed since counts as data.
find_data() {
    set -e
    filled() { [ -s "$1" ] && [ ! -d "$1" ] || [ -n "$(find "$1/" -mindepth 1 -print -quit 2>/dev/null)" ]; }
    moved() {
        mark=$(tar --xattrs --no-recursion -cf - -C "$1" . 2>/dev/null | grep -a 'xattr.user.skep.copy=') || return
        case $mark in *@*) [ -z "$(find "$1/" -mindepth 1 -newerct "@${mark##*@}" -print -quit 2>&1)" ] ;; esac
    }
    names=$($docker volume ls -q --filter driver=local)
    format='{{.Name}} {{if .Options}}type={{index .Options "type"}}{{else}}-{{end}} {{.Mountpoint}}'
    volumes=$(echo "$names" | xargs -r $docker volume inspect --format "$format")
    echo "$volumes" | while read -r name type folder; do
        if [ "$name" = skep-volumes_kept ] && ! ls -d "$folder"/*/kept-* >/dev/null 2>&1; then continue; fi
        if [ -n "$name" ] && { [ "$type" != - ] || filled "$folder"; } && ! moved "$folder"; then echo "volume $name ${type#type=}"; fi
    done
    for path; do if filled "$path"; then echo "path $path"; fi; done
}
