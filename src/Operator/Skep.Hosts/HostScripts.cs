namespace Skep.Hosts;

/// <summary>The scripts that run on the hosts. An interrupted script can be run again, and its last line on standard error says why it failed.</summary>
internal static class HostScripts
{
    /// <summary>
    /// $1 is the version, or its beginning; empty for the newest that the distribution has. With "download" as $2 the packages are only fetched, and so the host says whether it
    /// can have that version before anything is stopped for it. $3 is <see cref="ClusterSpec.EngineRepository"/>.
    /// </summary>
    public const string InstallEngine = $$$"""
        set -e
        wanted=$1 step=$2 repository=$3
        fail() { echo "$*" >&2; exit 1; }
        # A second engine would take the socket, and hide the containers of the first.
        if ! command -v dockerd >/dev/null; then
            ! snap list docker >/dev/null 2>&1 || fail "its Docker Engine is a snap, which Skep does not support. Save its data, then run: snap remove docker"
            ! timeout 10 docker -H unix:///var/run/docker.sock version >/dev/null 2>&1 || fail "an engine answers on /var/run/docker.sock, but dockerd is not in root's PATH. Add it, or remove that engine"
        fi
        # Machines that were made a moment ago install updates by themselves for some minutes.
        apt() {
            end=$(($(date +%s) + 300))
            until log=$(LC_ALL=C timeout 900 apt-get -q "$@" 2>&1); do
                echo "$log" | grep -qE 'held by process|temporarily unavailable' && [ "$(date +%s)" -lt $end ] || return 1
                sleep 3
            done
        }
        reason() { echo "$log" | grep -m1 '^E:' || echo "$log" | tail -n 1; }
        # The newest of the versions on standard input that is the wanted one or begins with it.
        fitting() { sort -rV | grep -m1 -E "^([0-9]+:)?$(echo "$wanted" | sed 's/\./\\./g')([^0-9]|$)" || fail "its package sources have no $package $wanted$lists"; }
        {{{AddAptRepository}}}
        {{{AddDnfRepository}}}
        {{{RequireModules}}}
        is_installed() { dpkg -s "$1" 2>/dev/null | grep -q '^Status: .* installed'; }
        if command -v apt-get >/dev/null; then
            export DEBIAN_FRONTEND=noninteractive
            # A run that was cut off may have left packages half installed.
            [ "$step" = check ] || dpkg --configure -a >/dev/null 2>&1 || true
            [ -z "$repository" ] || add_apt_repository
            apt update || lists="; and apt-get update failed: $(reason)"
            package=docker.io
            if [ -n "$repository" ] || is_installed docker-ce; then
                package=docker-ce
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
            [ -n "$step" ] || command -v docker >/dev/null || apt install -y docker-cli
        elif command -v dnf >/dev/null; then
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
            [ -n "$versions" ] || fail "dnf found no Docker Engine. Install it by hand: https://docs.docker.com/engine/install/"
            [ -z "$wanted" ] || version="-$(echo "$versions" | fitting)"
            [ "$step" != check ] || exit 0
            [ -n "$step" ] || require_modules
            log=$(dnf install -y -q ${step:+--downloadonly} "$package$version" 2>&1) || fail "dnf could not install $package$version: $(echo "$log" | tail -n 1)"
        elif command -v zypper >/dev/null; then
            package=docker
            [ -z "$wanted" ] || version="=$(zypper -n -q search -s --match-exact docker | awk -F ' *[|] *' '$4 ~ /^[0-9]/ { print $4 }' | fitting)"
            [ "$step" != check ] || exit 0
            log=$(zypper -n -q install --oldpackage ${step:+--download-only} "docker$version" 2>&1) || fail "zypper could not install docker$version: $(echo "$log" | tail -n 1)"
        else
            fail "this distribution's package manager is not supported. Install Docker Engine by hand: https://docs.docker.com/engine/install/"
        fi
        [ -z "$step" ] || exit 0
        [ ! -d /run/systemd/system ] || systemctl enable --now --quiet docker
        # Debian's package leaves the old engine running.
        running=$(docker -H unix:///var/run/docker.sock version --format '{{.Server.Version}}' 2>/dev/null || true)
        [ -z "$running" ] || dockerd --version | grep -qF "$running," || systemctl restart docker
        for i in $(seq 60); do docker -H unix:///var/run/docker.sock version >/dev/null 2>&1 && exit; sleep 0.5; done
        fail "Docker Engine was installed but is not responding. See: journalctl -u docker"
        """;

