using System.Net;
using System.Text.Json;
using Skep.Client;
using Skep.Docker;
using Skep.Hosts;
using Skep.Hosts.Faults;
using Skep.Routes;
using Skep.Sample;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>The rules, routes and containers of h3 at 192.0.2.3, as causes of the cluster's problems.</summary>
public sealed class HostEvidenceTests
{
    private const string Input = "iptables.002=filter [9:540] -A INPUT";
    private const string WrongMac = "neighbours.001=192.0.2.1 dev eth0 lladdr other";
    private const string Subnet = "routes.001=192.0.2.0/24 dev eth0 proto kernel scope link\nroutes.002";

    private static readonly DateTimeOffset s_since = SampleCluster.Morning.AddMinutes(-1);

    [Theory]
    [InlineData($"{Input} -p udp -m udp --dport 4789 -j DROP", "iptables -t filter -D INPUT -p udp -m udp --dport 4789 -j DROP")]
    [InlineData($"{Input} -p udp --dports 53,4000:5000 -j REJECT", "iptables -t filter -D INPUT -p udp --dports 53,4000:5000 -j REJECT")]
    [InlineData($"{Input} -s 192.0.2.1/32 -m comment --comment \"ban; 1\" -j DROP",
        "\"iptables -t filter -D INPUT -s 192.0.2.1/32 -m comment --comment 'ban; 1' -j DROP\"")]
    [InlineData("nftables.001=inet hard in udp dport { 53, 4789 } drop # handle 7", "nft delete rule inet hard in handle 7")]
    [InlineData($"{Subnet}=blackhole 192.0.2.1", "ip route del 192.0.2.1/32")]
    [InlineData($"{Subnet}=192.0.2.0/25 dev tun0", "ip route del 192.0.2.0/25")]
    [InlineData("shapers.001=qdisc netem 8001: dev eth0 root refcnt 2 limit 1000 loss 30%", "tc qdisc del dev eth0 root")]
    [InlineData("policy.output=DROP", "iptables -P OUTPUT ACCEPT")]
    [InlineData("devices.001=eth0 192.0.2.3 1200", "ip link set eth0 mtu 1500")]
    [InlineData($"{WrongMac} PERMANENT", "ip neighbour del 192.0.2.1 dev eth0")]
    [InlineData($"{WrongMac} STALE\nneighbours.002=192.0.2.2 dev eth0 lladdr mac-h2 STALE", "ip neighbour del 192.0.2.1 dev eth0")]
    [InlineData("devices.002=eth0 192.0.2.1 1500", "ip address flush dev eth0 to 192.0.2.1/32")]
    public void A_setting_that_blocks_the_overlay_is_named_only_while_that_fails(string lines, string command)
    {
        var problem = Assert.Single(Diagnose(BlockedOverlay(), lines));
        Assert.Contains("\n  As a result: Containers on h3 cannot reach", problem.Text, StringComparison.Ordinal);
        Assert.Equal($"ssh root@192.0.2.3 {command}", problem.Remedy.Commands.First().Line);
        Assert.Equal(Cause.RequestsFail, Assert.Single(Diagnose(FailingRequests(), lines)).Cause);
    }

    [Theory]
    [InlineData($"{Input} -j REJECT --reject-with icmp-host-prohibited")]
    [InlineData($"{Input} -s 203.0.113.9/32 -j DROP")]
    [InlineData($"{Input} -p tcp --dport 3306 -m comment --comment \"not dport 4789\" -j DROP")]
    [InlineData($"{Input} -p tcp --dport 2377 -j DROP")]
    [InlineData($"{Input} -i eth1 -p udp --dport 4789 -j DROP")]
    [InlineData($"{Input} ! -s 192.0.2.0/24 -p udp --dport 4789 -j DROP")]
    [InlineData($"{Input} -p udp --dport 4789 -m u32 --u32 \"0x0=0x1\" -j DROP")]
    [InlineData($"iptables.001=filter [1:1] -A INPUT -s 192.0.2.0/24 -p udp --dport 4789 -j ACCEPT\n{Input} -p udp --dport 4789 -j DROP")]
    [InlineData("iptables.001=filter [0:0] -A INPUT -p udp --dport 4789 -j DROP")]
    [InlineData("nftables.001=inet own in udp dport 4789 counter packets 0 bytes 0 drop # handle 7")]
    [InlineData("nftables.001=inet skep cluster counter packets 5 bytes 300 drop # handle 12")]
    [InlineData("nftables.001=inet own in udp dport 4789 ct status dnat accept # handle 7")]
    [InlineData("policy.output=DROP\niptables.001=filter [5:9] -A OUTPUT -d 192.0.2.0/24 -j ACCEPT")]
    [InlineData($"{Subnet}=blackhole 192.0.0.0/16")]
    [InlineData("shapers.001=qdisc tbf 8001: dev veth1 root rate 1Mbit")]
    [InlineData("host-firewall=ufw\nlive-rules=allow 22/tcp;allow from 192.0.2.0/24")]
    [InlineData($"{WrongMac} STALE\nneighbours.002=192.0.2.2 dev eth0 lladdr other STALE")]
    [InlineData("neighbours.001=192.0.2.1 dev eth0 lladdr mac-h1 PERMANENT")]
    [InlineData("detached.001=veth0123456")]
    public void A_setting_for_other_traffic_is_not_blamed(string lines) =>
        Assert.Equal(Cause.OverlayBlocked, Assert.Single(Diagnose(BlockedOverlay(), lines)).Cause);

