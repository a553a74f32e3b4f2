namespace Skep.Hosts.Network;

/// <summary>The scripts that load and remove Skep's nftables table. They touch no other table.</summary>
internal static class FirewallScripts
{
    public const string Rules = "/etc/skep/firewall.nft";

    private const string Unit = "/etc/systemd/system/skep-firewall.service";

    /// <summary>
    /// Standard input is <see cref="Firewall.Text"/>, and $1 its mark. The distribution's nftables.service flushes all tables,
    /// so the unit follows it.
    /// </summary>
    public const string Load = HostScripts.InstallPackage + $$"""

        [ -d /run/systemd/system ] || fail "the firewall requires systemd"
        mkdir -p /etc/skep
        new=$(mktemp {{Rules}}.XXXXXX); trap 'rm -f "$new"' EXIT
        cat >"$new"
        [ "$(sha256sum <"$new" | cut -d' ' -f1)" = "$1" ] || fail "the firewall's rules arrived incomplete"
        command -v nft >/dev/null || install_package nftables
        if ! systemctl is-enabled --quiet skep-firewall 2>/dev/null; then
            cat >{{Unit}} <<END
        [Unit]
        Description=Skep's firewall for the cluster's ports
        After=nftables.service
        Before=docker.service skepd.service
        PartOf=nftables.service
        ReloadPropagatedFrom=nftables.service
        ConditionPathExists={{Rules}}

        [Service]
        Type=oneshot
        RemainAfterExit=yes
        ExecStart=$(command -v nft) -f {{Rules}}
        ExecReload=$(command -v nft) -f {{Rules}}

        [Install]
        WantedBy=multi-user.target nftables.service
        END
            systemctl enable --quiet skep-firewall
        fi
        said=$(nft -f "$new" 2>&1) || fail "nftables rejected the firewall's rules: $(echo "$said" | head -n 1). \
        Check that 'nft list ruleset' works there. After a kernel update, the host may need a reboot"
        sync "$new"
        mv "$new" {{Rules}}
        systemctl start skep-firewall
        """;

    public const string Remove = $$"""
        if [ -e {{Rules}} ]; then
            systemctl disable --now --quiet skep-firewall
            PATH=$PATH:/usr/sbin:/sbin nft delete table inet skep 2>/dev/null
            rm -f {{Unit}} {{Rules}}
        fi
        """;
}
