# shellcheck shell=sh source-path=SCRIPTDIR
# Installs and removes the agent for replicated volumes. Their files in /var/lib/skep-replicas always stay.
. ./network.sh

replica_unit=skep-replicas.service

# Unpacks skep from the system image with the tag $1. A restart of the agent disturbs no volume.
install_replica_agent() {
    set -e
    umask 022
    PATH=$PATH:/usr/sbin:/sbin
    has_systemd || fail "replicated volumes require systemd"
    modprobe -a loop drbd 2>/dev/null && [ -e /proc/drbd ] ||
        fail "its kernel $(uname -r) has no DRBD, which replicated volumes need. On Ubuntu, install linux-modules-extra-$(uname -r)"
    grep -q '^version: 8\.4' /proc/drbd || fail "replicated volumes need the kernel's own DRBD 8.4, and it has $(head -n 1 /proc/drbd)"
    ip -d link show skep0 | grep -qw wireguard ||
        fail "its mesh runs on wireguard-go, which can deadlock below a disk. Replicated volumes need the kernel's WireGuard"
    has drbdsetup || install_package drbd-utils
    has nft || install_package nftables
    has resize2fs || install_package e2fsprogs
    root=$(ask_engine info --format '{{.DockerRootDir}}') || fail "Docker Engine is not running. Start it: systemctl start docker"
    mkdir -p $replica_home
    rm -f $replica_home/tag
    tar -xOf "/var/lib/skep-system-image/$1.tar" program.tar.gz | tar -xzO ./usr/bin/skep >$replica_home/skep.new
    chmod 755 $replica_home/skep.new
    must "the agent needs skep, which does not run on this host" $replica_home/skep.new --version
    sync $replica_home/skep.new
    mv $replica_home/skep.new $replica_home/skep
    cat >/etc/systemd/system/$replica_unit <<END
[Unit]
Description=Skep's agent for replicated volumes
After=$tunnel.service local-fs.target
Before=docker.service
StartLimitIntervalSec=0

[Service]
ExecStart=$replica_home/skep replica-agent "$root"
ExecStopPost=-$replica_home/drbd.sh shut-down "$root"
Restart=always
RestartSec=2
OOMScoreAdjust=-900

[Install]
WantedBy=multi-user.target
END
    systemctl enable --quiet $replica_unit
    systemctl daemon-reload
    systemctl restart $replica_unit
    echo "$1" >$replica_home/tag
    sync -f $replica_home /etc/systemd/system
}

remove_replica_agent() {
    [ -d $replica_home ] || return 0
    systemctl disable --now --quiet $replica_unit 2>/dev/null || true
    for file in /run/skep-replicas/skep*.id; do
        [ -e "$file" ] || continue
        minor=${file##*/skep}
        MINOR=${minor%.id} ID=$(cat "$file") $replica_home/drbd.sh agent down || fail "a replicated volume is still in use"
    done
    rm -rf $replica_home /run/skep-replicas /etc/systemd/system/$replica_unit
    rmdir /var/lib/skep-replicas 2>/dev/null || true
    systemctl daemon-reload
}
