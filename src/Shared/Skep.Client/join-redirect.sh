# shellcheck shell=sh
# $1: the manager's IP:PORT. $2: the engine's swarm directory, or empty to ask Docker. $3: the IP addresses of hosts
# that are about to be promoted too. Connections to those are only delayed: a redirected one might carry Raft later.
PATH=$PATH:/usr/sbin:/sbin
to=$1 swarm=${2:-$(docker -H unix:///var/run/docker.sock info --format '{{.DockerRootDir}}')/swarm} peers=$3
from=$(sed -n 's/.*"RemoteAddr":"\([^"]*\)".*/\1/p' "$swarm/docker-state.json") || exit
host=$(echo "${from%:*}" | tr -d '[]') port=${from##*:}
ip=$(getent ahosts "$host" | sed -n '1s/ .*//p'); ip=${ip:-$host}
case $to in "$ip:$port" | "[$ip]:$port") from= ;; esac
[ -n "$from" ] || { echo; exit; }
case $ip in *:*) tables=ip6tables ;; *) tables=iptables ;; esac
case " $peers " in
    *" $ip "*) awaited=$ip; set -- -t filter -j DROP ;;
    *) awaited=; set -- -t nat -j DNAT --to-destination "$to" ;;
esac
rule() { action=$1; shift; $tables -w "$action" OUTPUT -p tcp -d "$ip" --dport "$port" --syn "$@"; }
trap : HUP INT PIPE TERM
rule -I "$@" || exit
echo "$awaited" && read -r _
trap '' HUP INT PIPE TERM
rule -D "$@"
