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

/// <summary>What h3 at 192.0.2.3 measures, beside h1 and h2, as the cause of the cluster's problems.</summary>
public sealed partial class HostEvidenceTests
{
    /// <summary>A count of 9 stands for a counter that has risen, and one of 5 for one that has not.</summary>
    private const string Input = "item=host iptables 9 iptables -t filter -A INPUT";

    private const string Ttl = "item=host sysctl - net/ipv4/ip_default_ttl";

    private static readonly DateTimeOffset s_since = SampleCluster.Morning.AddMinutes(-1);

    [Theory]
    [InlineData($"{Input} -p udp -m udp --dport 4789 -j DROP", "iptables -t filter -D INPUT -p udp -m udp --dport 4789 -j DROP")]
    [InlineData($"{Input} -m string --string x --algo bm -j NFQUEUE",
        "iptables -t filter -D INPUT -m string --string x --algo bm -j NFQUEUE")]
    [InlineData($"{Input} -s 192.0.2.1/32 -m comment --comment \"ban; 1\" -j DROP",
        "\"iptables -t filter -D INPUT -s 192.0.2.1/32 -m comment --comment 'ban; 1' -j DROP\"")]
    [InlineData("item=host nftables - inet hard in: udp dport { 53, 4789 } drop # handle 7", "nft delete rule inet hard in handle 7")]
    [InlineData("item=host gateway - 172.18.0.1\nitem=host iptables 9 iptables -t nat -A POSTROUTING -s 172.16.0.0/12 -j SNAT",
        "iptables -t nat -D POSTROUTING -s 172.16.0.0/12 -j SNAT")]
    [InlineData("item=host route - blackhole 192.0.2.1", "ip route del blackhole 192.0.2.1")]
    [InlineData("item=host route - 192.0.2.0/25 dev tun0", "ip route del 192.0.2.0/25 dev tun0")]
    [InlineData("item=host rule - from all ipproto udp prohibit", "ip rule del from all ipproto udp prohibit")]
    [InlineData("item=host qdisc - netem dev eth0 root limit 1000 loss 30%", "tc qdisc del dev eth0 root")]
    [InlineData("item=host policy 9 iptables -t filter -P OUTPUT DROP", "iptables -P OUTPUT ACCEPT")]
    [InlineData("item=host mtu - eth0 mtu=1200", "ip link set eth0 mtu 1500")]
    [InlineData($"{Ttl}=1", "sysctl -w net/ipv4/ip_default_ttl=64")]
    [InlineData("item=host neighbour - 192.0.2.1 dev eth0 lladdr other PERMANENT", "ip neighbour del 192.0.2.1 dev eth0")]
    [InlineData("item=net:abc link - vxlan0 state=down", "systemctl restart docker")]
    public void A_difference_is_blamed_only_while_its_host_fails(string lines, string command)
    {
        var problem = Assert.Single(Diagnose(BlockedOverlay(), lines));
        Assert.Contains("\n  As a result: Containers on h3 cannot reach", problem.Text, StringComparison.Ordinal);
        Assert.Equal(new(PathStep.Overlay, "h3"), problem.Place);
        Assert.Equal($"ssh root@192.0.2.3 {command}", problem.Remedy.Commands.First().Line);
        Assert.Equal(Cause.RequestsFail, Assert.Single(Diagnose(FailingRequests(), lines)).Cause);
    }

    [Theory]
    [InlineData($"{Input} -s 203.0.113.9/32 -j DROP")]
    [InlineData("item=host iptables 5 iptables -t filter -A INPUT -p udp --dport 4789 -j DROP")]
    [InlineData("item=host nftables 5 inet own in: udp dport 4789 drop # handle 7")]
    [InlineData("item=host allow - iptables -t filter -A INPUT -p tcp --dport 22 -j ACCEPT")]
    [InlineData("item=host route - 10.8.0.0/24 dev tun0")]
    [InlineData("item=host mtu - tun0 mtu=1200")]
    [InlineData("item=host sysctl - net/ipv4/conf/tun0/rp_filter=2")]
    [InlineData("item=host counter 9 Udp: InErrors")]
    public void A_difference_that_does_no_harm_or_is_about_other_traffic_is_not_blamed(string lines) =>
        Assert.Equal(Cause.OverlayBlocked, Assert.Single(Diagnose(BlockedOverlay(), lines)).Cause);

    [Theory]
    [InlineData($"{Input} -j REJECT --reject-with icmp-host-prohibited")]
    [InlineData("item=host policy 9 iptables -t filter -P INPUT DROP")]
    [InlineData("item=host nftables 9 inet own in: drop # handle 12")]
    [InlineData("item=host iptables 9 reboot -t filter -A INPUT -p udp -j DROP")]
    [InlineData("item=host iptables 9 iptables -t filter -A DOCKER-ISOLATION-STAGE-2 -o docker0 -j DROP")]
    [InlineData("tunnel.edited=true")]
    public void No_advice_opens_a_firewall(string lines) =>
        Assert.Equal("skep apply", Assert.Single(Assert.Single(Diagnose(BlockedOverlay(), lines)).Remedy.Commands).Line);

