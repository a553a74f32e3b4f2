# shellcheck shell=bash
# The cluster and the applications of bench/volumes: three hosts, and PostgreSQL, MariaDB and a server of small files, each with a client that writes rows.
export LAB=${LAB:-52}
lab=/tmp/skep-lab$LAB
postgres=$(printf '%s\n' /usr/lib/postgresql/*/bin | tail -1)
export PATH=$PWD/artifacts/bin:$postgres:$PATH DOCKER_HOST=unix://$lab/api.sock PGCONNECT_TIMEOUT=2
started=()

fail() { echo "FAILED: $*" >&2; exit 1; }
now() { echo "${EPOCHREALTIME/./}"; }
on() { docker -H "unix://$lab/$1/docker.sock" "${@:2}"; }
quietly() { "$@" >"$lab/said" 2>&1 || fail "$*: $(cat "$lab/said")"; }
until_true() { local end=$((SECONDS + 400)); until "$@" >/dev/null 2>&1; do ((SECONDS < end)) || fail "waited in vain for: $*"; sleep 0.3; done; }
beside() { "$@" & started+=($!); }
data_of() { echo "$lab/$2/data/volumes/$1_data/_data"; }
node_of() { docker service ps "$1_db" --filter desired-state=running --format '{{.Node}}'; }

# Debian's programs with their libraries, as an image.
image() {
    local root=$lab/image programs=("$postgres"/{postgres,initdb,pg_isready,pg_dump,psql} "$postgres"/../lib/{plpgsql,dict_snowball}.so /usr/sbin/mariadbd /usr/bin/mariadb)
    mkdir -p "$root"/{data,dump} && tar -C "$root" -xf "$lab/box.tar"
    { realpath -s "${programs[@]}"; ldd "${programs[@]}" | grep -oP '/\S+(?= \()'; echo /usr/share/postgresql /usr/share/zoneinfo/UTC; } | sort -u | xargs cp -rL --parents -t "$root"
    echo 'db:x:999:999::/tmp:/bin/sh' >>"$root/etc/passwd"
    chown 999 "$root"/{data,dump,tmp} && chmod 700 "$root/data"
    tar -C "$root" -cf "$lab/db.tar" .
    for h in h1 h2 h3; do quietly on "$h" import --change "ENV PATH=$postgres:/usr/sbin:/usr/bin:/bin" --change 'USER db' "$lab/db.tar" db:1; done
}

cluster() {
    lab/netlab down; lab/netlab up 3
    for h in h1 h2 h3; do lab/netlab engine $h; lab/netlab exec $h ln -s "$lab/$h/docker.sock" /run/docker.sock; done
    lab/netlab image; image
    if [ "${SKEP_PEER:-skepd}" = skepd ]; then
        lab/netlab start h1 skepd "$PWD/artifacts/bin/skepd" -H "$DOCKER_HOST" --engine "unix://$lab/h1/docker.sock" --data-dir "$lab/h1/skep"
        lab/netlab exec h1 ln -sf "$lab/api.sock" /run/docker.sock
    else
        ln -s "$lab/h1/docker.sock" "$lab/api.sock"
    fi
    until_true docker info
    quietly docker swarm init --advertise-addr "10.$LAB.0.1"
    for h in h2 h3; do quietly on $h swarm join --token "$(docker swarm join-token -q worker)" "10.$LAB.0.1:2377"; done
    # The lab has no routing mesh, so the image store's own program is loaded by hand. The rest comes from the store.
    skep monitor image >"$lab/skep.tar"
    for h in h1 h2 h3; do quietly on $h load -q -i "$lab/skep.tar"; done
    quietly skep image up
}

# KIND [LINE]: the project KIND with the service KIND_db, at first on h2, and one more line in its Compose file.
deploy() {
    local port command check signal=SIGTERM place=''
    case $1 in
        postgres) port=5432 signal=SIGINT check='pg_isready -h 127.0.0.1'
            command='[ -e /data/PG_VERSION ] || { initdb -A trust -D /data && echo host all all all trust >>/data/pg_hba.conf && { [ ! -e /dump/all.sql ] || (until pg_isready -h /tmp; do sleep 1; done; psql -h /tmp -f /dump/all.sql postgres) & }; }; exec postgres -D /data -k /tmp -h 0.0.0.0' ;;
        mariadb) port=3306 check='mariadb -S /tmp/s -e "select 1"'
            command='mkdir -p /data/test; exec mariadbd --no-defaults --datadir=/data --socket=/tmp/s --skip-grant-tables --skip-name-resolve' ;;
        files) port=7000 check='nc 127.0.0.1 7000 </dev/null'
            command='trap exit TERM; cd /data; mkdir -p rows; nc -ll -p 7000 -e sh & wait' ;;
    esac
    docker service inspect "$1_db" >/dev/null 2>&1 || place=", placement: {constraints: [node.hostname==h2]}"
    mkdir -p "$lab/$1"
    cat >"$lab/$1/compose.yaml" <<END
services:
  db:
    image: db:1
    command: [sh, -c, '$command']
    stop_signal: $signal
    stop_grace_period: 1m
    healthcheck: {test: '$check', interval: ${INTERVAL:-1s}, start_period: 2m}
    ports: [{target: $port, published: $port, mode: host}]
    volumes: [data:/data${DUMP:+, dump:/dump}]
    deploy: {endpoint_mode: dnsrr$place}
    ${2:-}
volumes: {data: {}, dump: {}}
END
    quietly skep deploy --yes -f "$lab/$1/compose.yaml"
}

# KIND [HOST]: sends statements, and prints the answers.
ask() {
    local host=${2:-$(node_of "$1")}; host=10.$LAB.0.${host#h}
    case $1 in
        postgres) psql -h "$host" -U db -qAt -F ' ' -v ON_ERROR_STOP=1 postgres ;;
        mariadb) mariadb --no-defaults -h "$host" --connect-timeout 2 --skip-reconnect -nN test ;;
        files) busybox nc -w 2 "$host" 7000 ;;
    esac
}

# KIND MEGABYTES [FILES]: rows of 1 KB, each with a content that follows from its number; or files of random bytes, by
# default 50 for each megabyte.
fill() {
    local rows=$(($2 * 900)) tables='create table written (id bigint primary key, sum text); create table big (id int primary key, n int, filler text);'
    local files=${3:-$(($2 * 50))} size
    size=$(($2 * 1024000 / files))
    case $1 in
        postgres) echo "$tables insert into big select i, 0, repeat(md5(i::text), 32) from generate_series(1, $rows) i; vacuum; checkpoint;" ;;
        mariadb) echo "$tables insert into big select seq, 0, repeat(md5(seq), 32) from seq_1_to_$rows;" ;;
        files) for ((d = 0; d < files / 1000; d++)); do
            mkdir -p "$(data_of files h2)/big/$d"; head -c $((size * 1000)) /dev/urandom | split -a 3 -b "$size" - "$(data_of files h2)/big/$d/"
        done ;;
    esac | { statements=$(cat); quietly ask "$1" <<<"$statements"; }
    echo "$rows" >"$lab/$1/rows"
    contents "$1" >"$lab/$1/contents"
    (($(wc -l <"$lab/$1/contents") >= (files < rows ? files : rows))) || fail "$1 was not filled"
}

# A checksum of each row or file that fill made.
contents() {
    if [ "$1" = files ]; then echo 'find big -type f | sort | xargs md5sum'; else echo 'select id, md5(filler) from big order by id;'; fi | ask "$1"
}

# Some 100 times a second: a new row, numbered by the time, and a change at a random place of the large table.
statements() {
    local id rows; rows=$(cat "$lab/$1/rows")
    while [ -e "$lab/$1/writing" ]; do
        id=${EPOCHREALTIME/./}
        if [ "$1" = files ]; then echo "echo $id >rows/$id && echo $id"; else echo "update big set n = n + 1 where id = $((SRANDOM % rows)); insert into written values ($id, '$id'); select $id;"; fi || return
        sleep 0.01
    done
}

# Notes each row that any host acknowledges, and when.
write() {
    while [ -e "$lab/$1/writing" ]; do
        if (: </dev/tcp/"10.$LAB.0.${2#h}/$(grep -oP 'published: \K\d+' "$lab/$1/compose.yaml")"); then
            statements "$1" | ask "$1" "$2" | while read -r id; do [[ ! $id =~ ^[0-9]+$ ]] || echo "$id ${EPOCHREALTIME/./}"; done >>"$lab/$1/acknowledged" || true
        fi
        sleep 0.1
    done >/dev/null 2>&1
}
start_writes() { touch "$lab/$1/writing"; for h in h2 h3; do beside write "$1" $h; done; is_served "$1"; }
stop_writes() { rm "$lab/$1/writing"; sleep 1; }
wrote_since() { (($(tail -1 "$lab/$1/acknowledged" | cut -d' ' -f2) > $2)); }
is_served() { until_true wrote_since "$1" "$(now)"; }

# KIND SINCE: the longest time without an acknowledged row.
longest_gap() { awk -v since="$2" '$2 > since && $2 - last > most { most = $2 - last } { last = $2 } END { printf "%.1f s", most / 1e6 }' "$lab/$1/acknowledged"; }

# KIND [UNTIL]: fails unless all of fill is there, and every row that was acknowledged (until then). Prints their number.
check() {
    awk -v end="${2:-$(now)}" '$2 <= end { print $1, $1 }' "$lab/$1/acknowledged" | sort >"$lab/expected"
    if [ "$1" = files ]; then echo 'grep -r . rows | cut -c6-'; else echo 'select id, sum from written;'; fi | ask "$1" | tr '\t:' '  ' | sort >"$lab/found"
    [ -z "$(comm -23 "$lab/expected" "$lab/found")" ] || fail "$1 has lost $(comm -23 "$lab/expected" "$lab/found" | wc -l) acknowledged rows"
    contents "$1" | cmp -s - "$lab/$1/contents" || fail "the data of $1 has changed"
    echo "0 of $(wc -l <"$lab/expected") acknowledged rows lost"
}

# VOLUME KEY: what the cluster has noted of its backups.
noted() { docker secret inspect "skep-backup_$1" --format "{{index .Spec.Labels \"skep.backup.$2\"}}" | grep .; }
saved_at() { date -d "$(noted "$1" saved)" +%s%6N; }
