# shellcheck shell=sh source-path=SCRIPTDIR
# What HostEvidence reads: the settings and counters of a host, of its overlay networks and of containers. It changes nothing.
. ./common.sh

# The first argument has the IDs of the services whose containers are read, or is "all". The others are calls to try first:
# CONTAINER,NAME,PORT, where port 0 only resolves the name. Counters need time to rise, so a first call "-" waits for that.
collect_evidence() (
    PATH=$PATH:/usr/sbin:/sbin
    services=$1; shift
    format='{{printf "%.12s" .Id}} {{.State.Pid}} {{index .Config.Labels "com.docker.swarm.service.id" | urlquery}}'
    format=$format' {{range .NetworkSettings.Networks}}{{.IPAddress}},{{end}}, {{.ResolvConfPath}}'
    containers=$(timeout 2 $docker ps -q --filter label=com.docker.swarm.task | head -n 100 |
        timeout 2 xargs -r $docker container inspect --format "$format" |
        awk -v services="$services" '$3 != "" && (services == "all" || index(services, $3))' | head -n 24)
    try_calls "$@"
    defaults=$(sysctls unshare -n)
    { namespace 1 host; gateway; resolver 1 /etc/resolv.conf; new_warnings; } | scope host &
    for sandbox in /run/docker/netns/[0-9]*-*; do
        [ ! -e "$sandbox" ] || namespace "$sandbox" overlay | scope "net:${sandbox##*-}"
    done &
    echo "$containers" | while read -r id pid service addresses file && [ -n "$id" ]; do
        echo "container=$id $service $addresses"
        { namespace "$pid" container; resolver "$pid" "$file"; process "$pid" "${file%/*}"; } | scope "$id"
    done
    wait
) 2>/dev/null

# Its input has lines of SECTION COUNTER TEXT, with "-" for no counter. Each line is one write, so that scopes can run at once.
scope() { awk -v scope="$1" 'NR <= 1500 { print "item=" scope, substr($0, 1, 400); fflush() }'; }
section() { sed "s/  *\$//; s/^/$1 - /"; }

# [COMMAND...]: without those that are secret, or depend on the memory or on Docker.
sysctls() {
    "$@" grep -rs --exclude-dir=neigh --exclude-dir=vs --exclude-dir=lo --exclude-dir='veth*' --exclude-dir='br-*' --exclude-dir=docker0 \
        . /proc/sys/net/ipv4 /proc/sys/net/core /proc/sys/net/netfilter |
        grep -vE 'key|secret|_mem:|hash|orphans|buckets|ping_group|unprivileged|nf_log|conntrack_(count|max|expect_max):' |
        sed 's|^/proc/sys/||; s|:|=|; s|\t| |g'
}