    /// <summary>A part of <see cref="InstallEngine"/>. A second entry for one repository would break apt.</summary>
    private const string AddAptRepository = """
        add_apt_repository() {
            ! grep -rqs --include='*.list' --include='*.sources' "^[^#]*$repository/linux/" /etc/apt || return 0
            # A dry run adds nothing, so it cannot look a version up.
            [ "$step" != check ] || exit 0
            . /etc/os-release
            url=$repository/linux/debian suite=$VERSION_CODENAME key=/etc/apt/keyrings/docker.asc
            [ -z "$UBUNTU_CODENAME" ] || url=$repository/linux/ubuntu suite=$UBUNTU_CODENAME
            command -v curl >/dev/null || { apt update; apt install -y curl ca-certificates; } || fail "cannot install curl: $(reason)"
            download() { log=$(curl -fsSL -m 60 --retry 2 -o "$2" "$url/$1" 2>&1) || fail "cannot download $url/$1: $(reason)"; }
            umask 022
            mkdir -p /etc/apt/keyrings
            download "dists/$suite/InRelease" /dev/null
            download gpg $key
            printf 'Types: deb\nURIs: %s\nSuites: %s\nComponents: stable\nSigned-By: %s\n' "$url" "$suite" $key \
                >/etc/apt/sources.list.d/docker.sources
        }
        """;

    /// <summary>A part of <see cref="InstallEngine"/>. A mirror's own docker-ce.repo names Docker's site.</summary>
    private const string AddDnfRepository = """
        add_dnf_repository() {
            url=${repository:-https://download.docker.com}/linux/rhel file=/etc/yum.repos.d/docker-ce.repo
            umask 022
            printf '%s\n' '[docker-ce-stable]' 'name=Docker CE Stable' "baseurl=$url/$rhel/\$basearch/stable" \
                enabled=1 gpgcheck=1 "gpgkey=$url/gpg" >$file
            # A repository that does not answer would fail every later dnf command.
            log=$(dnf -q -y makecache --repo docker-ce-stable 2>&1) ||
                { rm $file; fail "cannot read the package repository $url: $(echo "$log" | tail -n 1)"; }
        }
        """;

    /// <summary>
    /// From RHEL 10 on, the netfilter modules that the engine needs are an extra package. After a minor release, the repository
    /// has it only for a newer kernel.
    /// </summary>
    private const string RequireModules = """
        rhel=$(rpm -E %rhel 2>/dev/null | grep -x '[0-9][0-9]*' || true)
        require_modules() {
            [ "${rhel:-0}" -ge 10 ] && ! modprobe xt_addrtype 2>/dev/null && ! systemd-detect-virt -qc 2>/dev/null || return 0
            ! dnf install -y -q "kernel-modules-extra-$(uname -r)" >/dev/null 2>&1 || return 0
            problem="Docker Engine needs the kernel module xt_addrtype, which is not available for the running kernel"
            if log=$(dnf install -y -q kernel-modules-extra 2>&1 && dnf upgrade -y -q 'kernel*' 2>&1); then
                echo "$problem. The newest kernel is installed now. Run on the host: sudo reboot" >&2
            else
                echo "$problem, and dnf could not install kernel-modules-extra: $(echo "$log" | tail -n 1)" >&2
            fi
            exit 1
        }
        """;

