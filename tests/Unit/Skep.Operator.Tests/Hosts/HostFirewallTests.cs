using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Network;
using Skep.Operations;
using Skep.Operations.Clusters;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>The plan for the firewall of the first of two hosts. lab/host-firewalls runs the real tools.</summary>
public sealed class HostFirewallTests
{
    private const string Swarm = "2377/tcp, 7946/tcp, 4789/udp, 7946/udp";
    private const string Web = "80/tcp, 443/tcp from anywhere";

    [Theory]
    [InlineData("", $"{Swarm} from 192.0.2.2; {Web}")]
    [InlineData("wireguard: true", $"51377/udp from 192.0.2.2; {Swarm} from the mesh; {Web}")]
    [InlineData("encrypt-overlays: true\naddons: {edge: false}", $"{Swarm}, ESP from 192.0.2.2")]
    [InlineData("firewall: true\nallow: [192.0.2.0/24]", $"{Swarm} from 192.0.2.0/24; {Web}")]
    [InlineData("tls: managers", $"{Swarm} from 192.0.2.2; 80/tcp, 443/tcp, 2376/tcp from anywhere")]
    [InlineData("allow-untrusted: [203.0.113.0/24]", $"{Swarm} from 192.0.2.2; {Web}; 2377/tcp from 203.0.113.0/24")]
    public void The_plan_opens_only_what_the_cluster_uses(string keys, string rules) =>
        Assert.Equal($"ufw: allow {rules}", Assert.Single(Plan(keys, Firewall(FirewallKind.Ufw))).Text);

    [Fact]
    public void The_admins_rules_are_neither_widened_nor_replaced()
    {
        var firewall = Firewall(FirewallKind.Ufw, "allow from 203.0.113.80 to any port 2376", "deny 440:450/tcp",
            "allow log from 192.0.2.2 to any port 4789,7946 proto udp comment 'mine'");
        Assert.Equal(
            "ufw: allow 2377/tcp, 7946/tcp from 192.0.2.2; 80/tcp from anywhere", Assert.Single(Plan("tls: all", firewall)).Text);
    }

    [Theory]
    [InlineData(FirewallKind.Ufw)]
    [InlineData(FirewallKind.Firewalld)]
    [InlineData(FirewallKind.Iptables)]
    public void Rules_follow_the_hosts_and_must_be_saved(FirewallKind kind)
    {
        var first = Assert.Single(Plan("", Firewall(kind)));
        var opened = Firewall(kind, [.. first.Missing.SelectMany(first.Firewall.TextsOf), "the admin's"]);
        Assert.Empty(Plan("", opened));
        if (kind != FirewallKind.Ufw)
            Assert.Equal(first.Text, Assert.Single(Plan("", opened with { Saved = [] })).Text);

        var replaced = Assert.Single(Plan("", opened, second: "192.0.2.3"));
        Assert.Equal($"{Swarm} from 192.0.2.3", PortRule.Describe(replaced.Missing));
        Assert.Equal(opened.Live.Where(rule => rule.Contains("192.0.2.2", StringComparison.Ordinal)), replaced.Outdated);
    }

    [Theory]
    [InlineData("", true, 0)]
    [InlineData("open-ports: true", true, 1)]
    [InlineData("open-ports: false", false, 0)]
    public void A_working_cluster_gets_rules_only_on_request(string keys, bool haveJoined, int changes) =>
        Assert.Equal(changes, Plan(keys, Firewall(FirewallKind.Ufw), haveJoined: haveJoined).Count);

    [Fact]
    public void A_working_cluster_is_offered_rules_when_a_host_gets_replicated_volumes()
    {
        static IEnumerable<HostChange.OpenPorts> Offered(string second)
        {
            var (spec, seen) = Observe("wireguard: true", Firewall(FirewallKind.Ufw), second, haveJoined: true);
            return HostFirewallPlan.Changes(spec, seen, spec.Hosts, mesh: null);
        }
        Assert.Empty(Offered("192.0.2.2"));
        Assert.Single(Offered("{ssh: 192.0.2.2, replicated-volumes: true}"));
    }

    [Theory]
    [InlineData("allow 22/tcp", false)]
    [InlineData("allow 51377/udp", false)]
    [InlineData("allow from 203.0.113.7 to any port 22", false)]
    [InlineData("-i lo -j ACCEPT", false)]
    [InlineData("-s 203.0.113.7/32 -j DROP", false)]
    [InlineData("public interfaces: eth0", false)]
    [InlineData("allow 7946", true)]
    [InlineData("allow in on skep0", true)]
    [InlineData("allow from 192.0.2.0/24", true)]
    [InlineData("-p tcp -m tcp --dport 1024:65535 -j ACCEPT", true)]
    [InlineData("public services: docker-swarm ssh", true)]
    [InlineData("trusted target: ACCEPT", true)]
    public void A_script_is_stopped_only_if_the_firewall_blocks_the_cluster(string rule, bool goesOn)
    {
        var changes = Plan("", Firewall(FirewallKind.Ufw, rule));
        bool Ask(int hosts) => PortApproval.Ask(new OperationContext(), isUnattended: true, hosts, changes);
        Assert.False(Ask(hosts: 1));
        if (goesOn)
            Assert.False(Ask(hosts: 2));
        else
            Assert.Contains("--yes", Assert.Throws<CommandException>(() => Ask(hosts: 2)).Message);
    }

    [Fact]
    public void A_custom_ruleset_gets_commands_until_the_admin_has_added_rules()
    {
        var closed = Firewall(FirewallKind.Nftables) with { Place = "inet filter input" };
        Assert.Contains(
            "nft 'insert rule inet filter input ip saddr 192.0.2.2 tcp dport { 2377,7946 } accept'",
            Assert.Throws<CommandException>(() => HostFirewallPlan.RequireEditable(Plan("", closed))).Details);
        Assert.Empty(Plan("", closed with { Live = ["ip saddr 192.0.2.2 tcp dport { 2377, 7946 } accept"] }));
    }

    private static HostFirewall Firewall(FirewallKind kind, params string[] rules) => new(kind, rules, rules) { Place = "public" };

    private static List<HostChange.OpenPorts> Plan(string keys, HostFirewall firewall, string second = "192.0.2.2", bool haveJoined = false)
    {
        var (spec, seen) = Observe(keys, firewall, second, haveJoined);
        return [.. NetworkPlan.Changes(spec, seen, scope: null).OfType<HostChange.OpenPorts>()];
    }

    private static (ClusterSpec Spec, Observation Seen) Observe(string keys, HostFirewall firewall, string second, bool haveJoined)
    {
        var spec = ClusterFile.Parse($"{keys}\nhosts: [{{ssh: 192.0.2.1, role: manager}}, {second}]", "cluster.yaml", _ => null);
        var hosts = spec.Hosts.ToDictionary(host => host.Target, host => new HostFacts
        {
            Addresses = [host.Target.Host],
            Engine = haveJoined ? new("active", host.Target.Host, false, "") : SwarmPart.None,
            Network = new() { HostFirewall = host.Role == HostRole.Manager ? firewall : null },
        });
        var nodes = spec.Hosts.Where(_ => haveJoined)
            .Select(host => new NodeFacts(host.Target.Host, "", host.Role, "active", true, null, false, host.Labels));
        return (spec, new(hosts, [.. nodes], "abc"));
    }
}
