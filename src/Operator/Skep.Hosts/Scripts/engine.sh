# shellcheck shell=sh source-path=SCRIPTDIR disable=SC2174
# Installs, starts and configures Docker Engine.
. ./common.sh

set -e
rhel=$(rpm -E %rhel 2>/dev/null | grep -x '[0-9][0-9]*' || true)
manual=https://docs.docker.com/engine/install/
journal='See: journalctl -u docker'

# $1 is the version, or its beginning; empty for the newest that the distribution has. With "download" as $2 the packages
# are only fetched, so the host says whether it can have that version before anything is stopped for it. With "check",
# the version is only looked up. $3 is ClusterSpec.EngineRepository.
install_engine() {
    wanted=$1 step=$2 repository=$3
    # A second engine would take the socket, and hide the containers of the first.
    if ! has dockerd; then
        ! snap list docker >/dev/null 2>&1 ||
            fail "its Docker Engine is a snap, which Skep does not support. Save its data, then run: snap remove docker"
        ! timeout 10 docker -H unix:///var/run/docker.sock version >/dev/null 2>&1 ||
            fail "an engine answers on /var/run/docker.sock, but dockerd is not in root's PATH. Add it, or remove that engine"
    fi
    if has apt-get; then install_with_apt
    elif has dnf; then install_with_dnf
    elif has zypper; then install_with_zypper
    else fail "this distribution's package manager is not supported. Install Docker Engine by hand: $manual"
    fi
    [ -z "$step" ] || exit 0
    ! has_systemd || systemctl enable --now --quiet docker
    # Debian's package leaves the old engine running.
    running=$(docker -H unix:///var/run/docker.sock version --format '{{.Server.Version}}' 2>/dev/null || true)
    [ -z "$running" ] || dockerd --version | grep -qF "$running," || systemctl restart docker
    wait_for_api /var/run/docker.sock "Docker Engine was installed but is not responding. $journal"
}

# The newest of the versions on standard input that is the wanted one or begins with it.
fitting() {
    sort -rV | grep -m1 -E "^([0-9]+:)?$(echo "$wanted" | sed 's/\./\\./g')([^0-9]|$)" ||
        fail "its package sources have no $package $wanted$lists"
}

# Machines that were made a moment ago install updates by themselves for some minutes.
apt() {
    end=$(($(date +%s) + 300))
    until log=$(LC_ALL=C timeout 900 apt-get -q "$@" 2>&1); do
        echo "$log" | grep -qE 'held by process|temporarily unavailable' && [ "$(date +%s)" -lt $end ] || return 1
        sleep 3
    done
}
reason() { echo "$log" | grep -m1 '^E:' || last_logged; }
is_installed() { dpkg -s "$1" 2>/dev/null | grep -q '^Status: .* installed'; }

install_with_apt() {
    export DEBIAN_FRONTEND=noninteractive
    # A run that was cut off may have left packages half installed.
    [ "$step" = check ] || dpkg --configure -a >/dev/null 2>&1 || true
    [ -z "$repository" ] || add_apt_repository
    apt update || lists="; and apt-get update failed: $(reason)"
    package=docker.io
    if [ -n "$repository" ] || is_installed docker-ce; then
        package='docker-ce'
        # Docker's packages have the same files as these. A trailing minus removes a package, and keeps its data.
        for other in docker.io docker-cli docker-buildx docker-compose docker-compose-v2; do
            ! is_installed docker.io || ! is_installed $other || replaced="$replaced $other-"
        done
    fi
    [ -z "$wanted" ] || version="=$(apt-cache madison $package | awk '{ print $3 }' | fitting)"
    [ "$step" != check ] || exit 0
    apt install -y --allow-downgrades ${step:+--download-only} -o Dpkg::Options::=--force-confold "$package$version" $replaced ||
        fail "apt-get install $package failed: $(reason)$lists"
    # The socket of the removed package no longer works.
    [ -n "$step" ] || [ -z "$replaced" ] || { systemctl stop docker.socket docker; systemctl reset-failed docker || true; }
    # From Debian 13 on, the command is a package of its own.
    [ -n "$step" ] || has docker || apt install -y docker-cli
}

# A second entry for one repository would break apt.
add_apt_repository() {
    ! grep -rqs --include='*.list' --include='*.sources' "^[^#]*$repository/linux/" /etc/apt || return 0
    # A dry run adds nothing, so it cannot look a version up.
    [ "$step" != check ] || exit 0
    . /etc/os-release
    url=$repository/linux/debian suite=$VERSION_CODENAME key=/etc/apt/keyrings/docker.asc
    [ -z "$UBUNTU_CODENAME" ] || url=$repository/linux/ubuntu suite=$UBUNTU_CODENAME
    has curl || { apt update; apt install -y curl ca-certificates; } || fail "cannot install curl: $(reason)"
    download() { log=$(curl -fsSL -m 60 --retry 2 -o "$2" "$url/$1" 2>&1) || fail "cannot download $url/$1: $(reason)"; }
    umask 022
    mkdir -p /etc/apt/keyrings
    download "dists/$suite/InRelease" /dev/null
    download gpg $key
    printf 'Types: deb\nURIs: %s\nSuites: %s\nComponents: stable\nSigned-By: %s\n' "$url" "$suite" $key \
        >/etc/apt/sources.list.d/docker.sources
}

install_with_dnf() {
    find_package() {
        for package in docker-ce moby-engine docker; do
            versions=$(dnf -q -y list --showduplicates $package 2>/dev/null | awk '$1 ~ /\./ && $2 ~ /^[0-9]/ { print $2 }')
            [ -z "$versions" ] || break
        done
    }
    find_package
    # RHEL and its relatives have no engine of their own.
    if [ -z "$versions$step" ] && [ -n "$rhel" ]; then
        add_dnf_repository
        find_package
    fi
    [ -n "$versions" ] || fail "dnf found no Docker Engine. Install it by hand: $manual"
    [ -z "$wanted" ] || version="-$(echo "$versions" | fitting)"
    [ "$step" != check ] || exit 0
    [ -n "$step" ] || require_modules
    must "dnf could not install $package$version" dnf install -y -q ${step:+--downloadonly} "$package$version"
}

# A mirror's own docker-ce.repo names Docker's site.
add_dnf_repository() {
    url=${repository:-https://download.docker.com}/linux/rhel file=/etc/yum.repos.d/docker-ce.repo
    umask 022
    printf '%s\n' '[docker-ce-stable]' 'name=Docker CE Stable' "baseurl=$url/$rhel/\$basearch/stable" \
        enabled=1 gpgcheck=1 "gpgkey=$url/gpg" >$file
    # A repository that does not answer would fail every later dnf command.
    log=$(dnf -q -y makecache --repo docker-ce-stable 2>&1) ||
        { rm $file; fail "cannot read the package repository $url: $(last_logged)"; }
}

install_with_zypper() {
    package=docker
    offered() { zypper -n -q search -s --match-exact docker | awk -F ' *[|] *' '$4 ~ /^[0-9]/ { print $4 }'; }
    [ -z "$wanted" ] || version="=$(offered | fitting)"
    [ "$step" != check ] || exit 0
    must "zypper could not install docker$version" zypper -n -q install --oldpackage ${step:+--download-only} "docker$version"
}

# From RHEL 10 on, the netfilter modules that the engine needs are an extra package. After a minor release, the repository
# has it only for a newer kernel.
require_modules() {
    [ "${rhel:-0}" -ge 10 ] && ! modprobe xt_addrtype 2>/dev/null && ! systemd-detect-virt -qc 2>/dev/null || return 0
    ! dnf install -y -q "kernel-modules-extra-$(uname -r)" >/dev/null 2>&1 || return 0
    problem="Docker Engine needs the kernel module xt_addrtype, which is not available for the running kernel"
    log=$(dnf install -y -q kernel-modules-extra 2>&1 && dnf upgrade -y -q 'kernel*' 2>&1) ||
        fail "$problem, and dnf could not install kernel-modules-extra: $(last_logged)"
    fail "$problem. The newest kernel is installed now. Run on the host: sudo reboot"
}

start_engine() {
    require_modules
    systemctl start docker 2>/dev/null || service docker start >/dev/null || true
    wait_for_api /var/run/docker.sock "Docker Engine is not responding. $journal"
}

# Standard input is the new daemon.json.
rotate_logs() {
    restart() { systemctl reset-failed docker 2>/dev/null || true; systemctl restart docker; }
    mkdir -p /etc/docker
    rm -f $daemon_json.new $daemon_json.old
    [ ! -e $daemon_json ] || { cp -p $daemon_json $daemon_json.old; cp -p $daemon_json $daemon_json.new; }
    cat >$daemon_json.new
    [ "$(tail -n 1 $daemon_json.new)" = "}" ] || fail "the engine's settings arrived incomplete"
    sync $daemon_json.new
    mv $daemon_json.new $daemon_json
    if restart 2>/dev/null; then rm -f $daemon_json.old; exit; fi
    if [ -e $daemon_json.old ]; then mv $daemon_json.old $daemon_json; else rm $daemon_json; fi
    restart || true
    fail "Docker Engine failed to start with log rotation, so its settings were restored. $journal"
}

# Standard input is an archive of HostAccess with the new daemon.json. systemd opens the port for the engine, since
# distributions start it with addresses of their own, which the settings file may not repeat.
serve_engine() {
    has_systemd || fail "TLS access to the engine requires systemd"
    keep_settings
    mkdir -p -m 700 /etc/docker/tls
    tar -C /etc/docker/tls -x
    cp /etc/docker/tls/daemon.json $daemon_json
    mkdir -p "${tls_socket%/*}"
    printf '[Socket]\nListenStream=0.0.0.0:2376\n' >$tls_socket
    restart_or_restore
    mv /etc/docker/tls/mark.new /etc/docker/tls/mark
}

# Standard input is the new daemon.json.
hide_engine() {
    keep_settings
    cat >$daemon_json
    rm -f $tls_socket
    restart_or_restore
    rm -rf /etc/docker/tls
}

keep_settings() {
    tls_socket=/etc/systemd/system/docker.socket.d/skep-tls.conf
    former=$(mktemp); trap 'rm -f "$former"' EXIT
    tar -cPf "$former" $daemon_json $tls_socket 2>/dev/null || true
}

restart_or_restore() {
    restart() {
        systemctl daemon-reload
        systemctl stop docker.socket docker
        systemctl reset-failed docker.socket docker 2>/dev/null || true
        systemctl start docker.socket docker
    }
    ! restart 2>/dev/null || return 0
    rm -f $daemon_json $tls_socket; tar -xPf "$former"
    restart || fail "Docker Engine failed to start. $journal"
    fail "Docker Engine failed to start with the new settings, so the previous ones were restored. $journal"
}