    [Theory]
    [InlineData("host-firewall=ufw\nlive-rules=allow 22/tcp;allow 2377/tcp",
        "(ufw) has no rule that admits these ports of the cluster: 7946, 4789.")]
    [InlineData("tunnel.edited=true", "WireGuard configuration of h3 was edited")]
    public void Skep_apply_restores_what_it_has_set_up(string lines, string text)
    {
        var problem = Assert.Single(Diagnose(BlockedOverlay(), lines));
        Assert.Contains(text, problem.Summary, StringComparison.Ordinal);
        Assert.Equal("skep apply", problem.Remedy.Commands.First().Line);
    }

    [Theory]
    [InlineData(7789, true)]
    [InlineData(4789, false)]
    public void Only_a_rule_for_the_data_port_of_this_cluster_is_blamed(int blocked, bool isBlamed) => Assert.Equal(
        isBlamed ? Cause.FirewallBlocks : Cause.OverlayBlocked,
        Assert.Single(Diagnose(BlockedOverlay(), $"{Input} -p udp --dport {blocked} -j DROP", dataPort: 7789)).Cause);

    [Fact]
    public void A_setting_in_which_only_one_host_differs_is_a_detail_of_network_problems()
    {
        const string Odd = "settings.001=ARP entries=192.0.2.1";
        Assert.Equal(
            Diagnose(BlockedOverlay(), "")[0].Text + "\n  Only h3 has this setting: ARP entries = 192.0.2.1. The other hosts have: none.",
            Assert.Single(Diagnose(BlockedOverlay(), Odd)).Text);
        Assert.DoesNotContain("rules =", Diagnose(BlockedOverlay(), Odd)[0].Text, StringComparison.Ordinal);
        Assert.DoesNotContain("ARP", Diagnose(FailingRequests(), Odd)[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_network_problem_says_that_its_host_could_not_be_asked()
    {
        var cluster = BlockedOverlay();
        HostReport silent = new(new(SshTarget.Parse("h3"), HostRole.Manager), cluster.Nodes[2].Id, State: null) { Silence = "timeout" };
        var problem = Assert.Single(Diagnosis.Of(cluster.Overview, [silent], []).Problems);
        Assert.EndsWith("h3 does not answer over SSH either: timeout.", problem.Text, StringComparison.Ordinal);
        Assert.StartsWith("check the host's connection", problem.Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_files_changed_last_are_a_detail_of_the_problems_of_their_host()
    {
        const string Changes = "changes.001=300 /etc/a b\nchanges.002=310 /etc/c\nchanges.003=900 /etc/d";
        Assert.EndsWith("\n  Changed on h3 5 min ago: /etc/a b, /etc/c.", Diagnose(BlockedOverlay(), Changes)[0].Text,
            StringComparison.Ordinal);
        Assert.DoesNotContain("/etc", Diagnose(FailingRequests(), Changes)[0].Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 2, true)]
    [InlineData(2, 1, true)]
    [InlineData(0, 1, false)]
    public void A_rule_at_either_end_explains_a_single_failing_link(int from, int to, bool isBlamed)
    {
        var cluster = Scenes.Applications();
        cluster.Probes = cluster.Probes with { Links = [new(cluster.Nodes[from].Id, cluster.Nodes[to].Id, LinkFailure.Mtu, s_since)] };
        var problem = Assert.Single(Diagnose(cluster, $"{Input} -i eth0 ! -p tcp -m length --length 1400:65535 -j DROP"));
        Assert.Equal(isBlamed ? Cause.FirewallBlocks : Cause.MtuTooSmall, problem.Cause);
    }

    [Fact]
    public void A_rule_against_a_peer_explains_a_problem_that_names_only_the_peer()
    {
        var cluster = new SampleCluster().Node("h1", "unreachable").Node("h2", "reachable").Node("h3", "leader");
        var problem = Assert.Single(Diagnose(cluster, $"{Input} -s 192.0.2.1/32 -j DROP"));
        Assert.Equal((Cause.FirewallBlocks, "h3"), (problem.Cause, problem.Subject.Name));
    }

    [Theory]
    [InlineData("networks=n, paused=true", "is paused", "docker unpause c1")]
    [InlineData("networks=n, stopped=41,42,", "has suspended processes", "kill -CONT 41 42")]
    [InlineData("networks=n, full=/data", "at /data in the container of shop_db on h3 is full", "du -xh -d 2 /data")]
    [InlineData("networks=n, down=eth0", "interface eth0", "--force shop_db")]
    [InlineData("networks=", "was disconnected", "--force shop_db")]
    public void A_broken_container_explains_the_requests_of_its_own_application(string facts, string text, string command)
    {
        var problem = Assert.Single(Diagnose(FailingRequests(), Container("shop_db", facts)));
        Assert.Contains(text, problem.Summary, StringComparison.Ordinal);
        Assert.EndsWith(command, problem.Remedy.Commands.First().Line, StringComparison.Ordinal);
        Assert.Equal(["shop"], problem.Applications);
        Assert.Equal(Cause.RequestsFail, Assert.Single(Diagnose(FailingRequests(), Container("blog_web", facts))).Cause);
    }

    [Theory]
    [InlineData("kills=2 memory=8388608", "has run out of memory at its limit of 8")]
    [InlineData("pids=4 max=5 refused=1", "has reached its limit of 5 processes")]
    [InlineData("periods=300 throttled=290", "is throttled")]
    public void A_limit_that_was_hit_is_a_detail_of_the_problem(string facts, string text)
    {
        var problem = Assert.Single(Diagnose(FailingRequests(), Container("shop_db", $"networks=n, {facts}")));
        Assert.Equal(Cause.RequestsFail, problem.Cause);
        Assert.Contains($"\n  The container of shop_db on h3 {text}", problem.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_test_of_the_mesh_configuration_expects_the_port_that_is_written() =>
        Assert.Contains($"'ListenPort = {Skep.Hosts.Network.Mesh.Port}'", HostScript.InspectFaults.Text(), StringComparison.Ordinal);

    [Fact]
    public void A_public_port_counts_as_closed_only_if_another_node_has_it_open() => Assert.StartsWith("Port 443 of h2 ",
        Assert.Single(PublicPorts.Judge([("1", "h1", 80, false), ("1", "h1", 443, true), ("2", "h2", 80, false), ("2", "h2", 443, false)]))
            .Text, StringComparison.Ordinal);

    [Fact]
    public void What_a_host_reports_is_no_command_for_either_shell() => Assert.Equal(
        @"ssh root@192.0.2.3 'du -xh -t 1M -d 3 '\''/a;$(id)'\'''",
        Diagnose(Scenes.Applications(), "engine.disk=204800 0 /a;$(id) 9 9 rw")[0].Remedy.Commands.First().Line);

    private static string Container(string service, string facts) =>
        $"containers.001=id=c1 service={Scenes.Applications().Services.Single(row => row.Name == service).Id} {facts}";

    private static SampleCluster BlockedOverlay()
    {
        var cluster = Scenes.Applications();
        var links = cluster.Nodes.Take(2).Select(peer => new LinkFailure(peer.Id, cluster.Nodes[2].Id, LinkFailure.Overlay, s_since));
        cluster.Probes = cluster.Probes with { Links = [.. links] };
        return cluster;
    }

    private static SampleCluster FailingRequests()
    {
        var cluster = Scenes.Applications();
        cluster.Probes = cluster.Probes with { Requests = [new("shop_web", new(10, 10, 0), s_since)] };
        return cluster;
    }

    private static IReadOnlyList<Problem> Diagnose(SampleCluster cluster, string lines, uint dataPort = Observation.DefaultDataPort)
    {
        var hosts =
            from node in cluster.Nodes
            let address = $"192.0.2.{node.Name[1..]}"
            let state = HostState.Parse(new($"{(node.Name == "h3" ? lines : "")}\nhost.name={node.Name}"
                + $"\ndevices.001=eth0 {address} 1500 mac-{node.Name}\nsettings.001=ARP entries=none\nsettings.002=rules=from {address}"))
            select new HostReport(new(SshTarget.Parse($"root@{address}"), HostRole.Manager), node.Id, state)
            {
                DataPort = dataPort,
                NodeAddress = IPAddress.Parse(address),
            };
        var services = cluster.Services.Select(row => new Docker.Types.Service
        {
            ID = row.Id,
            Spec = new()
            {
                Name = row.Name,
                Labels = new() { [DockerLabels.Stack] = row.Stack },
                TaskTemplate = new() { Networks = [new() { Target = "n" }] },
            },
        });
        // The diagnosis knows only what the API sends.
        var json = JsonSerializer.Serialize(cluster.Overview, ViewJson.Default.Overview);
        return Diagnosis.Of(JsonSerializer.Deserialize(json, ViewJson.Default.Overview), [.. hosts], [.. services]).Problems;
    }
}