# namespace PID|FILE KIND: of a container's sysctls, it prints only those that a new namespace has otherwise.
namespace() {
    net=$1; [ -z "${net##/*}" ] || net=/proc/$1/ns/net
    # shellcheck disable=SC3013
    [ "$2" = host ] || [ ! "$net" -ef /proc/1/ns/net ] || return 0
    inside() { timeout 3 nsenter "--net=$net" "$@"; }
    inside sh -c 'for save in iptables-save $([ -z "$(cat /proc/net/ip_tables_names)" ] || echo iptables-legacy-save); do
        $save -c | sed "s/^\*/*${save%-save} /"; done' | awk '
        /^\*/ { table = substr($1, 2) " -t " $2 }
        /^:.* DROP/ { print "policy", substr($3, 2) + 0, table, "-P", substr($1, 2), "DROP" }
        /^\[/ { count = substr($1, 2) + 0; $1 = table
            if (!/-j (ACCEPT|RETURN|LOG|MASQUERADE|DOCKER|[^A-Z])/ && / -j / && !($3 ~ /^DOCKER(_|-INGRESS|$)/ && /-j [DS]NAT/))
                print "iptables", count, $0
            else if (/DOCKER|docker/) { gsub(/[0-9.]+\/[0-9]+/, "SUBNET"); if (!/port|br-|DOCKER-USER -[^j]/) print "docker -", $0 }
            else if (/-j ACCEPT/) print "allow -", $0 }'
    inside nft -a -t list ruleset | awk '$1 == "table" { table = $2 " " $3 } $1 == "chain" { chain = $2 }
        table ~ /^ip6? (filter|nat|raw|mangle|docker.*)$/ || /^[\t ]*(table|chain|set) / { next }
        /policy drop/ { print "policy -", "nft", table, chain, "policy drop" }
        /# handle/ { count = match($0, /counter packets [0-9]+/) ? substr($0, RSTART + 16) + 0 : "-"
            sub(/counter packets [0-9]+ bytes [0-9]+ /, ""); $1 = $1
            print (/(accept|return|jump|goto) / ? "allow -" : "nftables " count), table, chain ":", $0 }'
    inside ip -4 route show table all | sed -E 's/ (src [0-9.]+|linkdown)//g; s/^default via .*/default/' | awk -v kind="$2" '
        !/proto kernel/ { print "route -", $0 } kind == "host" && /proto kernel/ && !/table|docker/ { print "subnet -", $1, $2, $3 }'
    inside ip -4 rule show | sed -n '/from all lookup \(local\|main\|default\) *$/!s/^[0-9]*:\t//p' | section rule
    inside tc -s qdisc show | awk '$1 == "qdisc" { name = ""
            if ($2 !~ /^(noqueue|mq|fq|fq_codel|pfifo_fast)$/) { $1 = $3 = ""; $0 = $0; $1 = $1; name = $0 } }
        $1 == "Sent" && name { sub(/ refcnt [0-9]+/, "", name); print "qdisc", ($7 + 0 ? $7 + 0 : "-"), name }'
    inside ip -o link show | awk -v kind="$2" '{ sub(/[@:].*/, "", $2); isOwn = $2 ~ /^(veth|docker0|br-)/ }
        $2 ~ /^(tunl|sit|gre|erspan|ip6|ip_vti)/ { next }
        $3 !~ /[<,]UP/ && ($2 ~ /^veth/ || !isOwn) { print "link -", $2, "state=down" }
        $3 ~ /NOARP/ && $2 ~ /^e/ { print "link -", $2, "arp=off" }
        kind == "container" && $3 ~ /NO-CARRIER/ { print "bridge -", $2, "has no carrier" }
        kind != "container" && $2 ~ /^(veth|vxlan)/ && !/ master / { print "bridge -", $2, "is detached from its bridge" }
        kind == "overlay" && $2 ~ /^(vxlan|br)0/ || kind != "overlay" && !isOwn { print "mtu -", $2, "mtu=" $5 }'
    case $2 in host) sysctls ;; container) sysctls inside | grep -v /conf/eth | grep -vxF "$defaults" ;; esac | section sysctl
    [ "$2" != overlay ] || return 0
    inside ip -4 neighbour show nud permanent | section neighbour
    # Docker marks the policies of its encrypted networks.
    inside ip -o xfrm policy list | grep -v 'mark 0xd0c4e3\|socket' | tr -s '\\\t ' ' ' | section ipsec
    inside cat /proc/net/snmp /proc/net/netstat /proc/net/dev | awk '
        $1 ~ /^[A-Z].*:$/ && $2 !~ /^-?[0-9]/ { split($0, names) ; next }
        $1 ~ /^[A-Z].*:$/ { for (i = 2; i <= NF; i++)
            if (names[i] ~ /Err|Drop|Discard|NoRoute|Overflow|Filter|Fails/ && names[i] !~ /Defer/) print "counter", $i, $1, names[i] }
        $1 ~ /^[a-z].*:$/ && $1 !~ /^veth/ { print "counter", $4 + $5 + $12 + $13, $1, "errors and drops" }'
    [ "$2" != container ] || inside ss -Htani | read_sockets
}