    /// <summary>Begins a script, and defines fail and install_package.</summary>
    public const string InstallPackage = """
        set -e
        PATH=$PATH:/usr/sbin:/sbin
        fail() { echo "$*" >&2; exit 1; }
        install_package() {
            if command -v apt-get >/dev/null; then
                export DEBIAN_FRONTEND=noninteractive LC_ALL=C
                dpkg --configure -a >/dev/null 2>&1 || true
                # The recommended packages of wireguard-tools include a kernel.
                apt() { timeout 900 apt-get -q -y -o DPkg::Lock::Timeout=300 --no-install-recommends "$@" 2>&1 </dev/null; }
                log=$(apt install "$1") || log=$(apt update; apt install "$1")
            elif command -v dnf >/dev/null; then
                log=$(dnf install -y -q "$1" 2>&1)
            else
                log=$(zypper -n -q install "$1" 2>&1)
            fi || fail "cannot install $1: $(echo "$log" | tail -n 1). Install it by hand"
        }
        """;

    public const string StartEngine = RequireModules + """

        require_modules
        systemctl start docker 2>/dev/null || service docker start >/dev/null
        for i in $(seq 60); do docker -H unix:///var/run/docker.sock version >/dev/null 2>&1 && exit; sleep 0.5; done
        echo "Docker Engine is not responding. See: journalctl -u docker" >&2; exit 1
        """;

    /// <summary>$1 is the limit. The two lower thresholds follow it as in Linux' defaults.</summary>
    public const string RaiseNeighbourLimit = """
        set -e
        for family in ipv4 ipv6; do
            echo "net.$family.neigh.default.gc_thresh1 = $(($1 / 8))"
            echo "net.$family.neigh.default.gc_thresh2 = $(($1 / 2))"
            echo "net.$family.neigh.default.gc_thresh3 = $1"
        done >/etc/sysctl.d/90-skep.conf
        sysctl -q -e -p /etc/sysctl.d/90-skep.conf
        """;

    /// <summary>Standard input is an archive of <see cref="PackageFolder"/>. /tmp may be a small tmpfs.</summary>
    public const string InstallSkepd = """
        set -e
        export TMPDIR="${TMPDIR:-/var/tmp}"
        work=$(mktemp -d); trap 'rm -rf "$work"' EXIT; trap 'exit 1' HUP INT PIPE TERM
        log=$(tar -C "$work" -x 2>&1) || { echo "cannot copy the packages to $TMPDIR: $(echo "$log" | head -n 1)" >&2; exit 1; }
        ! command -v dpkg >/dev/null || dpkg --configure -a >/dev/null 2>&1 || true
        tool=skep; ! command -v dpkg >/dev/null || ls "$work"/skep[_-]* >/dev/null 2>&1 || tool=
        log=$(SKEP_NO_PACKAGE_CACHE=1 sh "$work/install" --from "$work" skepd $tool 2>&1) ||
            { echo "$log" | tail -n 1 | sed 's/^install: //' >&2; exit 1; }
        for i in $(seq 60); do docker -H unix:///run/skep.sock version >/dev/null 2>&1 && exit; sleep 0.5; done
        echo "skepd was installed but is not responding. See: journalctl -u skepd" >&2; exit 1
        """;

    /// <summary>Standard input is the archive of the system image. The packages run the same script.</summary>
    public static string InstallSystemImage => Resource("install-system-image");

    public static string Resource(string name)
    {
        using var script = new StreamReader(typeof(HostScripts).Assembly.GetManifestResourceStream(name)!);
        return script.ReadToEnd();
    }

    /// <summary>Standard input is an archive of <see cref="Access.HostAccess"/>. A skepd that serves TLS already reads the new files, and others do no harm by it.</summary>
    public const string CertifySkepd = """
        set -e
        mkdir -p -m 700 /etc/skep/tls
        tar -C /etc/skep/tls -x
        systemctl kill -s HUP skepd 2>/dev/null || true
        mv /etc/skep/tls/mark.new /etc/skep/tls/mark
        """;