    [Fact]
    public void What_a_host_had_while_it_was_healthy_is_not_blamed_and_what_it_has_lost_is()
    {
        const string Route = "192.0.2.0/25 dev tun0";
        var (cluster, usual) =
            (BlockedOverlay(), new Item[] { new("mtu", "eth0 mtu=1500"), new("sysctl", "net/ipv4/ip_default_ttl=64") });
        var healthy = new HealthyState(s_since.AddHours(-1), usual.Append(new("route", Route)).ToLookup(_ => cluster.Nodes[2].Id));
        Assert.Equal(Cause.OverlayBlocked, Assert.Single(Diagnose(cluster, $"item=host route - {Route}", healthy)).Cause);
        Assert.StartsWith($"The host h3 differs from its last healthy state.\n  gone since it was healthy: route {Route}",
            Assert.Single(Diagnose(cluster, "", healthy)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Rising_counters_and_new_log_lines_are_details_without_their_secrets() => Assert.EndsWith(
        "\n  Counters that rise only in the host h3: Udp: InErrors +4\n  New in the log of the host h3: pull https://ann:***@r failed",
        Diagnose(BlockedOverlay(), "item=host counter 9 Udp: InErrors\nitem=host counter 5 Ip: InDiscards\n"
            + "item=host log 30 pull https://ann:hunter2@r failed\nitem=host log 250 an older error")[0].Text,
                StringComparison.Ordinal);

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
        Assert.Equal(isBlamed ? Cause.Difference : Cause.MtuTooSmall, problem.Cause);
    }

    [Fact]
    public void A_rule_against_a_peer_explains_a_problem_that_names_only_the_peer()
    {
        var cluster = new SampleCluster().Node("h1", "unreachable").Node("h2", "reachable").Node("h3", "leader");
        var problem = Assert.Single(Diagnose(cluster, $"{Input} -s 192.0.2.1/32 -j DROP"));
        Assert.Equal((Cause.Difference, new Place(PathStep.Link, "h3")), (problem.Cause, problem.Place));
    }

    [Theory]
    [InlineData("networks=n, paused=true", "is paused", "docker unpause c1")]
    [InlineData("networks=n, stopped=41,42,", "has suspended processes", "kill -CONT 41 42")]
    [InlineData("networks=n, full=/data", "at /data in the container of shop_db on h3 is full", "du -xh -d 2 /data")]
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
    public void A_public_port_counts_as_closed_only_if_another_node_has_it_open_or_it_has_worked()
    {
        var verdict = Scenes.Applications().Overview;
        OutsideProbe[] probes =
            [new("1", "h1", "", 80), new("1", "h1", "", 443) { Works = true }, new("2", "h2", "", 80), new("2", "h2", "", 443),
                new(null, "a.test", "", 443)];
        List<string> Judge(int hours, params string[] former) => PublicPorts.Judge(probes,
            HealthyState.Of(verdict.Time.AddHours(-hours), [], former), verdict)
                .ConvertAll(problem => $"{problem.Cause.Name} {problem.Place}");
        Assert.Equal(["port-blocked h2 (public port)"], Judge(1));
        Assert.Equal(Judge(1), Judge(25, "h1:80", "a.test:443"));
        Assert.Equal(["unreachable-from-outside h1 (public port)", "port-blocked h2 (public port)"], Judge(1, "h1:80", "a.test:443"));
        Assert.Contains("unreachable-from-outside a.test (DNS)", Judge(1, "a.test:443"));
    }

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

    private static IReadOnlyList<Problem> Diagnose(SampleCluster cluster, string lines, HealthyState? healthy = null) =>
        Diagnose(cluster, name => name == "h3" ? lines : "", healthy);

    private static IReadOnlyList<Problem> Diagnose(SampleCluster cluster, Func<string, string> linesOf, HealthyState? healthy = null)
    {
        var hosts =
            from node in cluster.Nodes
            let address = $"192.0.2.{node.Name[1..]}"
            let own = linesOf(node.Name)
            let usual = new[] { "item=host mtu - eth0 mtu=1500", $"{Ttl}=64", "item=net:abc mtu - vxlan0 mtu=1450" }
                .Where(line => !own.Contains(line[..line.LastIndexOf('=')], StringComparison.Ordinal))
            let lines = string.Join('\n', [own, $"host.name={node.Name}", .. usual])
            select new HostReport(new(SshTarget.Parse($"root@{address}"), HostRole.Manager), node.Id, HostState.Parse(new(lines)))
            {
                NodeAddress = IPAddress.Parse(address),
                Evidence = HostEvidence.Parse(new(lines), earlier: new(lines.Replace(" 9 ", " 5 ", StringComparison.Ordinal))),
            };
        var services = cluster.Services.Select(row => new Docker.Types.Service
        {
            ID = row.Id,
            Spec = new()
            {
                Name = row.Name,
                Labels = new() { [DockerLabels.Stack] = row.Stack },
                TaskTemplate = new()
                {
                    Networks = [new() { Target = "n" }],
                    ContainerSpec = new() { Env = ["PAY=https://u:p@pay.example/v1"] },
                },
            },
        });
        // The diagnosis knows only what the API sends.
        var json = JsonSerializer.Serialize(cluster.Overview, ViewJson.Default.Overview);
        return Diagnosis.Of(JsonSerializer.Deserialize(json, ViewJson.Default.Overview), [.. hosts], [.. services], [], healthy)
            .Problems;
    }
}