# Finds listeners, peers, and connections that are not accepted, or whose last request has no answer yet.
read_sockets() {
    sed 's/\[::ffff://g; s/\]:/:/g' | awk '
        function value(key) { return match($0, " " key ":[0-9]+") ? substr($0, RSTART + length(key) + 2) + 0 : 0 }
        /^[A-Z]/ { state = $1; port = $4; sub(/.*:/, "", port); peer = $5; isLocal = $4 ~ /^(127\.|\[::1)/
            if (state == "LISTEN" && !isLocal) { served[port]; print "listener -", port }
            if (state == "LISTEN" && $2 > $3) print "queue - the accept queue of port", port, "is full"
            if (state != "LISTEN" && !isLocal) peers[peer] = port; next }
        # If both times are the same, a delayed ACK shows that the request came last.
        { sent = value("lastsnd"); got = value("lastrcv"); delay = sent - value("lastack") }
        !isLocal && sent > 500 && (state == "SYN-SENT" || state ~ /^(ESTAB|FIN-WAIT)/ &&
            (sent < got || sent == got && delay > 20 && delay < 500)) { waits[peer] }
        END { for (peer in peers) if (!(peers[peer] in served)) print (peer in waits ? "waiting -" : "peer -"), peer }'
}

# Containers reach the outside from addresses in this one's subnet.
gateway() { ip -4 -o address show dev docker_gwbridge | awk '{ sub(/\/.*/, "", $4); print "gateway -", $4 }'; }

# resolver PID FILE: asks the name servers in that resolv.conf for a name that does not exist. Any answer but SERVFAIL counts.
resolver() {
    servers=$(awk '$1 == "nameserver" && $2 ~ /^[0-9a-fA-F.:]+$/ { print $2 }' "$2" | head -n 3)
    echo "$servers" | sed '/./!d; s/^/nameserver /' | section file
    for server in $servers; do
        timeout 1 nsenter -t "$1" -n bash -c 'exec 3<>"/dev/udp/$1/53" && printf "\1\1\1\0\0\1\0\0\0\0\0\0\7invalid\0\0\1\0\1" >&3 &&
            dd bs=512 count=1 <&3' bash "$server" | od -An -tu1 -j3 -N1 &
    done | awk '$1 % 16 != 2 { works = 1 } END { print "resolver - the resolver " (works ? "answers" : "does not answer") }'
}

# process PID FOLDER: the folder has the container's hosts file.
process() {
    grep -vE 'localhost|ip6-|^#' "$2/hosts" | grep -vF "$(nsenter -t "$1" -u uname -n)" | tr '\t' ' ' | sed 's/^/hosts: /' | section file
    awk '/^Max (open files|processes|file size)/ { print "limit -", "max", $2 (NF > 5 ? " " $3 : "") "=" $(NF - 2) }' "/proc/$1/limits"
}

# On a busy host, so many calls at once can time out by themselves. Only a second failure counts.
try_calls() {
    results=$(for call; do call "$call" 2 & done; [ "${1:-}" != - ] || sleep 3)
    echo "$results" | grep ',works$'
    for call in $(echo "$results" | sed -n '/,works$/!s/^call=\(.*\),.*/\1/p'); do call "$call" 4 & done
    wait
}

# call CALL SECONDS
call() {
    id=${1%%,*} port=${1##*,} name=${1#*,}; name=${name%,*}
    echo "$containers" | grep "^$id " | while read -r _ pid _ _ file; do
        # In a mount namespace of its own, the host's getent reads the container's files.
        addresses=$(timeout "$2" nsenter -t "$pid" -n unshare -m sh -c '
            mount --bind "$1" /etc/resolv.conf && mount --bind "${1%/*}/hosts" /etc/hosts || exit
            echo mounted; getent -s "hosts:files dns" ahostsv4 -- "$2"' sh "$file" "$name")
        [ -n "$addresses" ] || return
        [ "$addresses" != mounted ] || { echo "call=$1,unresolved"; return; }
        for address in $(echo "$addresses" | awk '$2 == "STREAM" { print $1 }' | head -n 3); do
            { [ "$port" = 0 ] || timeout "$2" nsenter -t "$pid" -n bash -c 'exec 3<>"/dev/tcp/$1/$2"' bash "$address" "$port"; echo $?; } &
        done | awk -v call="$1" '$1 > code { code = $1 }
            END { print "call=" call "," (code == 124 ? "timeout" : code == 1 ? "refused" : "works") }'
    done
}

# The last warnings of five minutes that the hour before did not have, apart from their numbers.
new_warnings() {
    timeout 2 journalctl -q --no-pager -o short-unix -n 1000 --since -1h _TRANSPORT=kernel + \
        _SYSTEMD_UNIT=docker.service _SYSTEMD_UNIT=containerd.service _SYSTEMD_UNIT=skepd.service |
        awk -v now="$(date +%s)" '/level=(warn|error)| (WRN|ERR) |kernel: .*([Ee]rror|full|[Oo]ut of|drop)/ && !/Handler for/ {
            time = $1; $1 = $2 = ""; sub(/time="[^"]*" /, ""); kind = $0; gsub(/[0-9a-z]*[0-9][0-9a-z]*/, "", kind)
            if (!known[kind]++ && now - time < 300) print "log", int(now - time), substr($0, 3) }' | tail -n 20
}