    /// <summary>
    /// Standard input is an archive of <see cref="Access.HostAccess"/> with the new daemon.json. systemd opens the port for the engine, since distributions start it with
    /// addresses of their own, which the settings file may not repeat.
    /// </summary>
    public const string ServeEngine = """
        set -e
        [ -d /run/systemd/system ] || { echo "TLS access to the engine requires systemd" >&2; exit 1; }

        """ + KeepEngineSettings + """

        mkdir -p -m 700 /etc/docker/tls
        tar -C /etc/docker/tls -x
        cp /etc/docker/tls/daemon.json /etc/docker/daemon.json
        mkdir -p /etc/systemd/system/docker.socket.d
        printf '[Socket]\nListenStream=0.0.0.0:2376\n' >/etc/systemd/system/docker.socket.d/skep-tls.conf

        """ + RestartEngine + "\nmv /etc/docker/tls/mark.new /etc/docker/tls/mark";

    /// <summary>Standard input is the new daemon.json.</summary>
    public const string HideEngine = "set -e\n" + KeepEngineSettings + """

        cat >/etc/docker/daemon.json
        rm -f /etc/systemd/system/docker.socket.d/skep-tls.conf

        """ + RestartEngine + "\nrm -rf /etc/docker/tls";

    private const string KeepEngineSettings = """
        settings="/etc/docker/daemon.json /etc/systemd/system/docker.socket.d/skep-tls.conf"
        former=$(mktemp); trap 'rm -f "$former"' EXIT
        tar -cPf "$former" $settings 2>/dev/null || true
        """;

    private const string RestartEngine = """
        restart() {
            systemctl daemon-reload
            systemctl stop docker.socket docker
            systemctl reset-failed docker.socket docker 2>/dev/null || true
            systemctl start docker.socket docker
        }
        if ! restart 2>/dev/null; then
            rm -f $settings; tar -xPf "$former"
            restart || { echo "Docker Engine failed to start. See: journalctl -u docker" >&2; exit 1; }
            echo "Docker Engine failed to start with the new settings, so the previous ones were restored. See: journalctl -u docker" >&2; exit 1
        fi
        """;

    /// <summary>Standard input is the new settings file. With "check" as $1 it is only looked at.</summary>
    public const string Configure = """
        set -e
        mkdir -p /etc/skep
        cat >/etc/skep/skepd.json.new
        said=$(skepd --config /etc/skep/skepd.json.new --validate 2>&1) || { echo "skepd rejected the settings for this host: $said" >&2; exit 1; }
        [ -z "$1" ] || { rm /etc/skep/skepd.json.new; exit 0; }
        mv /etc/skep/skepd.json.new /etc/skep/skepd.json
        systemctl restart skepd
        """;

    /// <summary>
    /// Lets the host leave its swarm if its engine is the node $1: by now another machine may have the address. A skepd that was a manager once leaves together with its engine;
    /// it could not be promoted again otherwise.
    /// </summary>
    public const string Leave = """
        engine=/run/docker-engine.sock; [ -S $engine ] || engine=/var/run/docker.sock
        [ "$(docker -H unix://$engine info --format '{{.Swarm.NodeID}}' 2>/dev/null)" = "$1" ] || exit 0
        { [ -S /run/skep.sock ] && docker -H unix:///run/skep.sock swarm leave --force >/dev/null 2>&1; } ||
            docker -H unix://$engine swarm leave --force >/dev/null || exit

        """ + Network.MeshScripts.Remove + "\n" + Network.FirewallScripts.Remove + "\n" + Network.HostFirewallScripts.Remove;

    /// <summary>
    /// Makes the docker command of the user who logs in talk to the managers ($1 is their socket), so that a docker context of the form ssh://USER@HOST reaches them. That
    /// user may become root by sudo already, so the group docker gives no new rights.
    /// </summary>
    public const string ShowManagers = """
        set -e
        user=${SUDO_USER:-root}
        [ "$user" = root ] || usermod -aG docker "$user"
        as() { runuser -u "$user" -- env "HOME=$(getent passwd "$user" | cut -d: -f6)" "$@"; }
        if [ "$1" = /var/run/docker.sock ] || [ "$1" -ef /var/run/docker.sock ]; then as docker context use default >/dev/null 2>&1; exit; fi
        as docker context inspect skep >/dev/null 2>&1 || as docker context create skep --docker "host=unix://$1" >/dev/null 2>&1
        as docker context use skep >/dev/null 2>&1
        """;
}
