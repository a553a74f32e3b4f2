namespace Skep.Hosts.Faults;

/// <summary>Finds network settings in which one host differs while all others agree. They are clues, and prove nothing. Pure.</summary>
internal static class OddSettings
{
    /// <summary>Prints NAME=VALUE for settings that can cut a host off, and do not depend on its hardware or its addresses.</summary>
    public const string Script = """
        {
            show() { echo "$1="$(sed '$!s/$/;/' | grep . || echo none); }
            grep -H . /proc/sys/net/core/somaxconn /proc/sys/net/ipv4/ip_default_ttl /proc/sys/net/ipv4/ip_local_port_range \
                /proc/sys/net/ipv4/conf/[!v]*/forwarding /proc/sys/net/ipv4/conf/[!v]*/arp_ignore |
                sed 's|/proc/sys/|sysctl |; s|/|.|g; s|:|=|; s|\t| |'
            ip -4 rule show | grep -vE 'from all lookup (local|main|default) *$' | show 'routing rules (ip rule)'
            ip -4 route show default | sed 's/.*/present/; q' | show 'default route (ip route)'
            ip -4 neighbour show nud permanent | show 'static ARP entries (ip neighbour)'
            ip -o link show lo | sed 's/.*,UP.*/up/; t; s/.*/down/' | show 'loopback interface (ip link)'
            tc qdisc show | awk '$2 == "ingress" || $2 == "clsact" { print $5 }' | show 'interfaces with traffic filters (tc filter)'
            iptables -w 2 -t nat -S POSTROUTING | grep -c 'docker_gwbridge.*MASQUERADE' | show 'MASQUERADE rules for docker_gwbridge'
            ! iptables -w 2 -t nat -S DOCKER | grep -q DNAT ||
                iptables -w 2 -S DOCKER | sed -n '/ACCEPT/{ s/.*/present/p; q; }' | show 'rules for published ports (iptables -S DOCKER)'
            iptables --version | grep -oE 'legacy|nf_tables' | show 'backend of iptables'
            iptables-legacy-save | grep -E -m 1 'DROP|REJECT' | sed 's/ \[.*//' | show 'first blocking rule of iptables-legacy'
            ip xfrm policy | grep -c 'action block' | show 'blocking IPsec policies (ip xfrm policy)'
            cat /proc/sys/net/netfilter/nf_conntrack_count /proc/sys/net/netfilter/nf_conntrack_max | xargs |
                awk '{ print ($1 > 0.95 * $2 ? "full" : "not full") }' | show 'connection tracking table (nf_conntrack_max)'
        } | list settings
        """;

    /// <summary>Of two hosts, either may be the odd one.</summary>
    private const int MinOthers = 2;

    public static IEnumerable<(HostReport Host, string Text)> Of(IEnumerable<HostReport> hosts) =>
        from host in hosts
        from setting in host.State?.Paths.Settings ?? []
        group (Host: host, setting.Value) by setting.Name into all
        let values = all.GroupBy(one => one.Value, one => one.Host).OrderBy(same => same.Count()).ToList()
        where values.Count == 2 && values[0].Count() == 1 && values[1].Count() >= MinOthers
        let odd = values[0].Single()
        select (odd, $"Only {odd.Name} has this setting: {all.Key} = {values[0].Key}. The other hosts have: {values[1].Key}.");
}
